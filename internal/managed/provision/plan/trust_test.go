package plan

import (
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
)

func TestConditionsOfTrustLastUntilTheyAreSeenSolved(t *testing.T) {
	const operator, succession = model.ConditionOperatorInApplications, model.ConditionSuccessionMissing
	for _, c := range []struct {
		trust              Trust
		kind, reason, text string
	}{
		{Trust{OperatorVisible: true}, operator, "NotHidden", "synod member hide-operator"},
		{Trust{OperatorVisible: true, NoMembers: true}, operator, "NoMembers", "no members"},
		{Trust{Succession: &Succession{Needed: 1, Unsigned: []string{"ann", "bob"}}}, succession, "MembersToSign", "ann; bob"},
		{Trust{Succession: &Succession{Needed: 51, Unsigned: make([]string, 100)}}, succession, "MembersToSign", "and 90 more"},
		{Trust{Succession: &Succession{Needed: 1, Begun: true}}, succession, "MembersToSign", "Do not sign for a copy"},
	} {
		isIt := func(one model.Condition) bool { return one.Type == c.kind }
		all := Conditions(nil, model.Desired{}, Observed{Trust: &c.trust, MayBeCopy: strings.Contains(c.text, "copy")}, nil, "")
		all = Conditions(all, model.Desired{}, Observed{}, nil, "") // no node responds
		i := slices.IndexFunc(all, isIt)
		if i < 0 {
			t.Fatalf("%+v: no condition %s", c.trust, c.kind)
		}
		got := all[i]
		got.Rate(model.StateSucceeded)
		if got.Reason != c.reason || !strings.Contains(got.Message, c.text) || got.Severity != model.SeverityInfo {
			t.Errorf("got %+v, want Info with %s and %q", got, c.reason, c.text)
		}
		all = Conditions(all, model.Desired{}, Observed{Trust: &Trust{Succession: &Succession{Signed: true}}}, nil, "")
		if slices.ContainsFunc(all, isIt) {
			t.Errorf("%s stays after it is solved", c.kind)
		}
	}
}
