package core

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"synod"
)

// testLife is a life cycle whose gate, machine and ledger are fields.
type testLife struct {
	*LifeCycle
	id            Identity
	unproven      error
	rekeyDue      bool
	hidden        bool
	recoveryAfter synod.SeqNo
}

func newTestLife() *testLife {
	l := &testLife{}
	l.LifeCycle = NewLifeCycle(LifeCycleDeps{
		Log:           Logger{slog.New(slog.DiscardHandler)},
		ID:            &l.id,
		Authenticated: func() error { return l.unproven },
		AwaitsRekey:   func() bool { return l.rekeyDue },
		Hide:          func() { l.hidden = true },
		BeginRecovery: func(after synod.SeqNo) { l.recoveryAfter = after },
	})
	return l
}

func TestStartupStatesOfEachCommand(t *testing.T) {
	type step struct {
		transition func(*LifeCycle)
		want       StartupState
	}
	recovery := []step{
		{(*LifeCycle).EnterService, StatePartOfPublicNetwork},
		{(*LifeCycle).Certified, StatePartOfPublicNetwork},
		{(*LifeCycle).ReadPrivateLedger, StateReadingPrivateLedger},
		{(*LifeCycle).Certified, StateReadingPrivateLedger},
		{(*LifeCycle).RevealPrivate, StatePartOfNetwork},
	}
	for name, steps := range map[string][]step{
		"start":           {{(*LifeCycle).Certified, StatePartOfNetwork}},
		"join":            {{(*LifeCycle).AskToJoin, StatePending}, {(*LifeCycle).EnterService, StatePartOfNetwork}},
		"join a recovery": slices.Concat([]step{{(*LifeCycle).AskToJoin, StatePending}, {(*LifeCycle).HidePrivate, StatePending}}, recovery),
		"recover":         slices.Concat([]step{{(*LifeCycle).HidePrivate, StateInitialized}, {(*LifeCycle).ReadPublicLedger, StateReadingPublicLedger}}, recovery),
	} {
		l := newTestLife()
		for i, step := range steps {
			step.transition(l.LifeCycle)
			if got := l.Startup(); got != step.want {
				t.Errorf("%s, step %d: got %s, want %s", name, i, got, step.want)
			}
		}
	}
}

// Each case meets all conditions but one, and then that one.
func TestFrontendsWaitForEachCondition(t *testing.T) {
	conditions := map[string]struct {
		meet     func(*testLife)
		govWaits bool
	}{
		"certificate":          {func(l *testLife) { l.id.Granted.Store(&servedCert{}) }, true},
		"role":                 {(*testLife).TakeRole, true},
		"authenticated tables": {func(l *testLife) { l.unproven = nil }, true},
		"open service":         {func(l *testLife) { l.OpenService() }, false},
		"private tables":       {(*testLife).RevealPrivate, false},
		"final files":          {func(l *testLife) { l.FinalizeFiles() }, false},
		"rekey":                {func(l *testLife) { l.rekeyDue = false }, false},
	}
	for last, condition := range conditions {
		t.Run(last, func(t *testing.T) {
			l := newTestLife()
			l.unproven = errors.New("not proven")
			l.rekeyDue = true
			l.HidePrivate()
			l.AwaitOpening(7)
			if !l.hidden || l.recoveryAfter != 7 {
				t.Fatalf("the machine hides: %t, the ledger recovers after %d; want true and 7", l.hidden, l.recoveryAfter)
			}
			for name, other := range conditions {
				if name != last {
					other.meet(l)
				}
			}
			l.tryOpening(t, !condition.govWaits, false)
			condition.meet(l)
			l.tryOpening(t, true, true)
			l.tryOpening(t, true, true) // as after the renewal of a certificate
		})
	}
}

func (l *testLife) tryOpening(t *testing.T, wantGov, wantApp bool) {
	t.Helper()
	l.OpenFrontends()
	l.OpenApp()
	presented := l.id.Endorsed.Load() != nil
	if l.GovOpen() != wantGov || presented != wantGov {
		t.Errorf("governance open: %t, certificate presented: %t; want %t", l.GovOpen(), presented, wantGov)
	}
	announced := false
	select {
	case <-l.Opened():
		announced = true
	default:
	}
	if l.AppOpen() != wantApp || announced != wantApp {
		t.Errorf("application open: %t, announced: %t; want %t", l.AppOpen(), announced, wantApp)
	}
}

func TestConcurrentTransitionsAllTakeEffectOnce(t *testing.T) {
	for range 1000 {
		l := newTestLife()
		l.AwaitOpening(1)
		var opened, finalized bool
		var group sync.WaitGroup
		group.Go(func() { opened = l.OpenService() })
		group.Go(func() { finalized = l.FinalizeFiles() })
		group.Go(l.AnnounceStop)
		group.Wait()
		if !opened || !finalized || !l.Established() || !l.StopNotice() {
			t.Fatalf("a transition was lost: %+v", *l.now.Load())
		}
		if l.OpenService() || l.FinalizeFiles() {
			t.Fatal("a repeated transition reports a change")
		}
	}
}
