package keeper

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"net/http/httptest"
	"testing"

	"synod/client"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/member/monitor"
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
