//go:build linux

package vm

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func TestMachineEndsWithTheProcessThatStartedIt(t *testing.T) {
	const variable = "SYNOD_TEST_QEMU"
	m := oddMachine()
	if m.QEMU = os.Getenv(variable); m.QEMU != "" { // this is that process
		r, err := Start(m, Options{Log: os.Stdout})
		testkit.NoError(t, err)
		_, _ = r.Wait(t.Context())
		return
	}
	qemu := filepath.Join(t.TempDir(), "qemu")
	testkit.NoError(t, os.WriteFile(qemu, []byte("#!/bin/sh\necho started >&2; exec sleep 600\n"), 0o700)) //nolint:gosec // a program
	from, to, err := os.Pipe()
	testkit.NoError(t, err)
	defer from.Close()                                                                       //nolint:errcheck // only read
	parent := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$") //nolint:gosec // this test
	parent.Env, parent.Stdout, parent.SysProcAttr = append(os.Environ(), variable+"="+qemu), to, &syscall.SysProcAttr{Setpgid: true}
	testkit.NoError(t, parent.Start())
	defer func() {
		_ = syscall.Kill(-parent.Process.Pid, syscall.SIGKILL)
		_ = parent.Wait()
	}()
	testkit.NoError(t, to.Close())
	testkit.NoError(t, from.SetReadDeadline(time.Now().Add(30*time.Second)))
	log := bufio.NewReader(from)
	if line, err := log.ReadString('\n'); line != "started\n" {
		t.Fatalf("got %q (%v), want the line of the machine", line, err)
	}
	testkit.NoError(t, parent.Process.Kill())
	if _, err := io.ReadAll(log); err != nil {
		t.Errorf("the machine still has its log open: %v", err)
	}
}
