//go:build e2e

package managed

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
)

// powerCut ends the control plane and kills all nodes.
func (w *world) powerCut() {
	w.stop()
	w.killAll()
}

// cutAfter starts the stopped control plane, and cuts the power when it has taken a kind of step so many times.
func (w *world) cutAfter(kind plan.StepKind, times int) {
	w.t.Helper()
	reached, cut := make(chan struct{}), make(chan struct{})
	w.fault = func(when string, s plan.Step) {
		if when != "after" || s.Kind != kind {
			return
		}
		times--
		if times == 0 {
			close(reached)
			<-cut
		}
	}
	w.start()
	w.fault = nil
	defer w.stop()
	defer close(cut)
	select {
	case <-reached:
	case <-time.After(time.Minute):
		w.t.Fatalf("no step %s: %+v", kind, w.network("net1").Status.Conditions)
	}
	w.cancel()
	w.killAll()
}

// nodeFiles returns the files of all nodes of net1 that match a pattern.
func (w *world) nodeFiles(pattern string) []string {
	w.t.Helper()
	found, err := filepath.Glob(filepath.Join(w.dir, "networks", "net1", "nodes", "*", pattern))
	if err != nil {
		w.t.Fatal(err)
	}
	return found
}

// servesAgain starts the control plane after a power cut, and waits until only new nodes are left. It checks
// alice's balance, and adds one.
func (w *world) servesAgain(u *user, nodes, balance int) {
	w.t.Helper()
	old := w.nodeFiles("")
	w.start()
	w.eventually(time.Minute, "new nodes serve", func() bool {
		now := w.nodeFiles("")
		return len(now) == nodes && !slices.ContainsFunc(now, func(home string) bool { return slices.Contains(old, home) }) &&
			condition(w.network("net1"), model.ConditionAvailable) == "True"
	}, func() any { return w.network("net1").Status.Conditions })
	w.whole("net1", nodes, time.Minute)
	u.dial()
	if got, want := u.must("GET", "/app/account/alice", ""), fmt.Sprintf(`{"account":"alice","balance":%d}`, balance); got != want {
		w.t.Fatalf("got %s, want %s", got, want)
	}
	u.must("POST", "/app/deposit/alice", `{"value":1}`)
}

// newBank creates net1, whose recovery share is the operator's, with a balance of 1.
func (w *world) newBank(nodes int) *user {
	w.t.Helper()
	m := newMember(w.t, false)
	w.succeed(put(w.t, w.store, "net1", model.KindCreate, desired(nodes, m)), time.Minute)
	u := w.user("net1", m)
	u.activate()
	u.must("PUT", "/app/account/alice", "")
	u.must("POST", "/app/deposit/alice", `{"value":1}`)
	return u
}

func (w *world) allowResume(u *user, nodes int) {
	w.t.Helper()
	w.vote(w.client("net1"), client.Action{Name: "set_sealed_resume", Args: map[string]any{"allowed": true}}, u.member)
	sealed := func() []string { return w.nodeFiles("sealed/service.sealed.json") }
	w.eventually(30*time.Second, "sealed on all nodes", func() bool { return len(sealed()) == nodes }, func() any { return sealed() })
}

// firstLedgerFiles returns the copies that the disk has of the first ledger file. They stay open, so that no
// new file gets the number of one.
func (w *world) firstLedgerFiles() (copies []fs.FileInfo) {
	w.t.Helper()
	for _, name := range w.nodeFiles("ledger/ledger_1-*.committed") {
		f, err := os.Open(filepath.Clean(name))
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(func() { _ = f.Close() })
		info, err := f.Stat()
		if err != nil {
			w.t.Fatal(err)
		}
		if !hasFile(copies, info) {
			copies = append(copies, info)
		}
	}
	return copies
}

func hasFile(all []fs.FileInfo, one fs.FileInfo) bool {
	return slices.ContainsFunc(all, func(other fs.FileInfo) bool { return os.SameFile(one, other) })
}

// TestPowerCutsDuringARestart cuts the power after each step of a recovery, and then after each step of a sealed
// resume. No write is lost, no attempts pile up, and the three copies of a committed file stay the only ones.
func TestPowerCutsDuringARestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.newBank(3)
	w.eventually(30*time.Second, "a committed file on each node", func() bool { return len(w.nodeFiles("ledger/ledger_1-*.committed")) == 3 }, func() any { return w.nodeFiles("ledger/*") })
	originals := w.firstLedgerFiles()
	wantNoCopy := func() {
		t.Helper()
		now := w.firstLedgerFiles()
		if len(now) != 3 || slices.ContainsFunc(now, func(f fs.FileInfo) bool { return !hasFile(originals, f) }) {
			t.Fatalf("got %d copies of the first ledger file, want only the three from before", len(now))
		}
	}

	w.powerCut()
	for _, step := range []plan.StepKind{plan.StepStart, plan.StepReopen, plan.StepShare} {
		w.cutAfter(step, 1)
	}
	w.servesAgain(u, 3, 1)
	wantNoCopy()

	w.allowResume(u, 3)
	certificate := w.network("net1").Status.ServiceCertificate
	w.powerCut()
	for started := 1; started <= 3; started++ {
		w.cutAfter(plan.StepStart, started)
		if homes := w.nodeFiles(""); len(homes) != 3+started {
			t.Fatalf("got the nodes %q, want three old ones and %d of the last attempt", homes, started)
		}
		wantNoCopy()
	}
	w.cutAfter(plan.StepForget, 1)
	w.servesAgain(u, 3, 2)
	wantNoCopy()
	if w.network("net1").Status.ServiceCertificate != certificate {
		t.Error("the service has a new identity, want a resume")
	}
}

// TestPowerCutsDuringOtherRepairs cuts the power in a restore in place, a replacement and an upgrade. Each
// operation still succeeds.
func TestPowerCutsDuringOtherRepairs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.newBank(1)
	// withoutControl starts an operation that only the next control plane sees.
	withoutControl := func(begin func() *model.Operation) *model.Operation {
		w.stop()
		w.store = w.openStore()
		op := begin()
		if err := w.store.Close(); err != nil {
			t.Fatal(err)
		}
		return op
	}

	made := w.backup("net1")
	u.must("POST", "/app/deposit/alice", `{"value":100}`)
	op := withoutControl(func() *model.Operation { return w.restore("net1", made.Share, w.network("net1").Desired) })
	for _, step := range []plan.StepKind{plan.StepFetch, plan.StepSetAside, plan.StepAdopt, plan.StepStart, plan.StepReopen, plan.StepShare} {
		w.cutAfter(step, 1)
	}
	w.servesAgain(u, 1, 1)
	w.succeed(op, time.Minute)

	ordinal := w.whole("net1", 1, time.Minute)[0].Ordinal
	op = withoutControl(func() *model.Operation {
		return w.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: ordinal})
	})
	w.cutAfter(plan.StepTrust, 1)
	w.servesAgain(u, 1, 2)
	w.succeed(op, time.Minute)

	// At this cut the network has nodes of both releases.
	w.allowResume(u, 1)
	certificate := w.network("net1").Status.ServiceCertificate
	op = w.change("net1", model.KindUpgrade, func(d *model.Desired) { d.Release = "next" })
	w.waitsFor("net1", "ReleaseApproval")
	w.stop()
	w.voteWhenAsked(u.member)
	w.cutAfter(plan.StepRetire, 1)
	w.start()
	w.succeed(op, 2*time.Minute)
	u.dial()
	if got := u.must("GET", "/app/account/alice", ""); got != `{"account":"alice","balance":3}` {
		t.Errorf("got %s, want alice's balance of 3", got)
	}
	if s := w.network("net1").Status; s.ServiceCertificate != certificate || s.Release != "next" {
		t.Errorf("got %+v, want the same identity with the release next", s)
	}
}
