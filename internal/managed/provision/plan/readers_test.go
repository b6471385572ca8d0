package plan_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func withReaders(readers int, nodes ...string) (model.Desired, plan.Observed) {
	o := provisiontest.Scene(nodes...)
	o.Service.Readers, o.ReadersOpen = []string{}, true
	return model.Desired{NodeCount: 3, Readers: readers, Zones: []string{"a", "b"}, RunningState: model.RunningActive, CertificateDays: 90}, o
}

func TestReadReplicasChangeAfterTheVoters(t *testing.T) {
	t.Parallel()
	const three, threeNext = "0 Pvt,1 vtz,2 vt", "0 Pvtn,1 vtzn,2 vtn"
	next := func(o *plan.Observed) { o.Target = "next" }
	for name, tc := range map[string]struct {
		readers int
		nodes   string
		change  func(*plan.Observed)
		want    string // steps for read replicas end with *
	}{
		"as wanted":                         {2, three + ",3 tE,4 tEz", nil, ""},
		"all start at once, in all zones":   {2, three, nil, "StartNode Join a first Missing*,StartNode Join b first Missing*"},
		"one waits to be trusted":           {1, three + ",3 pe", nil, "TrustNode 3 Joining*"},
		"one catches up":                    {1, three + ",3 te", nil, "Wait Joining"},
		"and is silent meanwhile":           {1, three + ",3 tes", nil, "Wait Joining"},
		"but not forever":                   {1, three + ",3 teso", nil, "RetireNode 3 Replaced*"},
		"they get an address":               {1, three + ",3 tE", func(o *plan.Observed) { o.ReadersOpen = false }, "OpenEndpoint Readers*"},
		"one has died":                      {1, three + ",3 ted", nil, "RetireNode 3 Ended*"},
		"nothing is left of one":            {1, three + ",3 tel", nil, "RetireNode 3 Ended*"},
		"one is to be replaced":             {1, three + ",3 tEm", nil, "StartNode Join a first Missing*"},
		"it serves until the next does":     {1, three + ",3 tEm,4 te", nil, "Wait Joining"},
		"and leaves then":                   {1, three + ",3 tEm,4 tE", nil, "RetireNode 3 Replaced*"},
		"too many":                          {1, three + ",3 tE,4 tE", nil, "RetireNode 4 TooMany*"},
		"one without a machine is unwanted": {0, three + ",3 ew", nil, "DiscardNode 3 TooMany*"},
		"a retired one is forgotten":        {0, three + ",3 reR", nil, "ForgetNode 3 Retired*"},
		"a certificate is due":              {1, three + ",3 tE", func(o *plan.Observed) { o.Nodes[3].CertificateNotAfter = provisiontest.Noon }, "RenewCertificates TwoThirds"},
		"but it cannot get a new one":       {1, three + ",3 te", func(o *plan.Observed) { o.Nodes[3].CertificateNotAfter = provisiontest.Noon }, "Wait Joining"},

		"a read replica replaces no voter":           {1, "0 Pvt,1 vt,3 tEz", nil, "StartNode Join b first Missing"},
		"a joining read replica delays no voter":     {1, "0 Pvt,1 vtz,2 vtd,3 ew", nil, "StartNode Join a first Missing"},
		"nor does a dead one":                        {1, "0 Pvt,1 vtz,2 vtd,3 ted,4 vt", nil, "RetireNode 2 Ended"},
		"read replicas make no majority":             {2, "0 vt,1 vtd,2 vtd,3 tE,4 tE", nil, "Wait QuorumLost"},
		"dead read replicas cost no majority":        {4, three + ",3 ted,4 ted,5 ted,6 ted", nil, "RetireNode 3 Ended*"},
		"read replicas alone do not keep a recovery": {1, "0 vtd,1 vtd,2 vtd,3 te", nil, "StopNodes Recovery"},
		"none joins a service that recovers":         {1, three, func(o *plan.Observed) { o.Service.Status = "Recovering" }, "WaitForMembers RecoveryVote"},

		"voters are upgraded first":      {1, three + ",3 tE", next, "StartNode Join b next Upgrade"},
		"then read replicas":             {1, threeNext + ",3 tE", next, "StartNode Join b next Upgrade*"},
		"the new one may catch up":       {1, threeNext + ",3 tE,4 ten", next, "Wait Joining"},
		"and the old one leaves":         {1, threeNext + ",3 tE,4 tEn", next, "RetireNode 3 TooMany*"},
		"which is fine if none is asked": {0, three, func(o *plan.Observed) { o.Service.Readers, o.ReadersOpen = nil, false }, ""},
	} {
		d, o := withReaders(tc.readers, strings.Split(tc.nodes, ",")...)
		if tc.change != nil {
			tc.change(&o)
		}
		steps := plan.Next(d, o)
		got := words(steps)
		for i, s := range steps {
			if s.Reader {
				got[i] += "*"
			}
		}
		if diff := cmp.Diff(tc.want, strings.Join(got, ",")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
