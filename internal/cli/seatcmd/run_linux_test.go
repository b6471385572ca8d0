//go:build !nonodes

package seatcmd

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/seat"
	"synod/internal/store/hostfile"
)

func TestASeatInATEEReadsOnlyRegularFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	testkit.NoError(t, syscall.Mkfifo("fifo_cert.pem", 0o600))
	testkit.NoError(t, os.Symlink("/proc/self/status", "kernel_cert.pem"))
	for _, name := range []string{"fifo", "kernel"} {
		file := name + "_cert.pem"
		r := &running{as: name, founders: &founders{}}
		_, key := r.identity()
		_, text := r.read(file)
		for _, err := range []error{key, text, r.useParties(&seat.Config{}, []string{file})} {
			if !errors.Is(err, hostfile.ErrRefused) {
				t.Errorf("%s: got %v, want a refusal", name, err)
			}
		}
	}
}

func TestADirectoryStandsForItsPartyFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"a_party.json", "trust.json"} {
		testkit.NoError(t, os.WriteFile(name, nil, 0o600))
	}
	got := partyFiles([]string{".", "missing.json"})
	if !slices.Equal(got, []string{"a_party.json", "missing.json"}) {
		t.Errorf("got %v", got)
	}
}
