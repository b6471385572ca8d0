package trust_test

import (
	"encoding/json"
	"encoding/pem"
	"strings"
	"testing"

	"synod/internal/govwire"
	"synod/internal/lab/testkit"
)

// The digest of the members lacks their keepers, so a state can take a revocation that is after its root.
func TestFollowerThatLagsUndoesNoRevocation(t *testing.T) {
	t.Parallel()
	s := start(then, virtual(goodCode))
	file := trustFile(s, nil)
	named := s.ledger.Newest().TxID.SeqNo
	s = s.grown(1)
	revoked := s.ledger.Newest().TxID.SeqNo
	with := func(s *service, keeper govwire.Keeper) *service {
		var members govwire.List[govwire.Member]
		testkit.NoError(t, json.Unmarshal(s.get(govwire.PathMembers).Body, &members))
		members.Value[0].Keeper = &keeper
		return s.committed().showing(govwire.PathMembers, members).showing(pathMembersAgain, members)
	}
	revocation := govwire.Keeper{Since: revoked, Revoked: revoked}
	hasRevocation := func(state caller) bool {
		block, _ := pem.Decode([]byte(membersIn(state)))
		return block != nil && strings.Contains(string(block.Bytes), `"revoked"`)
	}
	// The primary has the revocation, and two earlier transactions that are not committed yet either.
	state := with(s.grown(1), revocation).visit(t, file)
	// The host cuts a follower off after those two. The others commit the revocation, and the client sees that.
	follower := with(s.grown(2), govwire.Keeper{Key: strings.Repeat("ab", 32), Since: named})
	state = with(s.grown(50), revocation).visit(t, file, state)
	if !hasRevocation(state) {
		t.Fatal("the state lacks the committed revocation")
	}
	if !hasRevocation(follower.visit(t, file, state, linked)) {
		t.Error("a check at the follower has removed the committed revocation from the state")
	}
}
