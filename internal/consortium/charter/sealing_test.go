package charter

import (
	"errors"
	"strings"
	"testing"

	"synod/internal/consortium/readers"
	"synod/internal/crypto/attest"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

func TestCharterRefusesSealedResumeForCodeThatCannotSeal(t *testing.T) {
	file, _ := ledgerCharter(t)
	code := strings.ReplaceAll(`"sealed-resume", "code": {"format": "synod attestation policy 1", "tdx": {"host_data": [{"value": "`+strings.Repeat("ab", 32)+`"}],
"images": [{"rtmr1": "R", "rtmr2": "R", "rtmr3": "R"}], "firmware": [{"mrtd": "R", "rtmr0": "R"}], "minimum_tcb_evaluation": 19}}`, "R", strings.Repeat("ab", 48))
	_, err := Parse([]byte(strings.Replace(string(file), `"people"`, code, 1)))
	if !errors.Is(err, errCannotSeal) {
		t.Errorf("got %v, want %v", err, errCannotSeal)
	}
}

func TestSealingIsComparedWithTheChoice(t *testing.T) {
	for name, tc := range map[string]struct {
		choice, key string
		status      tables.ServiceStatus
		allowed     bool
		differences int
	}{
		"not yet":           {"sealed-resume", "", tables.ServiceOpening, false, 0},
		"on":                {"sealed-resume", "", tables.ServiceOpen, true, 0},
		"turned off":        {"sealed-resume", "", tables.ServiceOpen, false, 1},
		"nodes cannot seal": {"sealed-resume", "none: " + attest.ErrNoSealingKey.Error(), tables.ServiceOpening, false, 1},
		"on with keepers":   {"keepers", "", tables.ServiceOpen, true, 1},
	} {
		c := &check{charter: &Charter{AfterReboot: tc.choice, Operator: &Operator{}}, state: &state{}}
		c.state.info.Status = tc.status
		c.state.sealing.Allowed = tc.allowed
		c.state.sealing.Key = tc.key
		c.compareSealing()
		if len(c.result.Differences) != tc.differences {
			t.Errorf("%s: got %v, want %d differences", name, c.result.Differences, tc.differences)
		}
	}
}

func TestOnlyAMatchingCharterRulesSealingOut(t *testing.T) {
	keepers, first := &Charter{AfterReboot: "keepers", Operator: &Operator{}}, &founding.Statement{}
	for name, tc := range map[string]struct {
		check
		want readers.Verdict
	}{
		"matches":             {check{charter: keepers, first: first}, readers.No},
		"no charter":          {check{}, readers.Unknown},
		"no statement":        {check{charter: keepers}, readers.Unknown},
		"other rules":         {check{charter: keepers, first: first, excused: true}, readers.Unknown},
		"accepted difference": {check{charter: keepers, first: first, result: Result{Differences: []Difference{{}}}}, readers.Unknown},
		"chosen":              {check{charter: &Charter{AfterReboot: "sealed-resume", Operator: &Operator{}}}, readers.Yes},
		"needs a vote":        {check{charter: &Charter{AfterReboot: "sealed-resume"}, first: first}, readers.Unknown},
	} {
		if got := tc.expectedSealing(); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
