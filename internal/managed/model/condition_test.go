package model

import (
	"strings"
	"testing"
)

// The store says how severe each condition is, also of a status that an older release wrote,
// and keeps its format.
func TestStoreSetsSeverityOfConditions(t *testing.T) {
	s := openTestStore(t, newClock())
	n := put(t, s, testNetwork("bank"), Precondition{}, nil)
	for _, test := range []struct{ state, kind, status, reason, want string }{
		{StateSucceeded, ConditionAvailable, "True", "Serving", SeverityOk},
		{StateSucceeded, ConditionAvailable, "False", ReasonQuorumLost, SeverityError},
		{StateSucceeded, ConditionAvailable, "False", ReasonPaused, SeverityInfo},
		{StateCreating, ConditionAvailable, "False", "ServiceOpening", SeverityInfo},
		{StateSucceeded, ConditionAvailable, "False", "ServiceOpening", SeverityInfo},
		{StateFailed, ConditionAvailable, "False", "NoAnswer", SeverityError},
		{StateSucceeded, ConditionCertsValid, "Unknown", "NotSeen", SeverityOk},
		{StateSucceeded, ConditionCertsValid, "False", "Expired", SeverityError},
		{StateSucceeded, ConditionWaitingForMembers, "True", "RecoveryVote", SeverityWarning},
		{StateSucceeded, ConditionUpgradeAvailable, "True", "NewerRelease", SeverityInfo},
		{StateSucceeded, ConditionLedgerWhole, "False", ReasonFetching, SeverityInfo},
		{StateSucceeded, ConditionLedgerWhole, "False", "Missing", SeverityWarning},
		{StateSucceeded, "OfALaterRelease", "True", "", SeverityOk},
	} {
		status := Status{ProvisioningState: test.state, Conditions: []Condition{{Type: test.kind, Status: test.status, Reason: test.reason, Severity: "Old"}}}
		if err := s.PutStatus(t.Context(), n.ID, status); err != nil {
			t.Fatal(err)
		}
		got, err := s.Network(t.Context(), n.ID)
		if err != nil || got.Status.Conditions[0].Severity != test.want {
			t.Errorf("%+v: got %+v, %v, want the severity of the table", test, got.Status.Conditions, err)
		}
		var text string
		if err := s.read.QueryRowContext(t.Context(), `SELECT status FROM networks`).Scan(&text); err != nil || strings.Contains(text, "severity") {
			t.Errorf("stored: %s, %v", text, err)
		}
		if status.Conditions[0].Severity != "Old" {
			t.Error("the caller's status was changed")
		}
	}
}
