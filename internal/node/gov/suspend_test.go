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

func TestWhoCanSuspendAUser(t *testing.T) {
	tier.Check(t)
	p := newVoters(t, constitutions.Managed(), 3, 1)
	operator := p.marked(args{"is_operator": true})
	setStatus := func(status string) {
		p.write(func(tx *kv.Tx) {
			put(t, tx, tables.Service, string(tables.UnitKey()), args{"status": status, "cert": operator.CertPEM})
		})
	}
	suspend := func(m *member, digit string) string {
		body := `{"suspend":true,"actions":[{"name":"remove_user","args":{"user_id":"` + strings.Repeat(digit, 64) + `"}}]}`
		id, _ := p.propose(m, body).value(t, "proposalId").(string)
		return id
	}
	want := func(when, digits string) {
		t.Helper()
		tx := p.store.Begin()
		defer tx.Release()
		got := ""
		for digit := range strings.SplitSeq("abcde", "") {
			if len(holders.InForce(tx, holders.UserKey(strings.Repeat(digit, 64)))) > 0 {
				got += digit
			}
		}
		if got != digits {
			t.Errorf("%s: %q are suspended, want %q", when, got, digits)
		}
	}

	setStatus("Open")
	suspend(p.voters[0], "a")
	want("without a recovery", "")
	setStatus("Recovering")
	suspend(operator, "b")
	want("by the operator", "")
	suspend(p.voters[0], "c")
	first := suspend(p.voters[0], "d")
	want("by two proposals of one member", "d")
	second := suspend(p.voters[1], "d")
	p.withdraw(p.voters[0], first)
	want("after one of two members has withdrawn", "d")

	p.pass(action(t, "add_snp_host_data", args{"host_data": strings.Repeat("0", 64), "security_policy": ""}))
	want("after an action that drops proposals", "d")
	third := suspend(p.voters[2], "e")
	p.pass(action(t, "remove_member", args{"member_id": p.voters[2].id}))
	p.wantState(third, tables.ProposalDropped)
	p.voters = p.voters[:2]
	p.pass(action(t, "remove_user", args{"user_id": strings.Repeat("d", 64)}))
	p.wantState(second, tables.ProposalDropped)
	want("at the end", "")
}
