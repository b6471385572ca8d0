package alerts

import (
	"slices"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

func TestOutageWakesNobodyWhileKeepersWorkOnIt(t *testing.T) {
	s := start(t)
	keepersBegin := func() {
		s.set("False", model.SeverityError)
		s.network.Status.Conditions[0].Reason = "ServiceRecovering"
		s.network.Status.Waiting = &model.Waiting{For: model.WaitingForVotes}
		s.pass(3 * time.Minute)
	}
	opens := func(want ...string) {
		s.set("True", model.SeverityOk)
		s.network.Status.Waiting = nil
		s.pass(time.Hour, want...)
	}
	keepersBegin()
	s.network.Status.Waiting = nil // the nodes read the private ledger
	s.pass(time.Minute)
	opens()

	s.set("False", model.SeverityError) // the next outage has the usual time
	s.pass(70*time.Second, "began"+unavailable)
	opens("ended" + unavailable)

	keepersBegin()
	s.set("False", model.SeverityError) // between two checks, the service opens and its disks fill
	s.network.Status.Conditions[0].Reason = "DiskFull"
	s.network.Status.Waiting = nil
	s.pass(50 * time.Second)
	s.pass(20*time.Second, "began"+unavailable)
	opens("ended" + unavailable)

	keepersBegin()
	s.network.Status.Waiting = nil
	s.set("False", model.SeverityError) // a new reason does not start the usual time again
	s.network.Status.Conditions[0].Reason = "NoPrimary"
	s.pass(40 * time.Second)
	s.set("False", model.SeverityError)
	s.network.Status.Conditions[0].Reason = model.ReasonQuorumLost
	s.pass(30*time.Second, "began"+unavailable)
	opens("ended" + unavailable)

	keepersBegin()
	s.network.Status.Waiting.People = true
	s.pass(10*time.Second, "began"+unavailable)
	opens("ended" + unavailable)

	keepersBegin()
	s.pass(8*time.Minute, "began"+unavailable)
}

func TestAFaultDuringTheKeepersWorkGetsTheUsualTime(t *testing.T) {
	for name, fault := range map[string]model.Condition{
		"full disks":         {Type: model.ConditionAvailable, Status: "False", Reason: model.ReasonDiskFull, Severity: model.SeverityError},
		"no primary":         {Type: model.ConditionAvailable, Status: "False", Reason: "NoPrimary", Severity: model.SeverityError},
		"no room for a vote": {Type: model.ConditionDegraded, Status: "True", Reason: model.ReasonDiskFull},
		"a hung disk":        {Type: model.ConditionDegraded, Status: "True", Reason: model.ReasonNodesStalled},
		"a failing step":     {Type: model.ConditionStalled, Status: "True", Reason: "StartNode"},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			s.set("False", model.SeverityError)
			status := &s.network.Status
			status.Conditions[0].Reason = model.ReasonNotOpen(tables.ServiceWaitingForRecoveryShares)
			status.Waiting = &model.Waiting{For: model.WaitingForShares}
			s.pass(2 * time.Minute)
			fault.Since = s.now
			status.Conditions = slices.Insert(status.Conditions, 0, fault) // the first of a type counts
			s.pass(50 * time.Second)
			s.pass(20*time.Second, "began"+unavailable)
		})
	}
}

func TestKeepersTimeEndsWhenTheStatusIsStale(t *testing.T) {
	s := start(t)
	s.set("False", model.SeverityError)
	s.network.Status.Conditions[0].Reason = model.ReasonNotOpen(tables.ServiceRecovering)
	s.network.Status.Waiting = &model.Waiting{For: model.WaitingForVotes}
	s.pass(3 * time.Minute)
	s.network.Status.Waiting = nil
	s.set("Unknown", model.SeverityError)
	s.network.Status.Conditions[0].Reason = model.ReasonStale
	s.pass(10*time.Second, "began"+unavailable)
}

func TestKeepersTimeDoesNotReturnAfterPeopleWereCalled(t *testing.T) {
	s := start(t)
	s.set("False", model.SeverityError)
	s.network.Status.Conditions[0].Reason = model.ReasonNotOpen(tables.ServiceRecovering)
	s.network.Status.Waiting = &model.Waiting{For: model.WaitingForVotes}
	s.pass(10 * time.Second)
	s.network.Status.Waiting.People = true
	s.pass(10 * time.Second)
	s.network.Status.Waiting = nil
	s.pass(3*time.Minute, "began"+unavailable)
}
