package recovery_test

import (
	"strings"
	"testing"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/crypto/attest"
	"synod/internal/lab/recoveries"
	"synod/internal/lab/testkit"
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

func TestLiftedBanAcceptsNoOtherBan(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Seen.FormerPolicies, s.Seen.JoinPolicy = []*attest.Policy{s.Seen.JoinPolicy}, recoveries.Ban()
	lift := recovery.VoteFor("p", []byte(strings.Replace(recoveries.BanProposal, "remove", "add", 1)), nil)
	lift.Service = s.ServiceKey
	s.Known.Seen[s.ServiceKey] = &recovery.Seen{Votes: []recovery.Vote{*lift}}
	s.Known.Accepted = testkit.Must(s.Review().Accept(recovery.Consent{})).Accepted
	s.Known.Seen[s.ServiceKey].Votes = nil
	got := kindsOf(s.Review())
	if got != "" {
		t.Errorf("got %q for the ban that the member has lifted", got)
	}
	s.Seen.JoinPolicy.SNP.Chips = []string{strings.Repeat("02", 64)}
	got = kindsOf(s.Review())
	if got != "banned" {
		t.Errorf("got %q, although the member has since seen the chip banned, and has only allowed the code", got)
	}
}

// The removed node has the secret of the first voter's anchor, so its host can make a link to a secret of its own.
func TestRemovedNodeCannotChooseTheSecret(t *testing.T) {
	s := recoveries.NewScene(true)
	s.Seen.Anchor.Root, s.Seen.Anchor.Link = "r", sha256hex.Sum([]byte("seen"))
	s.Seen.Votes = []recovery.Vote{*recovery.VoteFor("p", []byte(`{"actions":[{"name":"remove_node"}]}`), nil)}
	s.Tables.Shares, s.Previous.Links = "forged", []tables.Bytes{[]byte("forged"), []byte("seen")}
	s.Known.Explain = func(majority.Question) *majority.Answer {
		return &majority.Answer{Decisions: []majority.Decision{{Proposal: "p", Yes: 2, Voters: 3}}}
	}
	if outcome(s.Review(), recovery.Consent{}) == "-" {
		t.Error("copied ballots settle the vote, and nothing shows that the removal's rekey is the service's")
	}
}
