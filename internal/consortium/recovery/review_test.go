package recovery_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/consortium/recovery"
	"synod/internal/lab/recoveries"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// outcome names a refusal, or the flags that a consent lacks.
func outcome(v *recovery.Verdict, c recovery.Consent) string {
	_, err := v.Accept(c)
	doubts, ok := errors.AsType[*recovery.DoubtError](err)
	switch {
	case err == nil:
		return "-"
	case !ok:
		return "refused"
	case doubts.Needs.ReplaceOriginal:
		return "replace"
	case doubts.Needs.Loss == 0:
		return "id"
	case doubts.Needs.Verdict == "":
		return fmt.Sprint(doubts.Needs.Loss)
	}
	return fmt.Sprint(doubts.Needs.Loss, "+id")
}

func kindsOf(v *recovery.Verdict) string {
	_, err := v.Accept(recovery.Consent{})
	refusal, refused := errors.AsType[*recovery.Finding](err)
	if refused {
		return string(refusal.Kind)
	}
	var kinds []string
	for _, d := range v.Doubts {
		kinds = append(kinds, string(d.Kind))
	}
	for _, n := range v.Notices {
		kinds = append(kinds, "+"+string(n.Kind))
	}
	return strings.Join(slices.Compact(kinds), " ")
}

func TestTableOfRecoveries(t *testing.T) {
	for _, row := range recoveries.Table() {
		s := row.Scene()
		v := s.Review()
		s.Known.Named = true // as in each single step
		got := []string{kindsOf(v), outcome(v, recovery.Consent{}), outcome(s.Review(), recovery.Consent{})}
		if !slices.Equal(got, []string{row.Kinds, row.Approve, row.Step}) {
			t.Errorf("%s: got %q, want %q, %q, %q\n%v %v", row, got, row.Kinds, row.Approve, row.Step, v.Refusal, v.Doubts)
		}
		keeperActs := outcome(v, recovery.Consent{}) == "-"
		personCan := outcome(v, recovery.Consent{Loss: v.Lost, Verdict: v.ID, ReplaceOriginal: true}) == "-"
		if keeperActs != (row.Stops() == "") || personCan != (row.Approve != "refused") {
			t.Errorf("%s: a keeper acts: %t, a person can consent: %t", row, keeperActs, personCan)
		}
	}
}

func TestEachGroupOfTablesIsCompared(t *testing.T) {
	for name, change := range map[string]func(*founding.Digests){
		"constitution":  func(d *founding.Digests) { d.Constitution = "x" },
		"members":       func(d *founding.Digests) { d.Members = "x" },
		"join policy":   func(d *founding.Digests) { d.JoinPolicy = "x" },
		"other rules":   func(d *founding.Digests) { d.Rules = "x" },
		"application":   func(d *founding.Digests) { d.Application = "x" },
		"users":         func(d *founding.Digests) { d.Users = "x" },
		"access tables": func(d *founding.Digests) { d.Access = "" },
	} {
		inWords := strings.NewReplacer("other rules", "settings", "access tables", "access rights").Replace(name)
		for _, hardware := range []bool{false, true} {
			first, second := recoveries.NewScene(hardware), recoveries.NewScene(hardware)
			change(&first.Tables)
			change(&second.Again().Tables)
			for _, v := range []*recovery.Verdict{first.Review(), second.Review()} {
				all := slices.Concat(v.Doubts, v.Notices)
				if !slices.Equal(v.ChangedNames(), []string{name}) || len(all) != 1 || (len(v.Doubts) == 1) != hardware || !strings.Contains(all[0].Text, "the "+inWords) {
					t.Errorf("%s, hardware %t: got the changes %q, the doubts %v and the notices %v", name, hardware, v.Changed, v.Doubts, v.Notices)
				}
			}
		}
	}
}

func TestConsentFitsNoOtherVerdict(t *testing.T) {
	changed := func() *recoveries.Scene {
		s := recoveries.NewScene(true)
		s.Tables.Users = "x"
		return s
	}
	consent := recovery.Consent{Verdict: changed().Review().ID}
	if outcome(changed().Review(), consent) != "-" {
		t.Fatal("the consent does not fit its own verdict")
	}
	for name, change := range map[string]func(*recoveries.Scene){
		"another key":       func(s *recoveries.Scene) { s.Again().Tables.Users = "x" },
		"another share key": func(s *recoveries.Scene) { s.ShareKey = []byte("x") },
		"a later ban":       func(s *recoveries.Scene) { s.JoinPolicy = recoveries.Ban() },
		"a later commit":    func(s *recoveries.Scene) { s.Seen.Committed = synod.TxID{View: 2, SeqNo: 11} },
		"a copy":            (*recoveries.Scene).MarkAsCopy,
	} {
		s := changed()
		change(s)
		if outcome(s.Review(), consent) == "-" {
			t.Errorf("the consent also accepts %s", name)
		}
	}
}

func TestConsentNamesTheLoss(t *testing.T) {
	lacking := func(seqno synod.SeqNo) *recovery.Verdict {
		s := recoveries.NewScene(true)
		s.Previous.Snapshot = "x"
		s.Seen.Committed = synod.TxID{View: 2, SeqNo: seqno}
		return s.Review()
	}
	read := recovery.Consent{Loss: 1000, Verdict: lacking(12).ID}
	if outcome(lacking(12), read) != "-" || outcome(lacking(500), read) == "-" {
		t.Error("the consent to a loss of 2 must fit that loss, and no larger one")
	}
	if outcome(lacking(12), recovery.Consent{Loss: 490, Verdict: lacking(500).ID}) != "-" {
		t.Error("the consent does not fit a second member of the command, who has seen less")
	}
}

// A vote or a share answers the doubts that the member has read, and none that it learns of afterwards.
func TestLaterStepAsksOnlyAboutNewDoubts(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Tables.Users = "x"
	v := s.Review()
	approval, err := v.Accept(recovery.Consent{Verdict: v.ID})
	if err != nil {
		t.Fatal(err)
	}
	s.Known.Accepted = approval.Accepted
	if got := kindsOf(s.Review()); got != "" {
		t.Errorf("got %q, want no doubt a second time", got)
	}
	s.Seen.Votes = []recovery.Vote{*recovery.VoteFor("p", []byte(recoveries.Proposal), nil)}
	if got := kindsOf(s.Review()); got != "unseen_result" {
		t.Errorf("got %q, want the doubts about the new vote", got)
	}
}

func TestNextStep(t *testing.T) {
	shares := map[synod.MemberID]bool{"sent": true, "due": false}
	for _, c := range []struct {
		recovery.Progress
		member synod.MemberID
		want   recovery.Step
	}{
		{recovery.Progress{tables.ServiceRecovering, "PartOfPublicNetwork", false, shares}, "other", recovery.StepVote},
		{recovery.Progress{tables.ServiceRecovering, "PartOfPublicNetwork", true, shares}, "due", recovery.StepWait},
		{recovery.Progress{tables.ServiceWaitingForRecoveryShares, "PartOfPublicNetwork", false, shares}, "due", recovery.StepShare},
		{recovery.Progress{tables.ServiceWaitingForRecoveryShares, "PartOfPublicNetwork", false, shares}, "sent", recovery.StepWait},
		{recovery.Progress{tables.ServiceWaitingForRecoveryShares, "PartOfPublicNetwork", false, shares}, "other", recovery.StepWait},
		{recovery.Progress{tables.ServiceWaitingForRecoveryShares, "ReadingPrivateLedger", false, shares}, "due", recovery.StepWait},
		{recovery.Progress{tables.ServiceOpen, "ReadingPrivateLedger", false, nil}, "due", recovery.StepWait},
		{recovery.Progress{tables.ServiceOpen, "PartOfNetwork", false, nil}, "other", recovery.StepSign},
	} {
		got := c.Next(c.member)
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAnotherChangeExplainsNoVote(t *testing.T) {
	for _, action := range []string{
		"remove_user", "remove_jwt_issuer", "set_jwt_public_signing_keys", "remove_ca_cert_bundle",
		"set_recovery_threshold", "set_sealed_resume", "set_bound_shares", "remove_seat",
	} {
		s := recoveries.NewScene(true)
		s.Seen.Votes = []recovery.Vote{*recovery.VoteFor("p", []byte(`{"actions":[{"name":"`+action+`"}]}`), nil)}
		s.Tables.Application = "x"
		v := s.Review()
		if v.Find(recovery.OwnVote) == nil {
			t.Errorf("%s may have passed, although only the application has changed; a single step needs %q", action, outcome(v, recovery.Consent{}))
		}
	}
}

// A browser that has forgotten a pin has only the anchor of the later key.
func TestForkCountsTheAnchorOfTheDroppedKey(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Seen.ReplacedBy = "X"
	s.Known.Seen["X"] = &recovery.Seen{Anchor: &founding.Anchor{ServiceKey: "X", Statement: "x", Since: 11, Committed: synod.TxID{View: 2, SeqNo: 5010}, Hardware: true}}
	v := s.Review()
	if v.Lost != 5000 {
		t.Errorf("got a loss of %d (%v), want 5000", v.Lost, v.Doubts)
	}
	_, err := v.Accept(recovery.Consent{Loss: 1})
	if err == nil {
		t.Error("the consent to lose 1 transaction has accepted the loss of 5000")
	}
}

func TestMemberWhoHasSeenATransactionHasSeenTheService(t *testing.T) {
	for seen, want := range map[synod.TxID]string{{}: "you have not seen the lost service", {View: 2, SeqNo: 58}: "has seen the lost service only up to 2.58"} {
		s := recoveries.NewScene(true)
		s.Seen.Anchor = nil
		s.Seen.Committed = seen
		got := s.Review().Find(recovery.NoState)
		if got == nil || !strings.Contains(got.Text, want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
