package todo

import (
	"encoding/json"
	"slices"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

const actionOpen = "transition_service_to_open"

// effect is what an action would do to the present service.
type effect int

const (
	mayChange effect = iota
	changesNothing
	fails // and with it, the whole proposal
)

// hasNoEffect reports whether a proposal would fail, or change nothing, if it were accepted.
//
// Recoveries can leave such proposals. Of several that open the service, one is accepted, and the others stay open,
// because only a proposer's own key can withdraw one.
func (in *Input) hasNoEffect(body []byte) bool {
	actions, _ := tables.ProposedActions(body) // a constitution may define another format
	for _, a := range actions {
		switch in.effectOf(a) {
		case mayChange:
			return false // it may also change what the later actions do
		case fails:
			return true
		case changesNothing:
		}
	}
	return len(actions) > 0
}

// effectOf knows the actions of the shipped constitutions that name a service, a member or a node.
func (in *Input) effectOf(a tables.ProposedAction) effect {
	var args map[string]any
	_ = json.Unmarshal(a.Args, &args) // what is no object has none
	text := func(name string) string {
		value, _ := args[name].(string)
		return value
	}
	member, node := synod.MemberID(text("member_id")), text("node_id")
	lacksMember := member != "" && in.Electorate != nil && in.listed(member) == nil
	lacksNode := node != "" && in.Nodes != nil && !slices.Contains(in.Nodes, node)
	switch a.Name {
	case actionOpen:
		if in.Status == tables.ServiceOpen || in.Status == tables.ServiceWaitingForRecoveryShares {
			return changesNothing
		}
		return effectIf(in.isOtherService(text("next_service_identity")), fails)
	case "assert_service_identity":
		return effectIf(in.isOtherService(text("service_identity")), fails)
	case "remove_member":
		return effectIf(lacksMember, changesNothing)
	case "set_member_data":
		return effectIf(lacksMember, fails)
	case "remove_node":
		return effectIf(lacksNode, changesNothing)
	case "transition_node_to_trusted", "set_node_certificate_validity", "set_node_data":
		return effectIf(lacksNode, fails)
	}
	return mayChange
}

func effectIf(condition bool, e effect) effect {
	if condition {
		return e
	}
	return mayChange
}

func (in *Input) isOtherService(certificate string) bool {
	return certificate != "" && in.Certificate != "" && !identity.SameKey(certificate, in.Certificate)
}
