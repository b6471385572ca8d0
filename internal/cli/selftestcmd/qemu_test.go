package selftestcmd

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/image/vm"
	"synod/internal/lab/launcher"
)

// A script stands in for QEMU. Its descriptor 3 is the guest's log, and 4 the status port.
func TestFailedMachineSaysWhy(t *testing.T) {
	for script, want := range map[string]string{
		`echo 'now [fatal] | no room' >&3; echo '{"exit":3}' >&4`: "exit code 3: no room",
		`echo firmware >&4; echo '{"error":"no disk"}' >&4`:       "no disk",
		`echo 'qemu-system-x86_64: no memory' >&2; exit 1`:        "exit code 1: qemu-system-x86_64: no memory",
		`true`: "the machine stopped before its node",
	} {
		dir := t.TempDir()
		m := vm.Machine{
			QEMU: filepath.Join(dir, "qemu"), Name: "test", Kernel: dir, Initrd: dir, Disk: dir, CommandLine: "quiet",
			Accelerator: vm.TCG, CPUs: 1, MemoryBytes: memoryBytes,
		}
		if err := os.WriteFile(m.QEMU, []byte("#!/bin/sh\n"+script), 0o700); err != nil { //nolint:gosec // a program
			t.Fatal(err)
		}
		s := &service{node: launcher.Go(dir, logFile(dir), func(ctx context.Context) error { return runMachine(ctx, m, dir) })}
		_, err := s.node.ServiceCertificate(t.Context())
		if err := s.explain(err); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}
