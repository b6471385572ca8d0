package proxycmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/verify/anchors"
	"synod/internal/verify/evidence"
)

// trust returns the options that say whom to trust, and sets f.state.
//
// The default state file is named after the key that the user has named, so it outlasts recoveries and
// new addresses. No node has a say in the name, or it could ask for a fresh start.
func (f *flags) trust(env *command.Env) ([]client.Option, error) {
	var opts []client.Option
	name := "url-" + sha256hex.Sum([]byte(strings.ToLower(strings.TrimRight(f.urls[0], "/"))))
	if f.policy != "" {
		text, err := command.ReadInput(env, f.policy)
		if err != nil {
			return nil, fmt.Errorf("read policy: %w", err)
		}
		policy, err := evidence.ParsePolicy(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", command.InputName(f.policy), err)
		}
		if len(policy.Service) > 0 {
			name = policy.Service[0].Value
		}
		opts = append(opts, client.WithPolicy(text))
	}
	if f.serviceCert != "" {
		var err error
		if name, err = trusted.FirstFingerprint(f.serviceCert); err != nil {
			return nil, fmt.Errorf("read service certificate: %w", err)
		}
		opts = append(opts, client.WithServiceCertificateFile(f.serviceCert))
	}
	if f.state == "" {
		dir := anchors.StateDir(env.Getenv)
		if dir == "" {
			return nil, hint.Add(errors.New("there is no home directory for the state"), "pass --state, or set XDG_STATE_HOME")
		}
		f.state = stateFile(filepath.Join(dir, "proxy"), name)
	}
	return append(opts, client.WithStateFile(f.state)), os.MkdirAll(filepath.Dir(f.state), 0o700)
}

// stateFile returns the default state file for a key. After a recovery, the user pins the new key, but
// the state is still named after the old one. A new file would forget the history, so that one stays in use.
func stateFile(dir, key string) string {
	own := filepath.Join(dir, key+".json")
	if _, err := os.Stat(own); !errors.Is(err, fs.ErrNotExist) {
		return own
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return own // the first use, or the client reports it
	}
	for _, file := range files {
		name := filepath.Join(dir, file.Name())
		if filepath.Ext(name) == ".json" && recoveredTo(name, key) {
			return name
		}
	}
	return own
}

// recoveredTo reports whether a state file has been moved on to a key.
func recoveredTo(name, key string) bool {
	var state client.State
	text, err := textfile.Read(name)
	if err != nil || json.Unmarshal(text, &state) != nil {
		return false
	}
	id, err := trusted.Parse([]byte(state.ServiceCertificate))
	return err == nil && len(state.Previous) > 0 && (id.Fingerprint() == key || slices.Contains(state.Previous, key))
}
