package azure

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// Whoever deletes a network whose delete somebody is canceling is not told that it goes.
func TestDeleteWhileOneIsCanceled(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody())
	s.finish(t)
	first := s.want(t, 202, "DELETE", base+"/bank"+azure, "").link(t, "Azure-AsyncOperation")
	if again := s.want(t, 202, "DELETE", base+"/bank"+azure, "").link(t, "Azure-AsyncOperation"); again != first {
		t.Errorf("%s and %s", first, again)
	}
	running, err := s.Store.RunningOperations(t.Context())
	if err != nil || len(running) != 1 {
		t.Fatalf("got %+v, %v, want length 1", running, err)
	}
	if err := s.Store.RequestCancel(t.Context(), running[0].ID); err != nil {
		t.Fatal(err)
	}
	if a := s.want(t, 409, "DELETE", base+"/bank"+azure, ""); a.code(t) != model.CodeOperationNotAllowed {
		t.Errorf("got %v, want code %v", a.body, model.CodeOperationNotAllowed)
	}
}

func TestRecoverAndReplace(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/bank"+azure, createBody(""))
	if a := s.want(t, 409, "POST", base+"/bank/recover"+ownQuery, ""); a.code(t) != CodeResourceNotReady {
		t.Errorf("got %v, want code %v", a.body, CodeResourceNotReady)
	}
	s.finish(t)
	lose := func(reason string) {
		t.Helper()
		n, err := s.Store.NetworkNamed(t.Context(), "bank")
		if err != nil {
			t.Fatal(err)
		}
		n.Status.Conditions = []model.Condition{{Type: model.ConditionAvailable, Status: "False", Reason: reason, Message: "1 of 3 voting nodes are left"}}
		if err := s.Store.PutStatus(t.Context(), n.ID, n.Status); err != nil {
			t.Fatal(err)
		}
	}
	// Without a majority nothing can be replaced, and the response says what can be done.
	lose(model.ReasonQuorumLost)
	if a := s.want(t, 409, "POST", base+"/bank/nodes/1/replace"+ownQuery, ""); a.code(t) != CodeQuorumLost || !strings.Contains(a.body, "synod network recover bank") {
		t.Errorf("got %v, want code %v and %q in it", a.body, CodeQuorumLost, "synod network recover bank")
	}
	lose("NoPrimary")
	s.want(t, 202, "POST", base+"/bank/nodes/1/replace"+ownQuery, "")
	first := s.want(t, 202, "POST", base+"/bank/recover"+ownQuery, "").link(t, "Azure-AsyncOperation")
	if second := s.want(t, 202, "POST", base+"/bank/recover"+ownQuery, "").link(t, "Azure-AsyncOperation"); second != first {
		t.Errorf("%s and %s", first, second)
	}
	s.finish(t)
	s.want(t, 202, "PATCH", base+"/bank"+azure, `{"properties":{"runningState":"Paused"}}`)
	s.finish(t)
	if a := s.want(t, 409, "POST", base+"/bank/recover"+ownQuery, ""); a.code(t) != model.CodeOperationNotAllowed || !strings.Contains(a.body, "when you resume it") {
		t.Errorf("got %v, want code %v and %q in it", a.body, model.CodeOperationNotAllowed, "when you resume it")
	}
}

func TestNodeWithTheOnlyCopyIsReplacedOnlyByForce(t *testing.T) {
	for name, c := range map[string]struct {
		health, reason, body string
		otherFrom            uint64
		want                 int
	}{
		"the only copy":        {model.HealthOk, model.ReasonNotFetching, "", 50, 409},
		"with force":           {model.HealthOk, model.ReasonNotFetching, `{"force":true}`, 50, 202},
		"a dead node":          {model.HealthUnknown, model.ReasonNotFetching, "", 50, 202},
		"others are fetching":  {model.HealthOk, model.ReasonFetching, "", 50, 202},
		"another has the same": {model.HealthOk, model.ReasonNotFetching, "", 1, 202},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t)
			s.makeGroup(t)
			s.want(t, 201, "PUT", base+"/bank"+azure, createBody(""))
			s.finish(t)
			n := testkit.Must(s.Store.NetworkNamed(t.Context(), "bank"))
			n.Status.Conditions = []model.Condition{{Type: model.ConditionLedgerWhole, Status: "False", Reason: c.reason}}
			n.Status.Nodes = []model.NodeStatus{
				{Ordinal: 0, Role: model.RoleBackup, Health: c.health, LedgerFrom: 1},
				{Ordinal: 1, Role: model.RolePrimary, Health: model.HealthOk, LedgerFrom: c.otherFrom},
			}
			testkit.NoError(t, s.Store.PutStatus(t.Context(), n.ID, n.Status))
			s.want(t, c.want, "POST", base+"/bank/nodes/0/replace"+ownQuery, c.body)
			for _, op := range testkit.Must(s.Store.RunningOperationsOf(t.Context(), n.ID)) {
				if strings.Contains(string(op.Input), `"force":true`) != (c.body != "") {
					t.Errorf("got the input %s for the request %q", op.Input, c.body)
				}
			}
		})
	}
}
