//go:build linux

package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/node/config"
	"synod/internal/seat"
)

// sealScript is Seal for the scripts that stand in for a node.
func sealScript(t *testing.T, m *Machine) {
	t.Helper()
	sealed := testkit.Must(seal("script", strings.NewReader(string(testkit.Must(os.ReadFile(m.Binary))))))
	t.Cleanup(func() { testkit.NoError(t, sealed.Close()) })
	m.sealed = sealed
}

func TestNobodyChangesASealedFile(t *testing.T) {
	m := newMachine(t, false)
	install(t, m, "measured")
	sealScript(t, m)
	again := testkit.Must(os.OpenFile(fmt.Sprint("/proc/self/fd/", m.sealed.Fd()), os.O_RDWR, 0))
	_, written := again.WriteAt([]byte("x"), 0)
	for _, err := range []error{written, again.Truncate(0), again.Truncate(1 << 20)} {
		if !errors.Is(err, syscall.EPERM) {
			t.Errorf("got %v, want a refusal", err)
		}
	}
	testkit.NoError(t, again.Close())
	testkit.NoError(t, os.Remove(m.Binary))
	want(t, ran(t, m), "measured")
}

func TestOnlyAStaticProgramIsSealed(t *testing.T) {
	m := newMachine(t, false)
	install(t, m, "script")
	want(t, fmt.Sprint(m.Seal()), "CGO_ENABLED=0")
	want(t, ran(t, m), "not sealed")
	m.Binary = "/bin/sh"
	want(t, fmt.Sprint(m.Seal()), "CGO_ENABLED=0")
}

func TestTheHostDoesNotChangeTheConfigurationOfANodeInATEE(t *testing.T) {
	m := newMachine(t, false)
	script := "#!/bin/sh\necho '{}' > node.json\ncat \"$2\" > got\n"
	testkit.NoError(t, os.WriteFile(m.Binary, []byte(script), 0o600))
	sealScript(t, m)
	dir := t.TempDir()
	p := testkit.Must(m.Start(seat.Launch{Dir: dir, CertificateDays: 1, Command: object{"type": "Join", "join": object{"target_rpc_address": "a:1"}}}))
	<-p.Done()
	got := testkit.Must(config.Parse(testkit.Must(os.ReadFile(filepath.Join(dir, "got")))))
	if !got.Attestation.RequireHardware {
		t.Error("the node would start without a TEE")
	}
}
