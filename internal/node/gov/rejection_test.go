package gov_test

import (
	"encoding/json"
	"testing"

	"synod/constitutions"
	"synod/internal/base/sha256hex"
	"synod/internal/consortium/tally"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// newVoters is an open service whose recovery needs threshold shares.
func newVoters(t *testing.T, constitution string, voters, threshold int) *people {
	t.Helper()
	p := &people{service: newService(t, constitution)}
	p.voters = p.addMembers(voters)
	p.write(func(tx *kv.Tx) {
		put(t, tx, tables.Service, string(tables.UnitKey()), args{"status": "Open"})
		put(t, tx, tables.GovPrefix+"service.config", string(tables.UnitKey()), args{"recovery_threshold": threshold})
	})
	return p
}

// voteOnSomething makes a proposal as the first voter, and returns its ID. ballots has one letter for
// each voter: yes, no, a ballot that throws, a commented yes, the portal's yes, or "-" for none.
func (p *people) voteOnSomething(ballots string) string {
	p.t.Helper()
	scripts := map[rune]string{'y': yes, 'n': no, 't': "export function vote() { throw 1; }", 'c': "// comment: \"fine\"\n" + yes}
	body := action(p.t, "trigger_snapshot", nil)
	scripts['p'] = tally.BallotForText(sha256hex.Sum([]byte(body)))
	id, _ := p.propose(p.voters[0], body).value(p.t, "proposalId").(string)
	for i, letter := range ballots {
		if letter == '-' {
			continue
		}
		got := p.vote(p.voters[i], id, scripts[letter])
		if got.Status != 200 {
			p.t.Fatalf("ballot %d of %s: %s", i, ballots, got.message())
		}
	}
	return id
}

func (p *people) wantState(id string, want tables.ProposalState) {
	p.t.Helper()
	row, _ := p.read(tables.ProposalsInfo, id)
	var info tables.ProposalInfo
	err := json.Unmarshal([]byte(row), &info)
	if err != nil || info.State != want {
		p.t.Errorf("the proposal is %s (%v), want %s", info.State, err, want)
	}
}

func (p *people) pass(body string) {
	p.t.Helper()
	got := outcome(p.t, p.accept(p.voters, body))
	if got != "Accepted" {
		p.t.Fatalf("got %s, want Accepted", got)
	}
}

func TestManagedRejectsWhatCanNoLongerPass(t *testing.T) {
	tier.Check(t)
	for ballots, want := range map[string]tables.ProposalState{
		"-": "Open", "n": "Rejected", "y-": "Open", "-n": "Rejected",
		"yn-": "Open", "yny": "Accepted", "ynn": "Rejected", "-nn": "Rejected", "ytn": "Rejected",
		"yyn-": "Open", "yynn": "Rejected", "yynn-": "Open", "yynny": "Accepted", "--nnn": "Rejected",
	} {
		t.Run(ballots, func(t *testing.T) {
			p := newVoters(t, constitutions.Managed(), len(ballots), 1)
			p.wantState(p.voteOnSomething(ballots), want)
		})
	}
}

func TestDefaultKeepsTheOutcomesOfCCF(t *testing.T) {
	p := newVoters(t, constitutions.Default(), 3, 1)
	id := p.voteOnSomething("ynn")
	p.pass(action(t, "remove_member", args{"member_id": p.voters[2].id}))
	p.wantState(id, "Open")
}

func TestOperatorCannotRejectAndInactiveFoundersStillCount(t *testing.T) {
	p := newVoters(t, constitutions.Managed(), 3, 1)
	p.write(func(tx *kv.Tx) { put(t, tx, tables.Members, p.voters[2].id, args{"status": "Accepted"}) })
	p.voters = append(p.voters, p.marked(args{"is_operator": true}))
	p.wantState(p.voteOnSomething("yn-n"), "Open")
}

func TestProposalsThatALeavingVoterAffectsEnd(t *testing.T) {
	ways := map[string]func(*member) args{
		"remove_member":   func(m *member) args { return args{"member_id": m.id} },
		"set_member":      func(m *member) args { return args{"cert": m.CertPEM, "member_data": args{"is_operator": true}} },
		"set_member_data": func(m *member) args { return args{"member_id": m.id, "member_data": args{"is_operator": true}} },
	}
	// The last voter leaves.
	cases := map[string]tables.ProposalState{"y-n": "Dropped", "--y": "Dropped", "-n-": "Dropped", "y--": "Open", "c--": "Open", "p--": "Open", "---": "Open"}
	for name, leave := range ways {
		t.Run(name, func(t *testing.T) {
			p := newVoters(t, constitutions.Managed("let row, dropProposals, dropProposalsOf; // an own file's names"), 3, 1)
			want := map[string]tables.ProposalState{}
			for ballots, state := range cases {
				want[p.voteOnSomething(ballots)] = state
			}
			p.pass(action(t, name, leave(p.voters[2])))
			for id, state := range want {
				p.wantState(id, state)
			}
		})
	}
}
