package statuscmd

import (
	"strings"
	"testing"

	"synod/internal/consortium/todo"
	"synod/internal/member/upgrades"
)

func TestUpgradeStepIsNamedOnce(t *testing.T) {
	steps := []upgrades.Step{upgrades.Rules.Because("Old rules")}
	for _, tt := range []struct {
		report       report
		step, unseen bool
	}{
		{report{UpgradeSteps: []upgrades.Step{}}, false, false},
		{report{UpgradeSteps: steps}, true, true},
		{report{UpgradeSteps: steps, Waiting: []task{{Kind: todo.KindRules}}}, false, true},
	} {
		text := tt.report.text()
		if strings.Contains(text, "Upgrade steps:\n  Old rules. ") != tt.step || strings.Contains(text, upgrades.Unseen) != tt.unseen {
			t.Errorf("got %q, want the step: %t, and the closing line: %t", text, tt.step, tt.unseen)
		}
	}
}
