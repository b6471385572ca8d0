package seat

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/takeover"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// votingHost returns a host whose node votes, and has the entries up to 12.
func votingHost(t *testing.T, service *fakeledger.Identity) *host {
	h := hostOf(t, service)
	h.trust = &evidence.Policy{Consortium: &succession.Consortium{ServiceCertificate: service.Cert}}
	h.node = &node{Process: idle{}, home: h.hasJoined(t, service, 2, "1-4 5-8 9-12"), voted: true}
	h.state.Voted = true
	return h
}

func (h *host) getsBackup(t *testing.T, signer *fakeledger.Identity, ranges string) {
	testkit.NoError(t, os.MkdirAll(h.backup().path(LedgerDir), 0o700))
	h.backup().hasSigned(t, signer, 2, ranges)
	testkit.NoError(t, os.Remove(h.backup().path(ServiceCertificateFile)))
}

// restoreStep takes the restore's part of a round in which a key has a quorum.
func (h *host) restoreStep(t *testing.T, serving *fakeledger.Identity) (isBusy bool) {
	_, isBusy, err := h.restore(t.Context(), &survey{serving: &peer{key: serving.Fingerprint()}})
	testkit.NoError(t, err)
	return isBusy
}

func TestFilesThatAreNoBackupOfTheServiceStopNoNode(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	for name, put := range map[string]func(*host){
		"nothing":        func(*host) {},
		"no signature":   func(h *host) { h.getsBackup(t, service, "") },
		"an unknown key": func(h *host) { h.getsBackup(t, fakeledger.NewIdentity(nil), "1-4") },
	} {
		h := votingHost(t, service)
		put(h)
		if h.restoreStep(t, service) || h.node == nil || !h.state.Voted {
			t.Errorf("%s: the host has given its node up", name)
		}
	}
}

func TestBackupIsOfferedOnlyAsItIsNow(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	h := votingHost(t, service)
	own := h.node.home
	for _, step := range []struct {
		added string
		want  string
	}{{"1-4", "2.4"}, {"", "2.4"}, {"5-8", "2.8"}} {
		h.getsBackup(t, service, step.added)
		isBusy := h.restoreStep(t, service)
		last, _ := takeover.LastSignature(h.node.home.path(LedgerDir))
		if !isBusy || last.String() != step.want {
			t.Fatalf("after %q, the node has the entries up to %s, want an offer up to %s", step.added, last, step.want)
		}
	}
	testkit.NoError(t, os.RemoveAll(h.backup().dir))
	if h.restoreStep(t, service) || h.node != nil {
		t.Fatal("the backup is gone, and still offered")
	}
	testkit.Must(os.Stat(filepath.Join(own.path(LedgerDir), "ledger_9-12.committed")))
	testkit.Must(h.whileLost(t.Context(), &survey{}))
	if h.node != nil {
		t.Error("the host offers a ledger that may be the backup's as its own")
	}
}

func TestRestoredBackupIsNotOfferedAgain(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	restored := fakeledger.NewIdentity(service)
	h := votingHost(t, service)
	h.getsBackup(t, service, "1-4")
	h.restoreStep(t, service)
	h.node.home.hasSigned(t, restored, 3, "5-8")
	offer := h.node
	for range 2 {
		if h.restoreStep(t, restored) || h.node != offer {
			t.Fatal("the host goes on restoring, although members have signed its node's key")
		}
	}
	if h.listBackup() != "" {
		t.Error("the next start would offer the backup again")
	}
}

func TestAHostFollowsARestoreFromBeforeItsTrustFile(t *testing.T) {
	for signers, want := range map[int]bool{1: false, 2: true} {
		own := fakeledger.New()
		restored := own.Recovered().SignedBy(own.Members[:signers]...)
		h := hostOf(t, own.ID)
		h.trust = &evidence.Policy{Consortium: own.Grow(3).Consortium()}
		h.Peers = []string{serve(t, own.ID, openAs(t, own, own.ID.Cert)).URL(), serve(t, restored.ID, openAs(t, restored, restored.ID.Cert)).URL()}
		h.node = &node{Process: idle{}, voted: true} // so the survey waits for all addresses
		found := h.survey(t.Context())
		follows := found.serving.key == restored.ID.Fingerprint()
		if follows != want || found.serving.lacksFloor != want {
			t.Errorf("with %d of 3 signatures, got %+v, want the restored service: %t", signers, found.serving, want)
		}
		found.close()
	}
}
