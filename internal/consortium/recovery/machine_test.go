package recovery_test

import (
	"math/rand/v2"
	"testing"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/recoveries"
	"synod/internal/store/tables"
)

// The ledger has all that the member saw of the lost service, so its join policy is the newer one.
func TestForkHidesNoBanInTheLedger(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Known.Floors = []recovery.Floor{recovery.NewFloor("X", synod.TxID{View: 3, SeqNo: 15}, "")}
	s.Previous.NotAdmitted = "chip"
	got := kindsOf(s.Review())
	if got != "banned" {
		t.Errorf("got %q, want banned", got)
	}
}

// The host changes an honest offer at random. The member has allowed one measurement, and has seen the other banned.
func TestOnlyAKnownRecoveryIsApprovedUnasked(t *testing.T) {
	type change struct {
		isHarmful bool
		apply     func(*recoveries.Scene)
	}
	changes := []change{
		{true, func(s *recoveries.Scene) { s.RunOtherCode() }},
		{true, func(s *recoveries.Scene) { s.Tables.Constitution = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.Members = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.JoinPolicy = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.Rules = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.Application = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.Users = "x" }},
		{true, func(s *recoveries.Scene) { s.Tables.Access = "" }},
		{true, func(s *recoveries.Scene) {
			s.LedgerPolicy.SNP.Measurements = append(s.LedgerPolicy.SNP.Measurements, recoveries.Ban().SNP.Measurements...)
		}},
		{false, func(s *recoveries.Scene) { s.Previous.Last.SeqNo++ }},
		{false, func(s *recoveries.Scene) { s.Previous.Links = []tables.Bytes{[]byte("link")} }},
		{false, func(s *recoveries.Scene) { s.Previous.Snapshot, s.Previous.SnapshotRecorded = "x", true }},
		{false, func(s *recoveries.Scene) { s.Previous.Statements = []string{"of a copy"} }},
		{false, func(s *recoveries.Scene) { s.Again() }},
	}
	approved := 0
	for seed := range uint64(200) {
		dice := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seed must repeat
		s := recoveries.NewScene(true)
		if dice.IntN(2) == 0 {
			s.BanOtherCode()
		}
		isHarmful := false
		for _, c := range changes {
			if dice.IntN(8) == 0 {
				c.apply(s)
				isHarmful = isHarmful || c.isHarmful
			}
		}
		got := outcome(s.Review(), recovery.Consent{Loss: 1000})
		if (got == "-") == isHarmful {
			t.Errorf("seed %d: the recovery needs %q, and is harmful: %t", seed, got, isHarmful)
		}
		if got == "-" {
			approved++
		}
	}
	if approved == 0 {
		t.Error("no recovery was approved")
	}
}

// The removed node has the secret of the first voter's anchor, so its host can make a link to a secret of its own.
func TestRemovedNodeCannotChooseTheSecret(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Seen.Anchor.Link = sha256hex.Sum([]byte("seen"))
	s.Seen.Votes = []recovery.Vote{*recovery.VoteFor("p", []byte(`{"actions":[{"name":"remove_node"}]}`), nil)}
	s.Tables.Shares, s.Previous.Links = "forged", []tables.Bytes{[]byte("forged"), []byte("seen")}
	if outcome(s.Review(), recovery.Consent{}) == "-" {
		t.Error("the review approves, although nothing shows that the removal's rekey is the service's")
	}
}
