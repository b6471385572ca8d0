//go:build e2e

package managed

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
)

// hold keeps the control plane from taking steps of a kind until release is called. Otherwise it repairs a
// fault before a test can see the condition.
func (w *world) hold(kinds ...plan.StepKind) (release func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	w.mu.Lock()
	defer w.mu.Unlock()
	w.held = map[plan.StepKind]<-chan struct{}{}
	for _, kind := range kinds {
		w.held[kind] = ctx.Done()
	}
	return cancel
}

func (w *world) holdStep(when string, s plan.Step) {
	w.mu.Lock()
	released := w.held[s.Kind]
	w.mu.Unlock()
	if when == "before" && released != nil {
		<-released
	}
}

// turns waits until a condition of net1 has a status and a reason. The reason "" stands for any.
func (w *world) turns(kind, status, reason string) {
	w.t.Helper()
	w.eventually(time.Minute, kind+" "+status+" "+reason, func() bool {
		c := w.network("net1").Condition(kind)
		return c.Status == status && (reason == "" || c.Reason == reason)
	}, func() any { return w.network("net1").Status.Conditions })
}

func TestConditionsTurnWhenNodesAreLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := desired(3, newMember(t, false))
	d.Readers = 1
	w.succeed(put(t, w.store, "net1", model.KindCreate, d), 2*time.Minute)
	killOne := func(role string) (release func()) {
		w.turns(model.ConditionDegraded, "False", "AllWell")
		w.turns(model.ConditionQuorumAtRisk, "False", "AllWell")
		w.turns(model.ConditionProgressing, "False", "AsWanted")
		release = w.hold(plan.StepStart, plan.StepRetire)
		for _, n := range w.network("net1").Status.Nodes {
			if n.Role == role {
				w.signal("net1", n, syscall.SIGKILL)
				break
			}
		}
		return release
	}
	release := killOne(model.RoleBackup)
	w.turns(model.ConditionDegraded, "True", "NodesLost")
	w.turns(model.ConditionQuorumAtRisk, "True", "OneMoreLoss")
	w.turns(model.ConditionProgressing, "True", "")
	release()

	release = killOne(model.RoleReader)
	w.turns(model.ConditionDegraded, "True", "ReadersMissing")
	release()
	w.succeed(w.change("net1", model.KindUpdate, func(d *model.Desired) { d.Readers = 0 }), time.Minute)

	// All nodes end, and the ledger of one is on a disk that is no longer mounted.
	nodes := w.whole("net1", 3, time.Minute)
	w.stop()
	for _, n := range nodes {
		w.signal("net1", n, syscall.SIGKILL)
	}
	ledger := w.driver.Files("net1", []int{backups(nodes)[0].Ordinal}).Ledgers[0]
	testkit.NoError(t, os.Rename(ledger, filepath.Join(t.TempDir(), "ledger")))
	testkit.NoError(t, os.Symlink("not-mounted", ledger))
	release = w.hold(plan.StepStart)
	w.start()
	w.turns(model.ConditionAvailable, "False", "NoAnswer")
	for _, kind := range []string{model.ConditionDegraded, model.ConditionQuorumAtRisk, model.ConditionNodesAllowed, model.ConditionCertsValid} {
		w.turns(kind, "Unknown", model.ReasonNotSeen)
	}
	release()
	w.turns(model.ConditionDisksKept, "True", model.ReasonNotRead)
	w.turns(model.ConditionAvailable, "True", "Serving")
}

func TestConditionsTurnWithCertificatesPolicyAndReleases(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), time.Minute)
	w.user("net1", m).activate()
	w.turns(model.ConditionUpgradeAvailable, "False", "Newest")
	w.turns(model.ConditionNodesAllowed, "True", "Allowed")

	w.releases.SetCurrent("next")
	first, _ := w.releases.Get("first")
	w.vote(w.client("net1"), client.Action{Name: "remove_virtual_host_data", Args: map[string]any{"host_data": first.HostData}}, m)
	w.turns(model.ConditionUpgradeAvailable, "True", "NewerRelease")
	w.eventually(time.Minute, "the node is not allowed", func() bool {
		w.move(time.Second) // the nodes are asked once a minute
		return w.network("net1").Condition(model.ConditionNodesAllowed).Reason == "NotAllowed"
	}, func() any { return w.network("net1").Status.Conditions })

	const day = 24 * time.Hour
	for reason, later := range map[string]time.Duration{"RenewalOverdue": 80 * day, "Expired": 91 * day} {
		w.turns(model.ConditionCertsValid, "True", "Valid")
		release := w.hold(plan.StepRenew)
		w.move(later)
		w.turns(model.ConditionCertsValid, "False", reason)
		release()
	}
	w.turns(model.ConditionCertsValid, "True", "Valid")
}
