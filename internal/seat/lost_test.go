package seat

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/member/candidate"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/trust/succession"
)

// outage is a service of two seats without a quorum. The host's node still runs, and the other host offers its ledger.
type outage struct {
	*host
	offer *peer
	other seats.Seat
}

func newOutage(t *testing.T) *outage {
	service, keys := fakeledger.NewIdentity(nil), fakeledger.NewIdentity(nil)
	cert := testkit.Must(identity.ParseCertPEM([]byte(keys.Cert)))
	o := &outage{host: hostOf(t, service), offer: offerOf(t, service, keys)}
	o.other = seats.Seat{Name: "other", HostID: identity.MemberIDOf(cert.Raw), HostKey: keys.Fingerprint(), NodeID: "other"}
	responses := map[string]any{
		"/node/config":         map[synod.NodeID]nodewire.Voter{"own": {}, "other": {}},
		"/gov/service/seats":   map[string]any{"value": []seats.Seat{o.other}},
		"/gov/service/members": map[string]any{"value": []client.MemberInfo{{ID: o.other.HostID, Certificate: keys.Cert}}},
	}
	o.OwnURL = serve(t, service, func(w http.ResponseWriter, r *http.Request) {
		testkit.NoError(t, json.NewEncoder(w).Encode(responses[r.URL.Path]))
	}).URL()
	o.GiveUpAfter, o.OfferAfter = DefaultGiveUpAfter, DefaultGiveUpAfter
	o.node = &node{Process: idle{}, home: home{dir: t.TempDir()}, seated: true}
	testkit.NoError(t, os.WriteFile(o.node.home.path(ServiceCertificateFile), []byte(service.Cert), 0o600))
	return o
}

// serveRecovery starts a recovering node that keeps the last statement which it has got.
func serveRecovery(t *testing.T, recovery *fakeledger.Identity, listed ...seats.Seat) *peer {
	var messages atomic.Value
	messages.Store([][]byte{})
	return serve(t, recovery, func(w http.ResponseWriter, r *http.Request) {
		response := recovery.Evidence[r.URL.Path]
		switch {
		case r.Method == http.MethodPost:
			messages.Store([][]byte{testkit.Must(io.ReadAll(r.Body))})
		case strings.HasPrefix(succession.Path, r.URL.Path):
			response = map[string]any{"value": messages.Load()}
		case r.URL.Path == "/gov/service/seats":
			response = map[string]any{"value": listed}
		case r.URL.Path == "/gov/service/members":
			response = map[string]any{"value": []client.MemberInfo{}}
		}
		testkit.NoError(t, json.NewEncoder(w).Encode(response))
	})
}

// offerOf starts a recovery for which a host has vouched.
func offerOf(t *testing.T, lost, host *fakeledger.Identity) *peer {
	recovery := fakeledger.NewIdentity(lost)
	p := serveRecovery(t, recovery)
	cert := testkit.Must(identity.ParseCertPEM([]byte(host.Cert)))
	signer := testkit.Must(client.NewKeySigner([]byte(host.Cert), []byte(testkit.Must(identity.KeyPEM(host.Key)))))
	statement := testkit.Must(delegation.Vouch(cert, lost.Fingerprint(), recovery.Fingerprint()))
	_, _ = client.NewMember(p.Client, signer).SubmitSuccession(t.Context(), statement) // the response names no transaction
	return p
}

func (o *outage) wantGivenUp(t *testing.T, peers ...*peer) {
	t.Helper()
	out := testkit.Must(o.whileLost(t.Context(), &survey{peers: peers}))
	if o.node != nil {
		t.Errorf("got %q, want the end of the node, whose quorum cannot return", out.status)
	}
}

// A host looks at the seats only every few seconds, and another may fill its seat and fail in between.
func TestAHostKnowsTheNodesThatHaveJoinedJustBeforeAnOutage(t *testing.T) {
	o := newOutage(t)
	o.state.Seats = []seats.Seat{o.other}
	o.state.Seats[0].NodeID = ""
	o.wantGivenUp(t, o.offer)
}

func TestAnAddressThatHangsHidesNoOffer(t *testing.T) {
	t.Parallel()
	o := newOutage(t)
	o.state.Seats = []seats.Seat{o.other}
	hanging := serve(t, fakeledger.NewIdentity(nil), func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	})
	o.wantGivenUp(t, hanging, o.offer)
}

// Members accept both statements, and keepers only the one without the mark.
func TestAHostMarksTheOfferOfABackup(t *testing.T) {
	for _, backup := range []string{"", "ledger_1-4.committed"} {
		service, keys := fakeledger.NewIdentity(nil), fakeledger.NewIdentity(nil)
		recovery := fakeledger.NewIdentity(service)
		h := hostOf(t, service)
		h.Host.Certificate = testkit.Must(identity.ParseCertPEM([]byte(keys.Cert)))
		h.Host.Signer = testkit.Must(client.NewKeySigner([]byte(keys.Cert), []byte(testkit.Must(identity.KeyPEM(keys.Key)))))
		h.state.Seat = "own"
		h.node = &node{Process: idle{}, home: home{dir: t.TempDir()}, backup: backup}
		testkit.NoError(t, os.WriteFile(h.node.home.path(ServiceCertificateFile), []byte(recovery.Cert), 0o600))
		testkit.NoError(t, os.WriteFile(h.node.home.path(NodeCertificateFile), []byte(identity.CertPEM(recovery.Node.Certificate[0])), 0o600))
		own := seats.Seat{Name: "own", HostID: h.id(), HostKey: keys.Fingerprint(), NodeID: h.node.home.nodeID()}
		p := serveRecovery(t, recovery, own)
		h.OwnURL = p.URL()
		_, _ = h.offer(t.Context()) // the response to the statement names no transaction
		testkit.Must(seats.OfferAt(t.Context(), p.Client, []seats.Seat{own}))
		asOwn := delegation.WithoutBackups(testkit.Must(candidate.Messages(t.Context(), p.Client)), p.key)
		if delegation.VouchedAfterAny(asOwn, []string{own.HostKey}, p.key) != (backup == "") {
			t.Errorf("with the backup %q, %d statements call the ledger the host's own", backup, len(asOwn))
		}
	}
}
