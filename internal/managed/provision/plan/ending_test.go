package plan

import (
	"testing"

	"synod/internal/managed/model"
	"synod/internal/member/ending"
)

func TestOnlyALossOfDataOrAFailureMakesAnEndUnhealthy(t *testing.T) {
	for reason, want := range map[string]bool{ending.ReasonShippers: true, ending.ReasonIssuerKeys: true, ending.ReasonIssuerBundle: false, ending.ReasonUsers: false} {
		old, _ := endingConditions(nil, model.Desired{}, Observed{Ending: &Ending{Reason: reason}})
		old[0].Rate(model.StateSucceeded)
		if old[0].NeedsAction() != want || old[0].Severity == model.SeverityOk {
			t.Errorf("%s has the severity %s", reason, old[0].Severity)
		}
		_, unread := endingConditions(old, model.Desired{}, Observed{})
		_, renewed := endingConditions(old, model.Desired{}, Observed{Ending: &Ending{}})
		if len(unread) != 1 || len(renewed) != 0 {
			t.Errorf("%s: got %v without a response, and %v after the renewal", reason, unread, renewed)
		}
	}
}
