package resources

import (
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/operator/api/v1alpha1"
)

func TestStatusDropsItsClaimAboutARebootWhileItWaits(t *testing.T) {
	var o v1alpha1.Network
	describe(&o, model.Status{Reboot: &model.Reboot{Outcome: model.OutcomeKeepers}}, time.Now())
	if r := o.Status.Reboot; r == nil || r.Outcome != model.OutcomeKeepers {
		t.Fatalf("got %+v, want Keepers", r)
	}
	describe(&o, model.Status{Waiting: &model.Waiting{People: true, Members: []model.MemberStatus{{Name: "ann"}}}}, time.Now())
	if s := o.Status; s.Reboot != nil || !s.Waiting.People || s.Waiting.Members[0].Name != "ann" {
		t.Errorf("got %+v and %+v, want only that it waits for ann", s.Reboot, s.Waiting)
	}
}

func TestLostKeeperIsWrittenAtOnceButItsTextsAreNot(t *testing.T) {
	with := func(ready bool, reason string) record {
		return record{Status: model.Status{Reboot: &model.Reboot{Message: reason, Members: []model.MemberStatus{{KeeperReady: ready, Reason: reason}}}}}
	}
	lost := with(false, "one")
	if got := pauseBefore(with(true, ""), lost); got != 0 {
		t.Errorf("got %s for a lost keeper, want no pause", got)
	}
	if got := pauseBefore(lost, with(false, "another")); got != textPause || lost.Reboot.Members[0].Reason != "one" {
		t.Errorf("got %s and %+v, want %s and the record unchanged", got, lost.Reboot, textPause)
	}
}
