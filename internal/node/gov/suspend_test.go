package gov_test

import (
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/base/holders"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func (p *people) setStatus(status string) {
	p.write(func(tx *kv.Tx) {
		put(p.t, tx, tables.Service, string(tables.UnitKey()), args{"status": status, "cert": p.voters[0].CertPEM})
	})
}

// suspend returns the ID of the proposal. The user's ID repeats one of the digits a to e.
func (p *people) suspend(m *member, digit string) string {
	body := `{"suspend":true,"actions":[{"name":"remove_user","args":{"user_id":"` + strings.Repeat(digit, 64) + `"}}]}`
	id, _ := p.propose(m, body).value(p.t, "proposalId").(string)
	return id
}

func (p *people) wantSuspended(when, digits string) {
	p.t.Helper()
	tx := p.store.Begin()
	defer tx.Release()
	got := ""
	for digit := range strings.SplitSeq("abcde", "") {
		if len(holders.InForce(tx, holders.UserKey(strings.Repeat(digit, 64)))) > 0 {
			got += digit
		}
	}
	if got != digits {
		p.t.Errorf("%s: %q are suspended, want %q", when, got, digits)
	}
}

func TestWhoCanSuspendAUser(t *testing.T) {
	tier.Check(t)
	p := newVoters(t, constitutions.Managed(), 3, 1)
	operator := p.marked(args{"is_operator": true})

	p.setStatus("Open")
	p.suspend(p.voters[0], "a")
	p.wantSuspended("without a recovery", "")
	p.setStatus("Recovering")
	p.suspend(operator, "b")
	p.wantSuspended("by the operator", "")
	p.suspend(p.voters[0], "c")
	first := p.suspend(p.voters[0], "d")
	p.wantSuspended("by two proposals of one member", "d")
	second := p.suspend(p.voters[1], "d")
	p.withdraw(p.voters[0], first)
	p.wantSuspended("after one of two members has withdrawn", "d")

	p.pass(action(t, "add_snp_host_data", args{"host_data": strings.Repeat("0", 64), "security_policy": ""}))
	p.wantSuspended("after an action that drops proposals", "d")
	third := p.suspend(p.voters[2], "e")
	p.pass(action(t, "remove_member", args{"member_id": p.voters[2].id}))
	p.wantState(third, tables.ProposalDropped)
	p.voters = p.voters[:2]
	p.pass(action(t, "remove_user", args{"user_id": strings.Repeat("d", 64)}))
	p.wantState(second, tables.ProposalDropped)
	p.wantSuspended("at the end", "")
}

// The member who votes against may itself have returned with the restore.
func TestOneVetoEndsNoSuspension(t *testing.T) {
	tier.Check(t)
	p := newVoters(t, constitutions.Veto(), 3, 1)
	p.setStatus("Recovering")
	id := p.suspend(p.voters[0], "a")
	p.vote(p.voters[1], id, no)
	p.wantSuspended("after one of three votes against", "a")
	p.vote(p.voters[2], id, no)
	p.wantSuspended("after two", "")
}

// Only a new ballot makes a node count again.
func TestMajorityCanEndASuspensionAfterAMemberHasLeft(t *testing.T) {
	tier.Check(t)
	p := newVoters(t, constitutions.Default(), 4, 1)
	p.setStatus("Recovering")
	id := p.suspend(p.voters[0], "a")
	voteAgainst := func() {
		p.vote(p.voters[1], id, no)
		p.vote(p.voters[2], id, no)
	}
	voteAgainst()
	p.wantSuspended("with two of four against", "a")
	p.pass(action(t, "remove_member", args{"member_id": p.voters[3].id}))
	voteAgainst()
	p.wantSuspended("with two of three against", "")
}

// A constitution ignores "USER_ID", and so do the tools that show a proposal to its voters.
func TestSuspensionsReadArgumentsAsAConstitutionDoes(t *testing.T) {
	tier.Check(t)
	p := newVoters(t, constitutions.Default(), 3, 1)
	p.setStatus("Recovering")
	removal := func(shown, hidden string) string {
		return `"actions":[{"name":"remove_user","args":{"user_id":"` + strings.Repeat(shown, 64) + `","USER_ID":"` + strings.Repeat(hidden, 64) + `"}}]}`
	}
	p.suspend(p.voters[0], "a")
	p.pass("{" + removal("b", "a"))
	p.wantSuspended("after the removal of another user", "a")
	p.propose(p.voters[1], `{"suspend":true,`+removal("a", "c"))
	p.wantSuspended("after a second suspension", "a")
}
