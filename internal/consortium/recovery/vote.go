package recovery

import (
	"fmt"
	"slices"
	"strings"

	"synod/internal/base/words"
	"synod/internal/consortium/majority"
	"synod/internal/store/tables"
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
	"set_lasting_root":        groupRules,
	"remove_lasting_root":     groupRules,
	"set_retention":           groupRules,
	"set_sealed_resume":       groupRules,
	"withdraw_release":        groupRules,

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
}

// VoteFor returns what a member has to remember of its yes vote for a proposal, or nil if no review of a recovery
// would need it. settings is as in majority.ActionsOf.
func VoteFor(id string, proposal []byte, settings majority.Rows) *Vote {
	vote := &Vote{Proposal: id}
	proposed, _ := tables.ProposedActions(proposal) // a constitution may define another format, which has no known actions
	for _, action := range proposed {
		if groupOf(action.Name) != "" {
			vote.Actions = appendNew(vote.Actions, action.Name)
		}
	}
	for _, action := range majority.ActionsOf(proposal, settings) {
		vote.Unread = vote.Unread || action.WithdrawsUnknown(settings)
		if edits[action.Name] != nil || isRemoval(action.Name) {
			delete(action.Args, "security_policy") // it is long, and host_data is its digest
			vote.Changes = append(vote.Changes, action)
		}
	}
	if vote.Actions == nil && vote.Changes == nil {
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
	if majority.IsCustom(action) { // it may be a ban
		return anyGroup
	}
	return group
}

func isRemoval(action string) bool {
	return strings.HasPrefix(action, "remove_") || strings.HasPrefix(action, "withdraw_")
}

// WithoutKnownActions returns the vote with only those actions that may be bans, and whose effect Baseline.Vote cannot compute.
func (v Vote) WithoutKnownActions() Vote {
	v.Actions = slices.DeleteFunc(slices.Clone(v.Actions), func(action string) bool {
		isOfMachines := groupOf(action) == groupJoinPolicy && !strings.Contains(action, "virtual")
		return edits[action] != nil || (!isOfMachines && !majority.IsCustom(action))
	})
	return v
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
