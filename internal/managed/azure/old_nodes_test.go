package azure

import (
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

func TestNetworkWithOldNodesCanOnlyBePausedOrDeleted(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.CheckRelease = nil
	s.want(t, 201, "PUT", bankPath+ownQuery, ownBody(""))
	s.finish(t)
	before := testkit.Must(s.Store.NetworkNamed(t.Context(), "bank"))
	before.Status.Conditions = []model.Condition{{Type: model.ConditionStalled, Status: "True", Reason: model.ReasonReleaseTooOld}}
	testkit.NoError(t, s.Store.PutStatus(t.Context(), before.ID, before.Status))
	for _, request := range [][3]string{
		{"PATCH", "", `{"properties":{"nodeCount":5}}`},
		{"POST", "/upgrade", `{"release":"next"}`},
		{"POST", "/renew", ""},
		{"POST", "/recover", ""},
		{"POST", "/nodes/1/replace", ""},
	} {
		s.want(t, 409, request[0], bankPath+request[1]+ownQuery, request[2]).says(t, "pause the network and resume it")
	}
	after := testkit.Must(s.Store.NetworkNamed(t.Context(), "bank"))
	if running := testkit.Must(s.Store.RunningOperations(t.Context())); after.ETag != before.ETag || len(running) > 0 {
		t.Errorf("got %+v and the operations %+v, want no change", after.Desired, running)
	}
	s.want(t, 202, "PATCH", bankPath+ownQuery, `{"properties":{"runningState":"Paused"}}`)
	s.want(t, 202, "DELETE", bankPath+ownQuery, "")
}
