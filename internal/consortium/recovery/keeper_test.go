package recovery_test

import (
	"testing"

	"synod"
	"synod/internal/consortium/delegation"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
)

func TestKeepersForkCountsLikeTheMembersOwn(t *testing.T) {
	root := synod.TxID{View: 3, SeqNo: 15}
	for name, change := range map[string]func(*recoveries.Scene){
		"another join policy": func(s *recoveries.Scene) { s.Tables.JoinPolicy = "x" },
		"an own vote": func(s *recoveries.Scene) {
			s.Seen.Votes = []recovery.Vote{{Proposal: "p", Actions: []string{"remove_user"}}}
			s.Tables.Users = "x"
		},
		"a ban in the fork": func(s *recoveries.Scene) { s.Shows("X", recoveries.Ban()) },
	} {
		own, keepers := recoveries.NewScene(true), recoveries.NewScene(true)
		own.Known.Floors = []recovery.Floor{recovery.NewFloor("X", root, "")}
		keepers.Keeper = &delegation.Keeper{Member: recoveries.MemberID, State: delegation.Blocked, Signed: delegation.Succession{ServiceKey: "X", Root: root}}
		change(own)
		change(keepers)
		got, want := outcome(keepers.Review(), recovery.Consent{}), outcome(own.Review(), recovery.Consent{})
		if got != want {
			t.Errorf("%s: needs %s, want %s", name, got, want)
		}
	}
}

// The keeper reports while its member votes. Then the host cuts it off, and has it sign another recovery.
func TestKeeperThatFallsSilentAfterTheVoteStopsTheSignature(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Keeper = &delegation.Keeper{Member: recoveries.MemberID, State: delegation.Recovering}
	s.Known.Accepted = testkit.Must(s.Review().Accept(recovery.Consent{})).Accepted
	s.Keeper.State = delegation.Silent
	got := outcome(s.Review(), recovery.Consent{})
	if got != "id" {
		t.Errorf("the signature needs %s, want id", got)
	}
}

func TestKeeperThatHasSignedThisRecoveryMayStop(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Keeper = &delegation.Keeper{Member: recoveries.MemberID, State: delegation.Silent, Signed: delegation.Succession{ServiceKey: s.ServiceKey}}
	got := outcome(s.Review(), recovery.Consent{})
	if got != "-" {
		t.Errorf("needs %s", got)
	}
}

// A member helps with a copy, which needs no word of its keeper, and later makes that copy the successor.
func TestHelpWithACopyAnswersNoSilentKeeperAtTheSignature(t *testing.T) {
	s := recoveries.NewScene(true)
	s.MarkAsCopy()
	s.Keeper = &delegation.Keeper{Member: recoveries.MemberID, State: delegation.Silent}
	v := s.Review()
	s.Known.Accepted = testkit.Must(v.Accept(recovery.Consent{Copy: true})).Accepted
	got := outcome(s.Review(), recovery.Consent{ReplaceOriginal: true})
	if got != "id" {
		t.Errorf("the signature needs %s, want id", got)
	}
}
