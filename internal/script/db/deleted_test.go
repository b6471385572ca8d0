package db_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"testing"

	"synod/app"
	"synod/internal/script/bundle"
)

// wantNowhere searches all maps of the table t, also for the text in hexadecimal.
func (s service) wantNowhere(t *testing.T, text string) {
	t.Helper()
	s.Read(func(tx app.Tx) {
		for _, name := range []string{"t", "t#by.mail", "t#sums.pay", "t#sums.old", "t#check", "t#state"} {
			tx.ForEach(name, func(key, value []byte) bool {
				entry := fmt.Appendf(nil, "%s %s", key, value)
				if bytes.Contains(entry, []byte(text)) || bytes.Contains(entry, hex.AppendEncode(nil, []byte(text))) {
					t.Errorf("%s still has %q: %q", name, text, entry)
				}
				return true
			})
		}
	})
}

// All fields of the row 007 begin with that number. With one row for a step, the job stops at each of its places.
func TestDeletedRowLeavesNothingInAnyPhase(t *testing.T) {
	const (
		before = `const t = table("t", { key: ["id"], sums: { old: { by: ["team"], of: "pay" } } })`
		after  = `const t = table("t", { key: ["id"], indexes: { mail: { key: ["mail"], unique: true } }, sums: { pay: { by: ["name"], of: "pay" } } })`
		person = `{ id: "007-id", name: "007-name", mail: "007-mail", team: "007-team", pay: %s }`
		others = `{ id: "0", name: "a", mail: "a", team: "a", pay: 1 }, { id: "x", name: "b", mail: %q, team: "a", pay: 1 }`
	)
	first, second := console(t, before), patched(t, console(t, after), "STEP_ROWS = 100", "STEP_ROWS = 1")
	for name, c := range map[string]struct {
		pay, otherMail string
		steps          int
	}{
		"the job passes":              {"4200", "b", 9},
		"it waits for two other rows": {"4200", "a", 5},
		"it waits for this row":       {"4200, name: ['007-name']", "b", 4},
	} {
		for steps := 1; steps <= c.steps; steps++ {
			t.Run(fmt.Sprintf("%s, after %d steps", name, steps), func(t *testing.T) {
				s := start(t, first)
				s.eval(fmt.Sprintf(`[`+person+`, `+others+`].map(t.insert)`, c.pay, c.otherMail)).Expect(200)
				s.deploy(t, second)
				for range steps {
					s.step("table.t")
				}
				s.eval(`t.delete("007-id")`).ExpectBody("true")
				s.wantNowhere(t, "007-")
				s.eval(`t.delete("0")`).ExpectBody("true")
				s.finishJob()
				s.eval(`t.sums.pay.list().items`).ExpectBody(`[{"key":["b"],"sum":1,"count":1}]`)
			})
		}
	}
}

// The check has stored values under indexes and sums that the running code does not know.
func TestDeletedRowLeavesNothingOfAnEarlierCheck(t *testing.T) {
	first := console(t, `const t = table("t", { key: ["id"] })`)
	second := console(t, `const t = table("t", { key: ["id"], indexes: { mail: { key: ["mail"], unique: true } }, sums: { pay: { by: ["name"], of: "pay" } } })`)
	rolledBack := func(to *bundle.Bundle) service {
		s := start(t, first)
		s.eval(`["007-", "a", "b"].map((id) => t.insert({ id, name: id, mail: id === "b" ? "a" : id, pay: 1 }))`).Expect(200)
		s.deploy(t, second)
		s.step("table.t").ExpectBody(hasMore)
		s.step("table.t").ExpectError(500, "JobFailed")
		s.deploy(t, to)
		return s
	}
	s := rolledBack(first)
	s.eval(`t.delete("007-")`).ExpectBody("true")
	s.wantNowhere(t, "007-")

	// With more findings than a request should remove, the row stays until the job has removed them.
	s = rolledBack(patched(t, first, "CLEARED_AT_ONCE = 1e3", "CLEARED_AT_ONCE = 2"))
	s.eval(`t.delete("007-")`).ExpectError(503, "NotReady")
	s.eval(`[t.delete("none"), t.size]`).ExpectBody("[false,3]")
	s.finishJob()
	s.eval(`t.delete("007-")`).ExpectBody("true")
	s.wantNowhere(t, "007-")
}
