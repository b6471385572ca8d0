package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/store/founding"
	"synod/internal/store/wholefile"
)

// anchorTimeout bounds the request for an anchor, which follows a member's command.
const anchorTimeout = 2 * time.Second

// anchorFile returns the file with the anchor of the service that has a key, or "" if the user
// has no directory for it. Each key has its own file, so no service replaces another's anchor.
func anchorFile(env *Env, key string) string {
	state := orDefault(env.Getenv("XDG_STATE_HOME"), env.Getenv("LOCALAPPDATA"))
	if state == "" {
		home := env.Getenv("HOME")
		if _, err := os.Stat(home); err != nil {
			return ""
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "synod", "anchors", key+".json")
}

// serviceKeyIn returns the name of the key in a file with a service's certificate.
func serviceKeyIn(file string) (string, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return "", err
	}
	cert, err := identity.ParseCertPEM(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return identity.ServiceKID(cert.PublicKey), nil
}

// readAnchor reads an anchor's file.
func readAnchor(file string) (*founding.Anchor, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the anchor: %w", err)
	}
	a := &founding.Anchor{}
	if err := textfile.UnmarshalUnique(text, a); err != nil {
		return nil, fmt.Errorf("read the anchor %s: %w: restore the file, or remove it", file, err)
	}
	if a.Version == 0 {
		return nil, fmt.Errorf("%s is not an anchor: it has no version. Member commands save anchors in synod/anchors, below XDG_STATE_HOME or ~/.local/state", file)
	}
	if a.Version != founding.AnchorVersion {
		return nil, fmt.Errorf("the anchor %s has version %d, want %d: use the release that wrote it, or remove it", file, a.Version, founding.AnchorVersion)
	}
	return a, nil
}

// savedAnchor returns the anchor of the service that has a key, or nil if there is none.
func savedAnchor(env *Env, key string) (*founding.Anchor, error) {
	file := anchorFile(env, key)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return readAnchor(file)
}

// saveAnchor saves an anchor, unless the saved one is newer, or is lost by the service. current
// is the statement that the anchor names.
func saveAnchor(env *Env, a *founding.Anchor, current *founding.Statement) error {
	file := anchorFile(env, a.ServiceKey)
	old, err := savedAnchor(env, a.ServiceKey)
	switch {
	case err != nil || file == "":
		return err
	case old == nil:
	case old.Statement == a.Statement:
		if a.Committed.SeqNo <= old.Committed.SeqNo {
			return nil
		}
	case current == nil || current.Previous == nil:
		return fmt.Errorf("the service has lost the founding statement that you saw last; to accept that, remove %s", file)
	default: // a resume, which no member checks
		if loss := current.Previous.Lacks(old); loss != nil {
			return fmt.Errorf("the service has resumed, but %w; to accept that, remove %s", loss, file)
		}
	}
	text, err := json.MarshalIndent(a, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return wholefile.Write(file, append(text, '\n'), 0o600)
}

// keepAnchor saves what the service has committed by now. It never fails a command.
func (n *conn) keepAnchor(ctx context.Context, cl *client.Client) {
	key, err := serviceKeyIn(n.serviceCert)
	if err != nil || anchorFile(n.env, key) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, anchorTimeout)
	defer cancel()
	var answer founding.Answer
	if _, err := cl.Get(ctx, foundingPath, &answer); err != nil || answer.Anchor == nil || answer.Anchor.ServiceKey != key {
		return // CCF, an earlier release, or a service that is not open
	}
	var current *founding.Statement
	if answer.Current != nil {
		current, err = founding.Parse(answer.Current.Statement)
	}
	if err == nil {
		answer.Anchor.Version = founding.AnchorVersion
		err = saveAnchor(n.env, answer.Anchor, current)
	}
	if err != nil {
		warnUnsaved(n.env, err)
	}
}

// warnUnsaved says why an anchor was not saved.
func warnUnsaved(env *Env, err error) {
	advice := ""
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		advice = ". A recovery needs it to show a cut ledger: set XDG_STATE_HOME to a directory that you can write"
	}
	warn(env, "the anchor was not saved: %s%s", err, advice)
}
