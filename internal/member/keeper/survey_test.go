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
