package proxycmd

import (
	"path/filepath"
	"testing"

	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/store/wholefile"
)

func TestNewPinKeepsTheStateOfARecoveredService(t *testing.T) {
	dir, old := t.TempDir(), fakeledger.NewIdentity(nil)
	next := fakeledger.NewIdentity(old)
	file := stateFile(dir, old.Fingerprint())
	if err := wholefile.WriteJSON(file, client.State{ServiceCertificate: next.Cert, Previous: []string{old.Fingerprint()}}); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{old.Fingerprint(): file, next.Fingerprint(): file, "other": filepath.Join(dir, "other.json")} {
		if got := stateFile(dir, key); got != want {
			t.Errorf("%s: got %s, want %s", key, got, want)
		}
	}
}
