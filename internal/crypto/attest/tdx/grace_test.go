package tdx_test

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/lab/testkit"
)

func TestGracePeriodAcceptsOnlyWhatMembersNamed(t *testing.T) {
	type says = simulated.Collateral
	const old = "OutOfDate"
	good := testkit.Must(trusting().Verify(machine{}.evidence(), key))
	end := time.Date(2031, 3, 1, 0, 0, 0, 0, time.UTC)
	before := end.Add(-time.Second)
	for name, tc := range map[string]struct {
		machine
		tcbDate, until string
		clock          time.Time
	}{
		"up to date":                {},
		"up to date, after the end": {clock: end},
		"CPU":                       {machine: machine{says: says{Status: old}}},
		"module":                    {machine: machine{says: says{ModuleStatus: old}}},
		"enclave":                   {machine: machine{says: says{EnclaveStatus: old}}},
		"all, version 5":            {machine: machine{version: 5, says: says{Status: old, ModuleStatus: old, EnclaveStatus: old}}},
		"two updates behind":        {machine: machine{body: map[int]byte{2: 2}}, tcbDate: simulated.OlderTCBDate},

		"a day too old":    {machine: machine{says: says{Status: old}, want: "from 2024-11-14, not 2024-11-13"}, tcbDate: "2024-11-14"},
		"an older CPU":     {machine: machine{body: map[int]byte{2: 2}, says: says{ModuleStatus: old, EnclaveStatus: old}, want: "not 2024-03-13"}},
		"an older module":  {machine: machine{body: map[int]byte{0: 5}, says: says{Status: old}, want: "not 2024-03-13"}},
		"an older enclave": {machine: machine{enclave: map[int]byte{258: 3}, says: says{Status: old}, want: "not 2024-03-13"}},
		"older at launch":  {machine: machine{version: 5, body: map[int]byte{0: 5}, says: says{ModuleStatus: old}, want: "not 2024-03-13"}},
		"no level":         {machine: machine{body: map[int]byte{0: 4}, want: "no matching TCB level"}, tcbDate: "2000-01-01"},
		"no date":          {machine: machine{says: says{EnclaveStatus: old}, from: `"tcbDate"`, to: `"other"`, want: "status OutOfDate, not UpToDate"}, tcbDate: "0001-01-01"},

		"CPU revoked":         {machine: machine{says: says{ModuleStatus: old, Status: "Revoked"}, want: "status Revoked"}},
		"module revoked":      {machine: machine{says: says{ModuleStatus: "Revoked"}, want: "status Revoked"}},
		"enclave revoked":     {machine: machine{says: says{Status: old, EnclaveStatus: "Revoked"}, want: "status Revoked"}},
		"certificate revoked": {machine: machine{says: says{Status: old, Revoked: true}, want: "was revoked"}},
		"needs configuration": {machine: machine{says: says{Status: "OutOfDateConfigurationNeeded"}, want: "status OutOfDateConfigurationNeeded"}},

		"replayed collateral":         {machine: machine{says: says{Evaluation: 19}, want: "the policy's minimum is 20"}},
		"replayed, and out of date":   {machine: machine{says: says{Evaluation: 19, Status: old}, want: "the policy's minimum is 20"}},
		"ended":                       {machine: machine{says: says{Status: old}, want: "ended on 2031-03-01"}, clock: end},
		"ended, in another time zone": {machine: machine{says: says{Status: old}, want: "ended on"}, clock: end.In(time.FixedZone("", -3600))},
		"ended, with a stopped clock": {machine: machine{says: says{Status: old, Issued: end}, want: "ended on"}},
		"an end that is no day":       {machine: machine{says: says{Status: old}, want: "ended on"}, until: "never"},
		"a date that is no day":       {machine: machine{says: says{Status: old}, want: "accepts TCB dates from"}, tcbDate: "0"},
	} {
		tc.says.Evaluation, tc.says.Issued = cmp.Or(tc.says.Evaluation, 20), cmp.Or(tc.says.Issued, end.AddDate(0, 0, -1))
		q := tc.evidence()
		for _, stored := range []bool{false, true} {
			v := trusting()
			v.Now, v.Stored, v.Policy = at(cmp.Or(tc.clock, before)), stored, policyOf(good)
			v.Policy.TDX.MinimumEvaluation = 20
			v.Policy.TDX.GracePeriod = &tdx.GracePeriod{TCBDate: cmp.Or(tc.tcbDate, simulated.TCBDate), Until: cmp.Or(tc.until, "2031-03-01")}
			_, err := v.Verify(q, key)
			if !strings.Contains(fmt.Sprint(err), cmp.Or(tc.want, "<nil>")) {
				t.Errorf("%s, stored %t: got %v, want %q", name, stored, err, tc.want)
			}
		}
	}
}

func TestPolicyWithoutGracePeriodOverrulesTheCaller(t *testing.T) {
	q, v := machine{says: simulated.Collateral{Status: "OutOfDate"}}.evidence(), trusting()
	v.AllowOutOfDate = true
	claims := testkit.Must(v.Verify(q, key))
	if claims.TDX.UpToDate || claims.TDX.TCBDate != simulated.TCBDate {
		t.Errorf("got %+v, want firmware that is out of date since %s", claims.TDX, simulated.TCBDate)
	}
	v.Policy = policyOf(claims)
	_, err := v.Verify(q, key)
	if !errors.Is(err, attest.ErrInvalid) || !errors.Is(err, tdx.ErrOutOfDate) {
		t.Errorf("got %v, want ErrInvalid and ErrOutOfDate", err)
	}
}

func TestOutlookWarnsAhead(t *testing.T) {
	now := time.Date(2031, 3, 1, 0, 0, 0, 0, time.UTC)
	fine, old := &tdx.Rating{Evaluation: 19}, &tdx.Rating{Evaluation: 20, TCBDate: "2030-05-14"}
	until := func(day string) *tdx.GracePeriod { return &tdx.GracePeriod{TCBDate: old.TCBDate, Until: day} }
	for name, tc := range map[string]struct {
		outlook tdx.Outlook
		grace   *tdx.GracePeriod
		want    []string
	}{
		"up to date":    {tdx.Outlook{Present: fine, Early: fine}, nil, nil},
		"ahead":         {tdx.Outlook{Present: fine, Early: old}, nil, []string{"next TCB update (evaluation 20)"}},
		"rejected":      {tdx.Outlook{Present: fine, Early: &tdx.Rating{Rejected: true}}, until("2032-01-01"), []string{"next TCB update rejects"}},
		"out of date":   {tdx.Outlook{Present: old, Early: old}, nil, []string{"with the tcb_date 2030-05-14"}},
		"granted":       {tdx.Outlook{Present: old, Early: old}, until("2031-04-01"), nil},
		"30 days":       {tdx.Outlook{Present: old}, until("2031-03-31"), []string{"ends on 2031-03-31"}},
		"renewed":       {tdx.Outlook{Present: fine, Expires: now.AddDate(0, 0, 11)}, nil, nil},
		"not renewed":   {tdx.Outlook{Present: fine, Expires: now.AddDate(0, 0, 10)}, nil, []string{"collateral expires on 2031-03-11"}},
		"ended":         {tdx.Outlook{Present: old}, until("2031-03-01"), []string{"Intel's collateral (evaluation 20)", "ended on 2031-03-01"}},
		"never removed": {tdx.Outlook{Present: fine}, until("2031-03-01"), []string{"remove_tdx_grace_period"}},
	} {
		got := tc.outlook.Warnings(tc.grace, now)
		if len(got) != len(tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
			continue
		}
		for i, want := range tc.want {
			if !strings.Contains(got[i], want) {
				t.Errorf("%s: got %q, want %q", name, got[i], want)
			}
		}
	}
}
