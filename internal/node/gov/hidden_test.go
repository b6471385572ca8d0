package gov_test

import (
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/store/tables"
)

// The constitution operator lets an operator add operators alone.
func TestHiddenOperatorCannotEnterApplicationsAlone(t *testing.T) {
	p := &people{service: newService(t, constitutions.Operator())}
	voters := p.addMembers(1)
	hidden, visible := args{"is_operator": true, tables.HiddenMark: true}, args{"is_operator": true}
	operator, second := p.marked(hidden), newMember(t)
	set := func(m *member, data args) string {
		return action(t, "set_member", args{"cert": m.CertPEM, "member_data": data})
	}
	for name, m := range map[string]*member{"itself": operator, "a second key": second} {
		if got := p.state(operator, set(m, visible)); !strings.Contains(got, "cannot make member") {
			t.Errorf("%s without the mark: got %s, want a refusal", name, got)
		}
	}
	if got := p.state(operator, set(second, hidden)); got != "Accepted" {
		t.Errorf("a second key with the mark: got %s, want Accepted", got)
	}
	id, _ := p.propose(operator, set(newMember(t), args{})).value(t, "proposalId").(string)
	if got := outcome(t, p.vote(voters[0], id, "export function vote() { return true }")); got != "Accepted" {
		t.Errorf("with a member's vote: got %s, want Accepted", got)
	}
}

func TestManagedConstitutionHidesOperatorsByDefault(t *testing.T) {
	s := newService(t, constitutions.Managed())
	voters, operator := s.addMembers(1), newMember(t)
	for _, c := range []struct {
		action string
		data   args
		hidden bool
	}{
		{"set_member", args{"is_operator": true}, true},
		{"set_member_data", args{"is_operator": true, "owner": "another"}, true},
		{"set_member_data", args{"is_operator": true, tables.HiddenMark: false}, false},
		{"set_member", args{}, false},
	} {
		s.accept(voters, action(t, c.action, args{"cert": operator.CertPEM, "member_id": operator.id, "member_data": c.data}))
		row, _ := s.read(tables.Members, operator.id)
		if strings.Contains(row, `"`+tables.HiddenMark+`":true`) != c.hidden {
			t.Errorf("%s with %v: got %s, want hidden: %t", c.action, c.data, row, c.hidden)
		}
	}
}
