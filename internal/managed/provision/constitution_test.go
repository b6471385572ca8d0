package provision

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/base/reboot"
	"synod/internal/consortium/genesis"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
	"synod/internal/script/conlint"
)

// The error names the missing actions.
func TestConstitutionThatDeniesTheOperatorIsRefused(t *testing.T) {
	t.Parallel()
	small := `const may = ["remove_node"];
export function validate(input) {
  const { actions } = JSON.parse(input);
  return { valid: Array.isArray(actions) && actions.every(({ name }) => may.includes(name)), description: "" };
}
export function resolve(proposal, proposerId, votes) {
  const info = ccf.bufToJsonCompatible(ccf.kv["public:ccf.gov.members.info"].get(ccf.strToBuf(proposerId)) ?? ccf.strToBuf("{}"));
  return info.member_data?.is_operator && JSON.parse(proposal).actions.every(({ name }) => may.includes(name)) ? "Accepted" : "Open";
}
export function apply(proposal, proposalId) {}
`
	for name, tc := range map[string]struct{ text, code, says string }{
		"denies":         {small, "ConstitutionDeniesOperator", "transition_node_to_trusted"},
		"does not parse": {"export function {", "ConstitutionInvalid", "line 1"},
		"has seats":      {constitutions.Seats(), "ConstitutionInvalid", "cannot have seats"},
		"empty":          {" ", "Constitution", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := &worker{net: model.Network{Desired: model.Desired{Constitution: tc.text}}}
			err := w.checkConstitution(t.Context(), w.net.Desired.Constitution)
			var wrong *model.Error
			if !errors.As(err, &wrong) || !strings.HasPrefix(wrong.Code, tc.code) || !strings.Contains(wrong.Message, tc.says) {
				t.Errorf("got %v, want the case's code and message", err)
			}
		})
	}
	// What the shipped one lets the operator do is known: linting it takes seconds.
	report := &conlint.Report{}
	for _, name := range append([]string{"set_user"}, needs...) {
		a := conlint.Action{Name: name}
		if name != "set_user" {
			a.Alone = []string{"is_operator", "is_operator with recovery key"}
		}
		report.Actions = append(report.Actions, a)
	}
	if err := checkActions(report); err != nil {
		t.Error(err)
	}
	for _, name := range needs {
		if !strings.Contains(constitutions.Managed(), `"`+name+`"`) {
			t.Errorf("the managed constitution lacks %s", name)
		}
	}
}

// smallRules returns a constitution that is quick to lint. The operator alone passes what it needs, and one more action.
func smallRules(action, apply string) string {
	const rules = `const may = ["%s"];
export const validate = (input) => ({ valid: JSON.parse(input).actions.every(({ name }) => may.includes(name)), description: "" });
export function resolve(proposal, proposerId, votes) {
  const info = ccf.bufToJsonCompatible(ccf.kv["public:ccf.gov.members.info"].get(ccf.strToBuf(proposerId)));
  return info.member_data?.is_operator ? "Accepted" : "Open";
}
export %s {}
`
	return fmt.Sprintf(rules, strings.Join(append([]string{action}, needs...), `", "`), apply)
}

func TestOwnConstitutionMustFitSealedResume(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, tc := range []struct{ action, apply, says string }{
		{"set_sealed_resume", "function apply(proposal, id)", "<nil>"},
		{"set_user", "function apply(proposal, id)", "lacks the action set_sealed_resume"},
		{"set_sealed_resume", "const apply = (proposal, id) =>", "export function apply"},
	} {
		own := smallRules(tc.action, tc.apply)
		text, err := genesis.Network{OwnConstitution: own, AfterReboot: reboot.SealedResume}.Constitution()
		if err == nil {
			w := &worker{net: model.Network{Desired: model.Desired{AfterReboot: reboot.SealedResume}}}
			err = w.checkConstitution(t.Context(), text)
		}
		if !strings.Contains(fmt.Sprint(err), tc.says) {
			t.Errorf("with %s and %s: got %v, want %s", tc.action, tc.apply, err, tc.says)
		}
	}
}
