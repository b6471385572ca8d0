package keeper

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
	"synod/internal/member/seats"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
	"synod/internal/trust/succession"
)

// The keeper's trust file has three members, and its state has seen a fourth. Two signatures are enough for the
// file, but not for the monitor. A keeper signs for no node that it trusts, so the third would never come.
func TestKeeperTrustsNoKeyThatItsMonitorRefuses(t *testing.T) {
	lost := fakeledger.New()
	file := lost.TrustFile()
	founders := lost.Members
	lost.Members = append(fakeledger.NewMembers(1), founders...)
	root := lost.Grow(1).Newest()
	seen := testkit.Must(json.Marshal(lost.Consortium().Seen()))
	known := &client.State{
		ServiceCertificate: lost.ID.Cert, Root: root,
		Members: string(pem.EncodeToMemory(&pem.Block{Type: "SYNOD MEMBERS", Bytes: seen})),
	}
	for signers, want := range map[int]bool{2: false, 3: true} {
		l := lost.Recovered().SignedBy(founders[:signers]...)
		server := httptest.NewUnstartedServer(l)
		server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{l.ID.Node}}
		server.StartTLS()
		defer server.Close()
		cl := testkit.Must(client.Dial(server.URL, client.WithServiceCertificate([]byte(l.ID.Cert))))
		defer cl.Close()

		k := &Keeper{trust: testkit.Must(evidence.ParsePolicy(file))}
		n := &node{client: cl, key: l.ID.Fingerprint(), status: tables.ServiceOpen}
		_ = k.identify(t.Context(), n, known)
		var members succession.Seen
		testkit.NoError(t, json.Unmarshal(seen, &members))
		refusal := k.trust.Consortium.CheckSeen(members, n.messages, []string{lost.ID.Fingerprint()}, n.key)
		if n.trusted != want || (refusal == nil) != want {
			t.Errorf("%d signatures: got trusted %t and quorum %t, want %t; the monitor's client says: %v", signers, n.trusted, n.quorum, want, refusal)
		}
	}
}

func TestKeeperIgnoresUnnamedNodesOnItsMachine(t *testing.T) {
	const local, named = "https://127.0.0.1:1", "https://127.0.0.1:2" // the test sends no request
	l := fakeledger.New()
	at := func(url, key string, trusted bool) *node {
		return &node{client: testkit.Must(client.Dial(url, client.WithServiceCertificate([]byte(l.ID.Cert)))), key: key, trusted: trusted}
	}
	k := &Keeper{nodes: []*node{at(local, "sandbox", false), at(local, "own seat", true), at(named, "candidate", false)}}
	defer k.closeNodes()
	k.dropStrangers([]string{local}, &monitor.State{})
	if len(k.nodes) != 2 || k.nodes[0].key != "own seat" {
		t.Errorf("got %d nodes, want all but the sandbox", len(k.nodes))
	}
}

// The guide sets a keeper up while the other hosts still join, so its first poll has no address for their seats.
func TestKeeperFindsSeatsThatWereFilledAfterItsLastPoll(t *testing.T) {
	lost := fakeledger.New()
	a := fakeledger.NewIdentity(nil)
	b := fakeledger.NewIdentity(nil)
	stranger := fakeledger.NewIdentity(nil)
	ofB := serveOffer(t, lost, b)
	seatB := seatAt("b", ofB)
	for name, test := range map[string]struct {
		first string // the keeper's only address
		more  []string
	}{
		"a host names a seat":          {serveOffer(t, lost, a, seatB), []string{ofB}},
		"a stranger names a seat":      {serveOffer(t, lost, stranger, seatB), nil},
		"a host names an unknown seat": {serveOffer(t, lost, a, seatAt("c", ofB)), nil},
		"a host names a stranger":      {serveOffer(t, lost, a, seatAt("b", serveOffer(t, lost, stranger))), nil},
	} {
		const polled = `{"seen": {"seats": [{"name": "a", "hostId": "a", "hostKey": %q}, {"name": "b", "hostId": "b", "hostKey": %q}]}}`
		state := &monitor.State{}
		testkit.NoError(t, json.Unmarshal(fmt.Appendf(nil, polled, a.Fingerprint(), b.Fingerprint()), state))
		state.Failing = time.Now()
		k := &Keeper{
			trust:    testkit.Must(evidence.ParsePolicy(lost.TrustFile())),
			settings: &stored{Settings: Settings{URLs: []string{test.first}, Timeout: time.Minute}},
		}
		_, _ = k.survey(t.Context(), state) // no node has a quorum
		var got []string
		for _, n := range k.nodes {
			got = append(got, n.client.URL())
		}
		k.closeNodes()
		want := append([]string{test.first}, test.more...)
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the nodes %v, want %v", name, got, want)
		}
	}
}

func seatAt(name, url string) seats.Seat {
	return seats.Seat{Name: name, HostID: synod.MemberID(name), Address: strings.TrimPrefix(url, "https://")}
}

// serveOffer starts a recovery for which a host has vouched, and returns its URL.
func serveOffer(t *testing.T, lost *fakeledger.Ledger, host *fakeledger.Identity, listed ...seats.Seat) string {
	l := lost.Recovered()
	var message atomic.Value
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			message.Store(testkit.Must(io.ReadAll(r.Body)))
		case r.URL.Path == "/gov/service/successions":
			testkit.NoError(t, json.NewEncoder(w).Encode(map[string]any{"value": []any{message.Load()}}))
		case r.URL.Path == "/gov/service/seats":
			testkit.NoError(t, json.NewEncoder(w).Encode(map[string]any{"value": listed}))
		default:
			l.ServeHTTP(w, r)
		}
	}))
	server.TLS = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{l.ID.Node}}
	server.StartTLS()
	t.Cleanup(server.Close)
	cl := testkit.Must(client.Dial(server.URL, client.WithServiceCertificate([]byte(l.ID.Cert))))
	defer cl.Close()
	cert := testkit.Must(identity.ParseCertPEM([]byte(host.Cert)))
	signer := testkit.Must(client.NewKeySigner([]byte(host.Cert), []byte(testkit.Must(identity.KeyPEM(host.Key)))))
	statement := testkit.Must(delegation.Vouch(cert, lost.ID.Fingerprint(), l.ID.Fingerprint()))
	_, _ = client.NewMember(cl, signer).SubmitSuccession(t.Context(), statement) // the response names no transaction
	return server.URL
}
