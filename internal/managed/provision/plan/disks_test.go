package plan_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

func TestDiskIsDeletedOnlyIfItsLedgerIsElsewhere(t *testing.T) {
	t.Parallel()
	silent := provisiontest.Unknown(false)
	for name, tc := range map[string]struct {
		first   string // the node in question
		change  func(*plan.Observed)
		deleted bool
		want    bool
	}{
		"the service runs without it": {first: "0 d", want: true},
		"it votes":                    {first: "0 vtd"},
		"the service has no primary":  {first: "0 d", change: func(o *plan.Observed) { o.Service.Primary = "" }},
		"the service recovers":        {first: "0 d", change: func(o *plan.Observed) { o.Service.Status = tables.ServiceRecovering }},
		"no node responds":            {first: "0 d", change: silent},
		"it has never started":        {first: "0 w", change: silent, want: true},
		"no client could reach it":    {first: "0 d", change: func(o *plan.Observed) { silent(o); o.Nodes[0].Provisional = true }, want: true},
		"its service was never open":  {first: "0 vt", change: func(o *plan.Observed) { o.NeverOpened = true }, want: true},
		"another ledger is longer":    {first: "0 d", change: func(o *plan.Observed) { silent(o); o.Attempts = []int{0} }, want: true},
		"it is of another service":    {first: "0 dF"},
		"a found disk's mark is old":  {first: "0 dF", change: func(o *plan.Observed) { o.Nodes[0].Provisional = true }},
		"a person deletes it":         {first: "0 dF", change: silent, deleted: true, want: true},
	} {
		o := provisiontest.Scene(tc.first, "1 Pvt")
		if tc.change != nil {
			tc.change(&o)
		}
		got := o.MayDelete(model.Desired{Deleted: tc.deleted}, o.Nodes[0])
		if got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestFoundDisksWaitForAPerson(t *testing.T) {
	t.Parallel()
	silent := provisiontest.Unknown(false)
	asked := func(o *plan.Observed) {
		silent(o)
		o.Recovering = provisiontest.Noon
	}
	for name, tc := range map[string]struct {
		nodes  []string
		change func(*plan.Observed)
		want   []string
	}{
		"they are stopped":        {[]string{"0 dF", "1 dF"}, silent, []string{"Wait DisksFound"}},
		"they run":                {[]string{"0 F"}, silent, []string{"Wait DisksFound"}},
		"a backup is to be taken": {[]string{"0 dF"}, func(o *plan.Observed) { silent(o); o.Restoring = true }, []string{"Wait DisksFound"}},
		"they have not come yet":  {nil, func(o *plan.Observed) { silent(o); o.StatusLost = true }, []string{"Wait StatusLost"}},
		"they come during the founding": {
			[]string{"0", "1 dF"}, func(o *plan.Observed) { silent(o); o.Nodes[0].Provisional = true }, []string{"DiscardNode 0 NotNeeded"},
		},
		"they come after it":    {[]string{"0 Pvt", "1 dF"}, func(*plan.Observed) {}, []string{"KeepDisk 1 Found"}},
		"a person asks":         {[]string{"0 dF"}, asked, []string{"AdoptDisks Recovery"}},
		"only joined nodes run": {[]string{"0 F"}, asked, []string{"StopNodes Recovery"}},
		"the request was restored too": {
			[]string{"0 dF"}, func(o *plan.Observed) { asked(o); o.CreatedAt = o.Recovering.Add(time.Hour) }, []string{"Fail OperationNotAllowed"},
		},
	} {
		o := provisiontest.Scene(tc.nodes...)
		tc.change(&o)
		d := model.Desired{NodeCount: 1, RunningState: model.RunningActive, CertificateDays: 90, AfterReboot: "SealedResume"}
		if diff := cmp.Diff(tc.want, words(plan.Next(d, o))); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", name, diff)
		}
	}
}

// New nodes end at once, and their disks cannot be removed. The worker skips independent steps that fail.
func TestFailedDiscardsBoundTheStarts(t *testing.T) {
	t.Parallel()
	o := provisiontest.Scene("0 Pvt", "1 vt", "2 d", "3 d", "4 d", "5 d", "6 d", "7 d", "8 d", "9 d")
	for _, s := range plan.Next(model.Desired{NodeCount: 3}, o) {
		if s.Kind == plan.StepStart {
			t.Fatal("a ninth node starts, although eight have ended and could not be removed")
		}
		if !s.Independent {
			return
		}
	}
}
