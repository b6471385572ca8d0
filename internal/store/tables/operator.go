package tables

import (
	"encoding/json"
	"strconv"
)

// IsOperator reports whether a member's data marks it as an operator.
//
// The constitutions decide this with Boolean(member_data?.is_operator). A program that decided
// otherwise would hide a member who votes, or count one who does not. So the key must be spelled
// exactly so, and its value is judged as in JavaScript. The portal has the same rule in operator.ts;
// constitutions/testdata/operators.json tests both, and the managed constitution.
func IsOperator(memberData json.RawMessage) bool {
	var fields map[string]json.RawMessage // a struct would also match IS_OPERATOR
	if json.Unmarshal(memberData, &fields) != nil {
		return false
	}
	switch mark := string(fields["is_operator"]); mark {
	case "", "null", "false", `""`:
		return false
	default:
		number, err := strconv.ParseFloat(mark, 64)
		return err != nil || number != 0
	}
}

// IsVoter reports whether the managed constitution counts a member's ballots. Other constitutions
// have their own rules: the default one also counts those of operators.
func IsVoter(status MemberStatus, memberData json.RawMessage) bool {
	return status == MemberActive && !IsOperator(memberData)
}
