package recovery

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/words"
)

// anyGroup stands for an action whose effect no single group shows.
const anyGroup = "any"

// groupByAction has the shipped actions that can take a right away, each with the group of tables that it changes.
var groupByAction = map[string]string{
	"set_constitution": groupConstitution,

	"set_member":      groupMembers,
	"set_member_data": groupMembers,
	"remove_member":   groupMembers,

	"set_js_app":    groupApplication,
	"remove_js_app": groupApplication,

	"set_user_data":               groupUsers,
	"remove_user":                 groupUsers,
	"set_jwt_issuer":              groupUsers,
	"set_jwt_public_signing_keys": groupUsers,
	"remove_jwt_issuer":           groupUsers,
	"set_ca_cert_bundle":          groupUsers,
	"remove_ca_cert_bundle":       groupUsers,

	"set_seat":                groupRules,
	"remove_seat":             groupRules,
	"set_ledger_user":         groupRules,
	"set_ledger_token_issuer": groupRules,
	"set_recovery_threshold":  groupRules,
	"set_bound_shares":        groupRules,
	"set_sealed_resume":       groupRules,

	"set_node_join_policy":            groupJoinPolicy,
	"remove_node_join_policy":         groupJoinPolicy,
	"remove_node_code":                groupJoinPolicy,
	"remove_virtual_host_data":        groupJoinPolicy,
	"remove_virtual_measurement":      groupJoinPolicy,
	"remove_azure_cvm_host_data":      groupJoinPolicy,
	"remove_azure_cvm_measurement":    groupJoinPolicy,
	"set_snp_chips":                   groupJoinPolicy,
	"set_snp_minimum_tcb_version":     groupJoinPolicy,
	"set_snp_minimum_tcb_version_hex": groupJoinPolicy,
	"set_snp_platform_flags":          groupJoinPolicy,
	"remove_snp_host_data":            groupJoinPolicy,
	"remove_snp_measurement":          groupJoinPolicy,
	"remove_snp_minimum_tcb_version":  groupJoinPolicy,
	"remove_snp_uvm_endorsement":      groupJoinPolicy,
	"set_tdx_grace_period":            groupJoinPolicy,
	"set_tdx_minimum_tcb_evaluation":  groupJoinPolicy,
	"remove_tdx_grace_period":         groupJoinPolicy,
	"remove_tdx_host_data":            groupJoinPolicy,
	"remove_tdx_measurement":          groupJoinPolicy,

	"set_role_definition": anyGroup,
	"remove_node":         anyGroup,
	"withdraw_release":    anyGroup,
}

// VoteFor returns what a member has to remember of its yes vote for a proposal, or nil if no host would gain by
// dropping the result.
func VoteFor(id string, proposal []byte) *Vote {
	var parsed struct{ Actions []struct{ Name string } }
	_ = json.Unmarshal(proposal, &parsed) // a constitution may define another format, which has no known actions
	vote := &Vote{Proposal: id}
	for _, action := range parsed.Actions {
		if groupOf(action.Name) != "" && !slices.Contains(vote.Actions, action.Name) {
			vote.Actions = append(vote.Actions, action.Name)
		}
	}
	if vote.Actions == nil {
		return nil
	}
	return vote
}

// groupOf returns "" for an action that takes nothing away. A constitution's own tables count among the other rules.
func groupOf(action string) string {
	group := groupByAction[action]
	if group == "" && isRemoval(action) {
		return groupRules
	}
	return group
}

func isRemoval(action string) bool {
	return strings.HasPrefix(action, "remove_") || strings.HasPrefix(action, "withdraw_")
}

func (v Vote) removes() bool { return slices.ContainsFunc(v.Actions, isRemoval) }

// mayHavePassed reports whether the groups of tables that have changed include all that the proposal would change.
func (v Vote) mayHavePassed(changed []string) bool {
	for _, action := range v.Actions {
		group := groupOf(action)
		if group != anyGroup && !slices.Contains(changed, group) {
			return false
		}
	}
	return len(changed) > 0
}

// describe names the proposal, and says what it does.
func (v Vote) describe() string {
	actions := strings.ReplaceAll(strings.Join(v.Actions, ", "), "_", " ")
	return fmt.Sprintf("proposal %s (%.200s)", words.ShortID(v.Proposal), actions)
}

// finding returns a sentence about the vote that ends with its result.
func (v Vote) finding(kind Kind, result string) *Finding {
	f := finding(kind, "you have voted for %s, and %s", v.describe(), result)
	f.Details = v.Proposal + " " + strings.Join(v.Actions, ", ")
	return f
}
