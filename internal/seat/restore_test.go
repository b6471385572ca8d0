package seat

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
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

// getsAside gives the host a ledger that was set aside, which has its certificate beside it.
func (h *host) getsAside(t *testing.T, signer *fakeledger.Identity) {
	testkit.NoError(t, os.MkdirAll(h.backup().path(LedgerDir), 0o700))
	h.backup().hasSigned(t, signer, 2, "1-4")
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
		"another service's ledger, with its certificate": func(h *host) { h.getsAside(t, fakeledger.NewIdentity(nil)) },
	} {
		h := votingHost(t, service)
		put(h)
		if h.restoreStep(t, service) || h.node == nil || !h.state.Voted {
			t.Errorf("%s: the host has given its node up", name)
		}
	}
}

func TestBackupFromBeforeTheHostsFirstTrustFileIsOffered(t *testing.T) {
	earlier := fakeledger.NewIdentity(nil)
	service := fakeledger.NewIdentity(earlier)
	h := votingHost(t, service)
	h.getsAside(t, earlier)
	for _, step := range []struct {
		name string
		peer *peer
		want bool
	}{
		{"a stranger", serveRecovery(t, fakeledger.NewIdentity(earlier)), false},
		{"a node of the service", serveRecovery(t, service), true},
	} {
		_, isBusy, err := h.restore(t.Context(), &survey{peers: []*peer{step.peer}})
		if err != nil || isBusy != step.want {
			t.Errorf("%s names the backup's key: got %t and %v, want an offer: %t", step.name, isBusy, err, step.want)
		}
	}
}

func TestHostWithANewDiskOffersAnyBackupOnlyIfTheServiceIsLost(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	h := hostOf(t, service)
	h.trust = &evidence.Policy{Consortium: &succession.Consortium{ServiceCertificate: service.Cert}}
	h.getsAside(t, fakeledger.NewIdentity(nil))
	if h.restoreStep(t, service) {
		t.Fatal("the host offers another service's ledger instead of joining")
	}
	_, isBusy, err := h.restore(t.Context(), &survey{})
	if err != nil || !isBusy {
		t.Errorf("got %t and %v, want an offer, since no node can name the service's earlier keys", isBusy, err)
	}
}

// synod backup verify --to writes in place, and verifies the files when it has them all.
func TestBackupIsOfferedOnlyOnceItIsVerified(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	h := votingHost(t, service)
	h.getsBackup(t, service, "1-4")
	mark := h.backup().path(takeover.IncompleteFile)
	testkit.NoError(t, os.WriteFile(mark, nil, 0o600))
	if h.restoreStep(t, service) || !h.state.Voted {
		t.Fatal("the host has given its node up for files that nobody has verified")
	}
	testkit.NoError(t, os.Remove(mark))
	if !h.restoreStep(t, service) {
		t.Error("the verified backup is not offered")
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

// signedAt is the time in the messages of fakeledger's members.
const signedAt = 1

// hasRenewed gives the host a trust file whose floor it has seen some time after members have signed.
func (h *host) hasRenewed(t *testing.T, file *succession.Consortium, after time.Duration) {
	testkit.NoError(t, h.saveTrust(&evidence.Policy{Consortium: file}))
	h.state.Commit = seenCommit{file.Floor.TxID.SeqNo, time.Unix(signedAt, 0).Add(after)}
}

func TestAHostFollowsARestoreFromBeforeItsTrustFile(t *testing.T) {
	for signers, want := range map[int]bool{1: false, 2: true} {
		own := fakeledger.New()
		restored := own.Recovered().SignedBy(own.Members[:signers]...)
		h := hostOf(t, own.ID)
		h.hasRenewed(t, own.Grow(3).Consortium(), time.Minute)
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

// withResponses responds as openAs does, but for some paths.
func withResponses(t *testing.T, l *fakeledger.Ledger, bodies map[string]any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for path, body := range bodies {
			if path == r.URL.Path || path == r.URL.RequestURI() {
				testkit.NoError(t, json.NewEncoder(w).Encode(body))
				return
			}
		}
		openAs(t, l, l.ID.Cert)(w, r)
	}
}

// A keeper signs only if it knows of no loss, so its signature is no consent to one.
func TestAHostFollowsNoLossThatOnlyAKeeperHasSigned(t *testing.T) {
	member := testkit.Must(identity.NewMember("member", identity.Secp256r1, time.Now()))
	keeper := testkit.Must(identity.NewMember("keeper", identity.Secp256r1, time.Now()))
	for _, c := range []struct {
		lost            int
		isRenewed, want bool
	}{{0, true, true}, {3, true, false}, {3, false, false}} {
		own := fakeledger.New()
		recovered := own.Recovered()
		header := cose.GovHeader{MsgType: cose.MsgKeeper, CreatedAt: signedAt, Service: own.ID.Fingerprint()}
		delegation := testkit.Must(cosetest.SignGov(member.Key, "any ID", header, testkit.Must(cose.EncodeDelegation(&keeper.Key.PublicKey, 1))))
		statement := succession.Statement{
			Kind: succession.KindSuccession, Signer: testkit.Must(identity.PublicKeyDER(member.Key.Public())),
			Service: testkit.Must(identity.ParseCertPEM([]byte(recovered.ID.Cert))).Raw, Root: recovered.Newest(),
			OldKey: own.ID.Fingerprint(), LastKept: own.Newest().TxID,
		}
		header = cose.GovHeader{MsgType: cose.MsgSuccession, CreatedAt: signedAt, Service: recovered.ID.Fingerprint(), Delegation: string(delegation)}
		message := testkit.Must(cosetest.SignGov(keeper.Key, "any ID", header, testkit.Must(statement.Encode())))
		file := own.Consortium()
		own.Grow(c.lost)
		if c.isRenewed {
			file = own.Consortium()
		}
		file.Members = []succession.Member{{Key: identity.ServiceKID(member.Key.Public()), Keeper: identity.ServiceKID(keeper.Key.Public())}}
		file.Threshold = 1
		h := hostOf(t, own.ID)
		h.hasRenewed(t, file, time.Minute)
		h.state.Commit.SeqNo = own.Newest().TxID.SeqNo
		node := withResponses(t, recovered, map[string]any{succession.Path: map[string]any{"value": [][]byte{message}}})
		err := h.checkSucceeds(t.Context(), serve(t, recovered.ID, node))
		if (err == nil) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

// At first, one party runs the only node of a restored service.
func TestRestoredNodeCannotChooseWhomAHostTrusts(t *testing.T) {
	own := fakeledger.New()
	restored := own.Recovered().SignedBy(own.Members[:2]...)
	restored.Members = own.Members[:1]
	file := own.Grow(3).Consortium()
	h := hostOf(t, own.ID)
	h.hasRenewed(t, file, time.Minute)
	service := serve(t, restored.ID, withResponses(t, restored, map[string]any{
		"/node/network":       client.Network{ServiceStatus: string(tables.ServiceOpening)},
		govwire.PathProposals: govwire.List[govwire.Proposal]{Value: []govwire.Proposal{}},
	}))
	testkit.NoError(t, h.trustRestored(t.Context(), service))
	next := testkit.Must(ParseTrustFile(testkit.Must(readOwn(filepath.Join(h.Dir, trustFile))))).Consortium
	if testkit.Must(next.Service()).Fingerprint() != service.key {
		t.Error("the host does not trust the restored key")
	}
	if !slices.Equal(succession.Keys(next.Members), succession.Keys(file.Members)) {
		t.Errorf("the host trusts %d members, want the 3 of its last trust file", len(next.Members))
	}
	h.follow(service)
	seized := restored.Recovered().SignedBy(own.Members[0])
	if h.checkSucceeds(t.Context(), serve(t, seized.ID, seized.ServeHTTP)) == nil {
		t.Error("the host follows a recovery that one of three members has signed")
	}
}
