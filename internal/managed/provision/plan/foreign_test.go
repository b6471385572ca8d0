package plan_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestForeignNodeIsRemovedFirst(t *testing.T) {
	t.Parallel()
	foreign := plan.ForeignNode{ID: "x", Status: "Trusted", Address: "10.0.0.1:443"}
	kept := foreign
	kept.Kept = true
	for name, tc := range map[string]struct {
		nodes  []string
		change func(*plan.Observed)
		want   []string
	}{
		"one is there":                 {nodes: []string{"0 Pvt"}, want: []string{"RemoveForeignNode Foreign"}},
		"it leads":                     {nodes: []string{"0 vt", "1 vt"}, change: func(o *plan.Observed) { o.Operator = "" }, want: []string{"RemoveForeignNode Foreign"}},
		"the operator is not active":   {nodes: []string{"0 Pvt"}, change: func(o *plan.Observed) { o.Operator = "Accepted" }, want: []string{"ActivateOperator Operator"}},
		"only members can remove it":   {nodes: []string{"0 Pvt"}, change: func(o *plan.Observed) { o.Foreign = []plan.ForeignNode{kept} }, want: []string{}},
		"while the service is waiting": {nodes: []string{"0 Pvt"}, change: func(o *plan.Observed) { o.Service.Status = "Recovering" }, want: []string{"RemoveForeignNode Foreign"}},
	} {
		t.Run(name, func(t *testing.T) {
			o := provisiontest.Scene(tc.nodes...)
			o.Foreign = []plan.ForeignNode{foreign}
			if tc.change != nil {
				tc.change(&o)
			}
			if diff := cmp.Diff(tc.want, words(plan.Next(model.Desired{NodeCount: len(tc.nodes), Zones: []string{"a"}, RunningState: model.RunningActive}, o))); diff != "" {
				t.Error(diff)
			}
		})
	}
}
