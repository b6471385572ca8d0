package client

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
	"synod/internal/trust/succession"
)

// replaceMembers makes a node show a committed change of all members, which the former ones have signed.
func (n *mockNode) replaceMembers() {
	former := n.ledger.Members
	n.ledger.Members = fakeledger.NewMembers(3)
	change := succession.Statement{
		Kind:    succession.KindMembers,
		Service: testkit.Must(identity.ParseCertPEM([]byte(n.ledger.ID.Cert))).Raw,
		Root:    n.ledger.Newest(),
		Members: succession.Keys(n.ledger.Consortium().Members),
	}
	votes := [][]byte{former[0].Sign(change), former[1].Sign(change)}
	anchor := founding.Anchor{Committed: n.ledger.Grow(1).Newest().TxID}
	n.lie("/gov/service/successions", func(w http.ResponseWriter, _ *http.Request, l *fakeledger.Ledger) {
		reply(w, 200, object{"value": append(testkit.Must(succession.ParseList(l.Successions())), votes...)})
	})
	n.lie("/node/watch", func(w http.ResponseWriter, _ *http.Request, l *fakeledger.Ledger) {
		reply(w, 200, founding.Watch{Root: l.Newest(), Anchor: anchor})
	})
	n.lie("/node/founding", func(w http.ResponseWriter, _ *http.Request, _ *fakeledger.Ledger) {
		reply(w, 200, founding.Answer{Anchor: &anchor})
	})
}

func TestStateFileCountsNoMembersThatItHasSeenReplaced(t *testing.T) {
	t.Parallel()
	first := fakeledger.New()
	former := first.Members
	policy := WithPolicy(first.TrustFile())
	file := filepath.Join(t.TempDir(), "state.json")
	n := newMockNode(t, first)
	n.replaceMembers()
	connect := func(state Option) *Service {
		s, err := Connect(t.Context(), n.URL, policy, state)
		testkit.NoError(t, err)
		t.Cleanup(s.Close)
		return s
	}
	connect(WithStateFile(file))
	restarted := connect(WithStateFile(file))

	n.restart(first.Recovered().SignedBy(former...))
	_, err := restarted.checkTrust(t.Context(), restarted.nodes[0]) // a call would wait for more signatures
	if err == nil || !strings.Contains(err.Error(), "later members") {
		t.Errorf("got %v, want a refusal of the former members", err)
	}

	// This is how synod monitor accept gives a history up.
	state := testkit.Must(ReadState(file))
	state.Root = nil
	connect(WithState(*state))

	n.restart(first.Recovered().SignedBy(first.Members...))
	connect(WithStateFile(file))
}

func TestInterfaceNeedNotShowWhetherMembersAreCommitted(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	policy := WithPolicy(n.ledger.TrustFile())
	n.replaceMembers()
	n.lie("/node/watch", refusing(503, "ServiceUnavailable"))
	s := n.connect(t, policy)
	if s.State().Members != "" || len(n.seen("/node/watch")) != 1 {
		t.Errorf("got %q after %d requests, want no members after one", s.State().Members, len(n.seen("/node/watch")))
	}
}
