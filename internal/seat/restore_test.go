package seat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

func TestRestoreTakesOnlyASignedBackupIntoANewDirectory(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	backup := hostOf(t, service).hasJoined(t, service, 2, "1-4 5-8").dir
	testkit.NoError(t, os.Remove(filepath.Join(backup, ServiceCertificateFile)))
	restoring := func(trusted *fakeledger.Identity, backup string) *host {
		h := hostOf(t, trusted)
		h.trust = &evidence.Policy{Consortium: &succession.Consortium{ServiceCertificate: trusted.Cert}}
		h.Backup = backup
		return h
	}
	used := restoring(service, backup)
	used.hasJoined(t, service, 2, "1-4")
	for want, h := range map[string]*host{
		"has a ledger":         used,
		"has no signed ledger": restoring(service, t.TempDir()),
		"of the backup's key":  restoring(fakeledger.NewIdentity(nil), backup),
	} {
		err := h.takeBackup(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) || h.state.Restoring {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	h := restoring(service, backup)
	testkit.NoError(t, h.takeBackup(t.Context()))
	testkit.Must(h.whileLost(t.Context(), &survey{}))
	if h.node == nil || h.state.Voted {
		t.Fatalf("got the node %v and %+v, want an offer of a directory that has not voted", h.node, h.state)
	}
	h.endRestore(t.Context(), &peer{key: service.Fingerprint()})
	h.stopNode("the test restarts the host")
	testkit.NoError(t, h.takeBackup(t.Context()))
	testkit.Must(h.whileLost(t.Context(), &survey{}))
	if h.node != nil {
		t.Error("the backup is offered again after the host has seen a quorum")
	}
}
