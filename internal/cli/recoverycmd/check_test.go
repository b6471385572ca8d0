package recoverycmd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

func TestNoOtherFileHidesAnAnchorFromHardware(t *testing.T) {
	key := strings.Repeat("a", 64)
	home := t.TempDir()
	env := &command.Env{Getenv: func(name string) string { return map[string]string{"XDG_STATE_HOME": home}[name] }}
	write := func(file string, content any) {
		err := os.MkdirAll(filepath.Dir(file), 0o700)
		if err == nil {
			err = os.WriteFile(file, testkit.Must(json.Marshal(content)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	anchor := founding.Anchor{Version: founding.AnchorVersion, ServiceKey: key}
	anchor.Committed.View, anchor.Committed.SeqNo = 2, 10
	check := &recoveryCheck{env: env, found: new(testkit.Must(trusted.ParseFingerprint(key))), anchor: filepath.Join(home, "virtual.json")}
	write(check.anchor, anchor)
	anchor.Hardware = true
	testkit.NoError(t, env.State().SaveAnchor(t.Context(), &anchor, nil))
	if check.refuseLostHardware() == nil {
		t.Error("--anchor hides it")
	}

	check.anchor = ""
	write(env.State().ServiceFile(key), "damaged")
	if check.refuseLostHardware() == nil {
		t.Error("a damaged state hides it")
	}
}
