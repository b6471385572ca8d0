package hostile

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod/client"
	"synod/internal/consortium/genesis"
	"synod/internal/consortium/signing"
	"synod/internal/lab/testkit"
	"synod/internal/member/changes"
)

// vote has the first member propose, and all vote as synod does, until the proposal is accepted and committed.
func (n *network) vote(s *service, voters []*person, actions ...client.Action) error {
	c := n.serve(s)
	defer c.Close()
	defer n.look(s, voters...)
	body := testkit.Must(client.ProposalBody(actions...))
	proposal, err := client.NewMember(c, voters[0].signer).Propose(n.ctx, body)
	for _, m := range voters {
		if err != nil || proposal.State != client.ProposalOpen {
			break
		}
		member := n.recordsOf(m, c)
		if signing.TouchesMembers(body) {
			if _, err := member.Vote(n.ctx, proposal.ID, body); err != nil {
				return err
			}
		}
		proposal, err = member.Signer.Vote(n.ctx, proposal.ID, client.BallotFor)
	}
	if err != nil {
		return err
	}
	if proposal.State != client.ProposalAccepted {
		return fmt.Errorf("the proposal is %s", proposal.State)
	}
	err = n.settle(s.process)
	s.changed = n.history(s).last().TxID.SeqNo
	return err
}

// look saves members' anchors, as each of their commands does.
func (n *network) look(s *service, members ...*person) {
	if !s.isOpen() {
		return
	}
	for _, m := range members {
		h := n.homes[m]
		before := n.history(s)
		// Refresh gives up silently if the node is slow.
		err := n.surely(s.process, func() bool {
			check(changes.Refresh(n.ctx, h.stateDir(), s.direct))
			a := testkit.Must(h.stateDir().Anchor(s.key))
			return a != nil && a.Committed.SeqNo >= before.last().TxID.SeqNo
		})
		n.must("a member saves its anchor", err)
		n.witness(m, s, before)
		h.anchored = before.last().TxID.SeqNo
	}
}

// agreed returns the service that all members use, or nil. Members vote only there.
func (n *network) agreed() *service {
	s := n.current
	for _, m := range s.members {
		if n.homes[m].key != s.key || slices.Contains(n.former, m) || !n.isHonestFor(m, s) {
			return nil
		}
	}
	return s
}

func setMember(m *person) client.Action {
	args := object{"cert": m.cert}
	if m.encryption != "" {
		args["encryption_pub_key"] = m.encryption
	}
	return client.Action{Name: "set_member", Args: args}
}

func removeMember(m *person) client.Action {
	return client.Action{Name: "remove_member", Args: object{"member_id": m.signer.ID()}}
}

// revoke has two members take the guest's access away. The third keeps an older anchor.
type revoke struct{}

func (revoke) play(n *network) {
	s := n.agreed()
	if s != nil && s.guestReads && n.must("members revoke the guest", n.vote(s, s.members[1:], n.app.revoke(n.guest))) {
		s.guestReads = false
	}
}

// takeShares has members take the recovery shares over from the operator.
type takeShares struct{}

func (takeShares) play(n *network) {
	s := n.agreed()
	if s == nil || !s.operatorShare {
		return
	}
	var actions []client.Action
	for _, m := range s.members {
		actions = append(actions, setMember(m))
	}
	actions = append(actions, client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 1}}) // until the next vote
	if !n.must("members register encryption keys", n.vote(s, s.members, actions...)) {
		return
	}
	s.operatorShare = false
	for _, m := range s.members {
		n.must("a member activates again", n.activate(s, m, nil))
	}
	n.must("members take the operator's share", n.vote(s, s.members,
		client.Action{Name: "set_member", Args: object{"cert": n.operator.cert, "member_data": json.RawMessage(genesis.OperatorData)}},
		client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": sharesNeeded}}))
	n.activateOperator(s)
}

// replaceMember has members replace the oldest of them. The host gets its signing key.
type replaceMember struct{}

func (replaceMember) play(n *network) {
	s := n.agreed()
	if s == nil || s.operatorShare || s.members[0] == n.owner() {
		return
	}
	leaves, stay := s.members[0], s.members[1:]
	joins := n.newcomers[slices.Index(n.founders, leaves)]
	if !n.must("members replace a member", n.vote(s, stay, setMember(joins), removeMember(leaves))) {
		return
	}
	s.members = append(slices.Clone(stay), joins)
	n.sets = append(n.sets, s.members)
	n.former = append(n.former, leaves)
	n.must("a new member activates", n.activate(s, joins, nil))
	n.look(s, joins)
}

// admitVisitors has members add two members, and remove them again. The host keeps the signatures that added them.
type admitVisitors struct{}

func (admitVisitors) play(n *network) {
	s := n.agreed()
	if s == nil || slices.Contains(n.former, n.visitors[0]) {
		return
	}
	if !n.must("members add members", n.vote(s, s.members, setMember(n.visitors[0]), setMember(n.visitors[1]))) {
		return
	}
	n.must("members remove members", n.vote(s, s.members, removeMember(n.visitors[0]), removeMember(n.visitors[1])))
	n.sets = append(n.sets, slices.Concat(s.members, n.visitors), s.members)
	n.former = append(n.former, n.visitors...)
	// Two votes have passed the removal, but they are no majority of the five. So members confirm it.
	c := n.serve(s)
	defer c.Close()
	for _, m := range s.members {
		_, err := n.recordsOf(m, c).Confirm(n.ctx, signing.Digest(consortiumOf(s.members)))
		n.must("a member confirms the members", err)
	}
	n.look(s, s.members...)
}
