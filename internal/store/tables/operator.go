package tables

import (
	"bytes"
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

// HiddenMark is the key in a member's data that hides the member from applications, if its value is true.
// It is not is_operator itself, because CCF's applications see operators as members.
const HiddenMark = "hidden_from_applications"

// HiddenFromApplications reports whether a member's data has HiddenMark.
func HiddenFromApplications(memberData json.RawMessage) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(memberData, &fields) == nil && string(fields[HiddenMark]) == "true"
}

// IsVisibleOperator reports whether a member's data is that of an operator whom applications see.
func IsVisibleOperator(memberData json.RawMessage) bool {
	return IsOperator(memberData) && !HiddenFromApplications(memberData)
}

// IsHiddenMember reports whether the member with this ID is hidden from applications.
func IsHiddenMember(tx Reader, id []byte) bool {
	row, _ := tx.Get(Members, id)
	// Each request of a member gets here, so most rows are not decoded. Only an escape can disguise the key.
	if !bytes.Contains(row, []byte(HiddenMark)) && !bytes.Contains(row, []byte(`\u`)) {
		return false
	}
	var info MemberInfo
	return json.Unmarshal(row, &info) != nil || HiddenFromApplications(info.MemberData)
}
