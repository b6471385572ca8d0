package todo

import (
	"slices"
	"testing"

	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/govwire"
	"synod/internal/store/tables"
)

func TestSealedResumeIsATaskUnlessItWasChosen(t *testing.T) {
	for name, test := range map[string]struct {
		founded        *govwire.FoundedSealing
		newRules, want bool
	}{
		"off, or set by a vote":      {nil, false, false},
		"founded by 0.6.0":           {&govwire.FoundedSealing{}, false, true},
		"with upgraded rules":        {&govwire.FoundedSealing{RulesReplaced: true}, true, true},
		"founded by a later release": {&govwire.FoundedSealing{}, true, false},
	} {
		electorate := &tally.Electorate{Members: []tally.Member{{ID: "a", Active: true}}, Rules: rules.Rules{Voting: rules.Managed, RaisesThreshold: test.newRules}}
		tasks := List(&Input{Members: []Member{{ID: "a"}}, Electorate: electorate, Status: tables.ServiceOpen, FoundedSealing: test.founded})
		got := slices.ContainsFunc(tasks, func(t Task) bool { return t.Kind == KindSealing })
		if got != test.want {
			t.Errorf("%s: got the tasks %+v, want one for sealed resume: %t", name, tasks, test.want)
		}
	}
}
