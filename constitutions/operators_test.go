package constitutions_test

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The portal's operator.test.ts reads the same vectors.
func TestGoAndTheManagedConstitutionAgreeOnOperatorsAndVoters(t *testing.T) {
	var vectors []struct {
		Data            string
		Status          tables.MemberStatus
		Operator, Voter bool
	}
	text, err := os.ReadFile("testdata/operators.json")
	if err := errors.Join(err, json.Unmarshal(text, &vectors)); err != nil {
		t.Fatal(err)
	}
	c := newConsortium(t, tables.ServiceOpen)
	action := map[string]any{"name": "trigger_snapshot"}
	for _, v := range vectors {
		data := json.RawMessage(v.Data)
		if operator, voter := tables.IsOperator(data), tables.IsVoter(v.Status, data); operator != v.Operator || voter != v.Voter {
			t.Errorf("%+v: Go says operator %t, voter %t", v, operator, voter)
		}
		c.write(func(tx *kv.Tx) {
			c.put(tx, tables.Members, []byte("new"), tables.MemberInfo{Status: v.Status, MemberData: data})
		})
		alone := c.resolve("new", nil, action) == "Accepted"
		// Two of the four other voters are no majority, so the new member's ballot decides.
		counted := c.resolve("voter0", []vote{{"voter0", true}, {"voter1", true}, {"new", true}}, action) == "Accepted"
		if alone != (v.Operator && v.Status == tables.MemberActive) || counted != v.Voter {
			t.Errorf("%+v: the constitution lets it act alone: %t, and counts its ballot: %t", v, alone, counted)
		}
	}
}
