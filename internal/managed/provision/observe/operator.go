package observe

import (
	"synod/client"
	"synod/internal/store/tables"
)

// operatorsOf returns the members that are marked as operators.
func operatorsOf(all []client.MemberInfo) (ids []string) {
	for _, m := range all {
		if tables.IsOperator(m.Data) {
			ids = append(ids, string(m.ID))
		}
	}
	return ids
}

// membersCanRecover reports whether a recovery can succeed without the share of any operator.
func membersCanRecover(all []client.MemberInfo, recovery *client.Recovery) bool {
	shares := 0
	for _, m := range all {
		_, holds := recovery.Members[m.ID]
		if !holds || tables.IsOperator(m.Data) {
			continue
		}
		if tables.RecoveryRole(m.RecoveryRole) == tables.RecoveryOwner {
			return true
		}
		shares++
	}
	return shares >= max(recovery.Threshold, 1)
}
