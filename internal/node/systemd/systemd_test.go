package systemd

import (
	"net"
	"os"
	"path/filepath"
	"testing"
)

func TestReadyNotifiesSystemdIfPresent(t *testing.T) {
	t.Setenv(variable, "")
	if err := Ready(t.Context()); err != nil {
		t.Errorf("without systemd: %v", err)
	}
	dir, err := os.MkdirTemp("", "sd") //nolint:usetesting // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	for _, address := range []string{filepath.Join(dir, "notify"), "@synod-test-" + filepath.Base(dir)} {
		listener, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: address, Net: "unixgram"})
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv(variable, address)
		if err := Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		text := make([]byte, 100)
		n, err := listener.Read(text)
		if err != nil || string(text[:n]) != "READY=1" {
			t.Errorf("systemd received %q, %v", text[:n], err)
		}
		if _, inherited := os.LookupEnv(variable); inherited {
			t.Error("other processes inherit the address")
		}
		if err := listener.Close(); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv(variable, filepath.Join(dir, "missing"))
	if err := Ready(t.Context()); err == nil {
		t.Error("no error for a socket that does not exist")
	}
}
