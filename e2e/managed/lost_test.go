//go:build e2e

package managed

import (
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/model"
)

func (w *world) unavailable(reason string) {
	w.t.Helper()
	w.eventually(30*time.Second, reason, func() bool {
		for _, c := range w.network("net1").Status.Conditions {
			if c.Type == model.ConditionAvailable {
				return c.Status == "False" && c.Reason == reason
			}
		}
		return false
	}, func() any { return w.network("net1").Status.Conditions })
}

// kill kills the first of the nodes that vote, the primary too.
func (w *world) kill(count int, s syscall.Signal) []model.NodeStatus {
	w.t.Helper()
	nodes := w.whole("net1", w.network("net1").Desired.NodeCount, time.Minute)[:count]
	for _, n := range nodes {
		w.signal("net1", n, s)
	}
	return nodes
}

// healed waits until the incident is over, and returns it.
func (w *world) healed(nodes int) model.Incident {
	w.t.Helper()
	w.whole("net1", nodes, time.Minute)
	var all []model.Incident
	w.eventually(time.Minute, "the incident's end", func() bool {
		var err error
		all, err = w.store.Incidents(w.t.Context(), id("net1"))
		return err == nil && len(all) > 0 && !all[0].EndedAt.IsZero()
	}, func() any { return all })
	return all[0]
}

func did(i model.Incident, step string) bool {
	for _, s := range i.Steps {
		if strings.HasPrefix(s.Name, step) {
			return true
		}
	}
	return false
}

// TestRecoversWhenTwoOfThreeDie kills two nodes of three for good. What was being done cannot come to
// an end; whoever asks for a recovery gets an open service, once, and what happened is on
// record when all is well again.
func TestRecoversWhenTwoOfThreeDie(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must("PUT", "/app/account/alice", "")
	u.must("POST", "/app/deposit/alice", `{"value":7}`)
	before := w.network("net1").Status

	died := time.Now()
	nodes := w.kill(2, syscall.SIGKILL)
	w.unavailable(model.ReasonQuorumLost)
	stuck := w.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: nodes[0].Ordinal})
	w.eventually(30*time.Second, "it waits", func() bool {
		op, err := w.store.Operation(t.Context(), stuck.ID)
		return err == nil && len(op.Steps) > 0 && op.Steps[len(op.Steps)-1].Name == "Wait: QuorumLost"
	}, func() any { return stuck })

	var asking sync.WaitGroup
	recoveries := make([]*model.Operation, 2)
	for i := range recoveries {
		asking.Go(func() { recoveries[i] = w.operate("net1", model.KindRecover, struct{}{}) })
	}
	asking.Wait()
	if recoveries[0].ID != recoveries[1].ID {
		t.Errorf("two recoveries: %s and %s", recoveries[0].ID, recoveries[1].ID)
	}
	w.succeed(recoveries[0], time.Minute)
	if op := w.wait(stuck, time.Second); op.Status != model.OperationCanceled || op.Error == nil || !strings.Contains(op.Error.Message, recoveries[0].ID) {
		t.Errorf("got %+v, %v, want Canceled, with the recovery's ID", op, op.Error)
	}
	i := w.healed(3)
	t.Logf("writes resumed %v after the second death", i.WritesResumedAt.Sub(i.Nodes[1].At).Round(time.Millisecond))
	u.dial()
	if got := u.must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":7}` {
		t.Errorf("got %+v, want alice's balance of 7", got)
	}
	after := w.network("net1").Status
	if len(after.PreviousIdentities) != 1 || after.PreviousIdentities[0].Certificate != before.ServiceCertificate || after.AppURI != before.AppURI {
		t.Errorf("got %+v, want the same address, and the earlier certificate as the only previous identity", after)
	}
	if len(i.Nodes) != 2 || i.Nodes[0].Why != "killed by SIGKILL" || i.Nodes[0].At.Before(died.Add(-time.Second)) ||
		i.WritesStoppedAt.IsZero() || !i.WritesResumedAt.After(i.WritesStoppedAt) || !did(i, "StopNodes") || !did(i, "StartNode (Recover)") || !did(i, "ReopenService") {
		t.Errorf("got %+v, want an incident in which nodes stop, one recovers, the service reopens and writes resume", i)
	}
	w.stop()
	w.start()
	if all, err := w.store.Incidents(t.Context(), id("net1")); err != nil || len(all) != 1 || all[0].EndedAt.IsZero() {
		t.Errorf("after a restart: %+v, %v", all, err)
	}

	// A recovery that is not needed changes nothing.
	op := w.operate("net1", model.KindRecover, struct{}{})
	w.succeed(op, time.Minute)
	if last := w.wait(op, time.Second); !strings.Contains(string(last.Result), "nothing to recover") || w.network("net1").Status.ServiceCertificate != after.ServiceCertificate {
		t.Errorf("got %+v, want nothing to recover, and the same certificate", last)
	}
}

// TestHungNodesServeNobodyAfterRecovery has two nodes hang, and come back while the service recovers without
// them: they serve nobody any more.
func TestHungNodesServeNobodyAfterRecovery(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must("PUT", "/app/account/alice", "")
	old := w.user("net1", m) // who trusts the identity before
	nodes := w.kill(2, syscall.SIGSTOP)
	w.unavailable(model.ReasonQuorumLost)
	op := w.operate("net1", model.KindRecover, struct{}{})
	w.eventually(30*time.Second, "the recovery's first step", func() bool {
		now, err := w.store.Operation(t.Context(), op.ID)
		return err == nil && len(now.Steps) > 0 && now.Steps[0].Name == "StopNodes"
	}, func() any { return op })
	for _, n := range nodes {
		if err := w.driver.Signal("net1", n.Ordinal, syscall.SIGCONT); err != nil {
			t.Log(err) // it has been stopped already
		}
	}
	w.succeed(op, time.Minute)
	w.healed(3)
	u.dial()
	u.must("POST", "/app/deposit/alice", `{"value":7}`)
	if text, err := old.do("GET", "/app/account/alice", ""); err == nil || errors.Is(err, errStatus) {
		t.Errorf("the service before responds at the same address: %s, %v", text, err)
	}
	all, err := w.driver.Nodes(t.Context(), "net1")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range all {
		if n.Alive && n.Ordinal < 3 {
			t.Errorf("node %d of the service before runs", n.Ordinal)
		}
	}
}

// TestRecoverySurvivesControlPlaneCrash kills the control plane after each step of a recovery,
// and before each.
func TestRecoverySurvivesControlPlaneCrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must("PUT", "/app/account/alice", "")
	for i, fault := range []int{2, 3} { // after a step; before the next
		u.must("POST", "/app/deposit/alice", `{"value":1}`)
		w.kill(2, syscall.SIGKILL)
		w.unavailable(model.ReasonQuorumLost)
		w.stop()
		s := w.openStore()
		op := &model.Operation{Kind: model.KindRecover, Network: id("net1")}
		if err := errors.Join(s.StartOperation(t.Context(), op), s.Close()); err != nil {
			t.Fatal(err)
		}
		t.Logf("died at %q", w.crashing(op, fault, 2*time.Minute))
		w.start()
		if incident := w.healed(3); len(incident.Nodes) != 2 || incident.WritesResumedAt.IsZero() {
			t.Errorf("got %+v, want two nodes, and writes that resume", incident)
		}
		if n := len(w.network("net1").Status.PreviousIdentities); n != i+1 {
			t.Errorf("%d recoveries, not %d", n, i+1)
		}
		u.dial()
		w.eventually(time.Minute, "the endpoint", func() bool {
			_, err := u.do("GET", "/app/account/alice", "")
			return err == nil
		}, func() any { return w.network("net1").Status })
	}
	if got := u.must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":2}` {
		t.Errorf("got %+v, want alice's balance of 2", got)
	}
}

// TestHealsWhenTwoOfFiveDie heals by itself, and is on record.
func TestHealsWhenTwoOfFiveDie(t *testing.T) {
	tier.Search(t, "make long") // in CI, TestHealingLosesNoWrite also kills two of five
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(5, m)), time.Minute)
	w.user("net1", m).activate()
	w.kill(2, syscall.SIGKILL)
	w.eventually(time.Minute, "an incident", func() bool {
		all, err := w.store.Incidents(t.Context(), id("net1"))
		return err == nil && len(all) == 1
	}, func() any { return nil })
	i := w.healed(5)
	if len(i.Nodes) != 2 || !did(i, "StartNode (Join)") || !did(i, "RetireNode") || did(i, "StopNodes") {
		t.Errorf("got %+v, want two nodes replaced by joins, without stopping the others", i)
	}
}

// TestRecoveryWaitsForTheMembersVote has members take a constitution that leaves nothing to the operator
// alone, though it holds the only recovery share: the recovery waits for their vote.
func TestRecoveryWaitsForTheMembersVote(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	members := []member{newMember(t, false), newMember(t, false), newMember(t, false)} // a majority with the operator
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, members...)), time.Minute)
	for _, m := range members {
		w.user("net1", m).activate()
	}
	u := w.user("net1", members[0])
	w.vote(w.client("net1"), client.Action{Name: "set_constitution", Args: map[string]any{"constitution": constitutions.Default()}}, members...)
	u.must("PUT", "/app/account/alice", "")
	w.kill(2, syscall.SIGKILL)
	w.unavailable(model.ReasonQuorumLost)
	op := w.operate("net1", model.KindRecover, struct{}{})
	w.waitsFor("net1", "RecoveryVote")
	w.reopen("net1", members...)
	w.succeed(op, time.Minute)
	u.dial()
	u.must("POST", "/app/deposit/alice", `{"value":7}`)
}

// TestCanceledStaysCanceled cancels what is half done, and has another control plane find
// that: the network is as it was before.
func TestCanceledStaysCanceled(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must("PUT", "/app/account/alice", "")
	for what, begin := range map[string]func() *model.Operation{
		"grow": func() *model.Operation {
			return w.change("net1", model.KindUpdate, func(d *model.Desired) { d.NodeCount = 5 })
		},
		"upgrade": func() *model.Operation {
			return w.change("net1", model.KindUpgrade, func(d *model.Desired) { d.Release = "next" })
		},
		"replace": func() *model.Operation {
			return w.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: primary(t, w.whole("net1", 3, time.Minute)).Ordinal})
		},
	} {
		op := begin()
		w.eventually(time.Minute, "its first step", func() bool {
			now, err := w.store.Operation(t.Context(), op.ID)
			return err == nil && len(now.Steps) > 0
		}, func() any { return op })
		if err := w.store.RequestCancel(t.Context(), op.ID); err != nil {
			t.Fatal(err)
		}
		w.stop()
		w.start()
		last := w.wait(op, time.Minute)
		if last.Status != model.OperationCanceled || last.Error == nil {
			t.Errorf("%s: got %+v, want Canceled with an error", what, last)
		} else {
			t.Logf("%s: %s", what, last.Error.Message)
		}
		w.whole("net1", 3, time.Minute)
		if n := w.network("net1"); n.Status.Release != "first" || n.Status.ProvisioningState != model.StateSucceeded {
			t.Errorf("%s: got %+v, want Succeeded with the first release", what, n.Status)
		}
		u.must("POST", "/app/deposit/alice", `{"value":1}`)
	}
	if got := u.must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":3}` {
		t.Errorf("got %+v, want alice's balance of 3", got)
	}
}
