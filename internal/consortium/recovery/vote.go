package recovery

import (
	"encoding/json"
	"slices"
	"strings"
)

// replacing has the actions that can take a right away, although their names do not say so.
var replacing = []string{
	"set_constitution", "set_js_app", "set_member", "set_member_data", "set_user_data", "set_node_join_policy",
	"set_jwt_issuer", "set_jwt_public_signing_keys", "set_ca_cert_bundle", "set_role_definition", "set_seat",
	"set_ledger_user", "set_ledger_token_issuer", "set_recovery_threshold", "set_bound_shares", "set_sealed_resume",
}

// VoteFor returns what a member has to remember of its yes vote for a proposal, or nil if no host would gain by
// dropping the result.
func VoteFor(id string, proposal []byte) *Vote {
	var parsed struct{ Actions []struct{ Name string } }
	_ = json.Unmarshal(proposal, &parsed) // a constitution may define another format, which has no known actions
	vote := &Vote{Proposal: id}
	for _, action := range parsed.Actions {
		if takesAway(action.Name) && !slices.Contains(vote.Actions, action.Name) {
			vote.Actions = append(vote.Actions, action.Name)
		}
	}
	if vote.Actions == nil {
		return nil
	}
	return vote
}

func takesAway(action string) bool {
	begins := func(prefix string) bool { return strings.HasPrefix(action, prefix) }
	return slices.Contains(replacing, action) || slices.ContainsFunc([]string{"remove_", "withdraw_", "set_snp_", "set_tdx_"}, begins)
}

// groupByWord has the group of tables that an action changes, by the first such word in its name.
var groupByWord = map[string]string{
	"ledger": "other rules", "constitution": "constitution", "member": "members", "user": "users", "app": "application",
	"jwt": "users", "ca": "users", "threshold": "other rules", "bound": "other rules", "sealed": "other rules", "seat": "other rules",
	"snp": groupJoinPolicy, "tdx": groupJoinPolicy, "cvm": groupJoinPolicy, "virtual": groupJoinPolicy, "code": groupJoinPolicy, "join": groupJoinPolicy,
}

// mayHavePassed reports whether the groups of tables that have changed include all that the proposal would change.
func (v Vote) mayHavePassed(changed []string) bool {
	for _, action := range v.Actions {
		group := groupOf(action)
		if group != "" && !slices.Contains(changed, group) {
			return false
		}
	}
	return len(changed) > 0
}

func groupOf(action string) string {
	for word := range strings.SplitSeq(action, "_") {
		if groupByWord[word] != "" {
			return groupByWord[word]
		}
	}
	return ""
}
