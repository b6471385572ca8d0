//go:build e2e

package managed

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/reboot"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/managed/model"
	"synod/internal/store/founding"
)

// awaitStatus waits until the network net1 is in a state.
func (w *world) awaitStatus(what string, ok func(model.Network) bool) {
	w.t.Helper()
	w.eventually(3*time.Minute, what, func() bool { return ok(w.network("net1")) }, func() any { return w.network("net1").Status.Conditions })
}

func (w *world) awaitReboot(outcome, reason string) {
	w.t.Helper()
	w.awaitStatus("a reboot means "+outcome+", "+reason, func(n model.Network) bool {
		return n.Status.Reboot != nil && n.Status.Reboot.Outcome == outcome && n.Condition(model.ConditionSurvivesReboot).Reason == reason
	})
}

// newChosen creates an open network whose one member holds the recovery share.
func (w *world) newChosen(choice reboot.Choice) *user {
	w.t.Helper()
	m := newMember(w.t, true)
	d := desired(3, m)
	d.AfterReboot = choice
	w.succeed(put(w.t, w.store, "net1", model.KindCreate, d), 3*time.Minute)
	u := w.user("net1", m)
	u.activate()
	return u
}

func TestLostQuorumReturnsUnaskedOnceAllDisksCanBeRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.newChosen(reboot.SealedResume)
	w.awaitReboot(model.OutcomeSealedResume, model.OutcomeSealedResume)
	u.must("PUT", "/app/account/alice", "")
	u.must("POST", "/app/deposit/alice", `{"value":7}`)

	ended := w.kill(2, syscall.SIGKILL)
	w.stop() // so that the disk is gone before the server looks at it
	ledger := w.driver.Files("net1", []int{ended[0].Ordinal}).Ledgers[0]
	testkit.NoError(t, os.Rename(ledger, ledger+".away"))
	w.start()
	w.awaitStatus("the server leaves the last node running", func(n model.Network) bool {
		return strings.Contains(n.Condition(model.ConditionAvailable).Message, "a person must request it: the ledger of node 0")
	})
	testkit.NoError(t, os.Rename(ledger+".away", ledger))
	w.awaitReboot(model.OutcomeSealedResume, model.OutcomeSealedResume)
	u.dial()
	got := u.must("GET", "/app/account/alice", "")
	if !strings.Contains(got, `"balance":7`) {
		t.Errorf("got %s, want the balance 7", got)
	}
}

// The keeper reports once, for an hour. So the second primary never hears from it.
func TestKeeperStaysReadyAcrossAnElectionUntilItsReportIsOld(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	u := w.newChosen(reboot.Keepers)
	w.awaitReboot(model.OutcomePeople, model.ReasonKeepersPending)
	c, keeper := w.client("net1"), newMember(t, false)
	key, err := identity.ParseKeyPEM([]byte(keeper.KeyPEM))
	testkit.NoError(t, err)
	delegated, err := client.NewBoundMember(c, u.member.signer(t)).SetKeeper(t.Context(), &key.PublicKey)
	testkit.NoError(t, err)
	var answer founding.Answer
	_, err = c.Get(t.Context(), "/node/founding", &answer)
	testkit.NoError(t, err)
	report := testkit.Must(delegation.Report{State: delegation.Ready, Tables: answer.Anchor.Tables, IntervalSeconds: 3600}.Encode())
	signer := testkit.Must(client.NewKeeperSigner(delegated, []byte(keeper.KeyPEM)))
	testkit.NoError(t, client.NewBoundMember(c, signer).SubmitKeeperReport(t.Context(), report))
	w.awaitReboot(model.OutcomeKeepers, model.OutcomeKeepers)

	first := primary(t, w.whole("net1", 3, time.Minute))
	w.signal("net1", first, syscall.SIGSTOP)
	w.leaderExcept(first.Ordinal)
	w.signal("net1", first, syscall.SIGCONT)
	elected := w.now()
	w.awaitStatus("the server has seen the election", func(n model.Network) bool {
		return n.Status.ObservedAt.After(elected) && condition(n, model.ConditionAvailable) == "True"
	})
	w.awaitReboot(model.OutcomeKeepers, model.OutcomeKeepers)
	w.move(4 * time.Hour)
	w.awaitReboot(model.OutcomePeople, model.ReasonKeepersNotReady)
}

// forbidSealing is a scenario of TestRealFaultsFireEachAlert.
func forbidSealing(t *testing.T) *watched {
	m := newMember(t, false)
	d := desired(1, m)
	d.AfterReboot = reboot.SealedResume
	x := newWorld(t).watch(d, nil)
	x.awaitReboot(model.OutcomeSealedResume, model.OutcomeSealedResume)
	x.user("net1", m).activate()
	x.turn(func() {
		x.vote(x.client("net1"), client.Action{Name: "set_sealed_resume", Args: map[string]any{"allowed": false}}, m)
	}, "SynodRebootNeedsPeople")
	x.awaitReboot(model.OutcomeOperator, model.ReasonSealingNotAllowed)
	return x
}

// The power fails twice, so the member approves the second candidate. It names no new key: the operator vouches.
func TestNetworkThatWaitsForMembersCallsThemAndStaysReadable(t *testing.T) {
	t.Parallel()
	s := newRealServer(t, t.TempDir(), 1, ports.ForServer(t, map[string]any{}))
	s.prints(0, "After a reboot, the service stays down until its members approve", "network", "show", "book")
	for range 2 {
		s.cutPower()
		s.start()
		s.prints(0, "book .* waiting for members: member0\n", "network", "list")
	}
	const command = `synod recovery approve --as MEMBER --url https://`
	s.prints(0, "book: Resuming, waiting for members: member0\n(?s:.*)"+command, "network", "show", "book")
	s.prints(0, `"runningState": "Resuming"(?s:.*)"reason": "RecoveryVote"(?s:.*)"for": "Votes"`, "network", "show", "book", "-o", "json")
	s.prints(1, "waiting for members: member0. Each runs: "+command, "network", "health", "book")
	s.prints(0, "incident .*waiting for member0 ", "network", "events", "book")
	s.prints(0, "Primary +Ok", "network", "nodes", "book")
	s.prints(0, "(?i)recover", "logs", "book")
	s.prints(0, "(?i)memory", "network", "metrics", "book")
	s.await(`webhook: .*`+command+`.*waiting for member0`, s.notifications)
	s.await(`mail: .*Recovery: waiting for members`, s.notifications)

	s.prints(0, "", "recovery", "approve", "--as", "book/member0", "--timeout", "80s")
	s.prints(0, "book: Active\n", "network", "show", "book")
}

func TestKeeperBringsBackALostQuorumAndNobodyIsCalled(t *testing.T) {
	t.Parallel()
	s := newRealServer(t, t.TempDir(), 3, ports.ForServer(t, map[string]any{}), "--after-reboot", "keepers", "--curve", "secp384r1")
	s.prints(0, "KeepersPending", "network", "health", "book")
	s.prints(0, "", "keeper", "setup", "--as", "book/member0", "--dir", "keeper", "--host", "operator", "--wait", "0s", "--interval", "1s")
	harness.In(s.dir).Start(t, os.Kill, harness.Bin("synod"), "keeper", "run", "--dir", "keeper")
	const ready = "book: Active\n(?s:.*)After a reboot, the members' keepers"
	s.prints(0, ready, "network", "show", "book")
	for ordinal := range 2 {
		testkit.NoError(t, s.driver.Signal("book", ordinal, syscall.SIGKILL))
	}
	s.prints(0, "CheckDisks(?s:.*)VouchForRecovery", "network", "events", "book", "-o", "json")
	s.prints(0, ready, "network", "show", "book")
	s.prints(0, "curve +secp384r1", "network", "show", "book") // that of the recovered service's certificate
	steps, _ := s.run("network", "events", "book", "-o", "json")
	if strings.Contains(steps, "recovery approve") || strings.Contains(s.notifications(), `"kind":"vote"`) {
		t.Errorf("got a call for members:\n%s\n%s", steps, s.notifications())
	}
}
