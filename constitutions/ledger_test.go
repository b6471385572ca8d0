package constitutions_test

import (
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

func TestLedgerActionsWriteWhatTheApplicationReads(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	tx := c.store.Begin()
	defer tx.Release()
	source := constitutions.Managed(constitutions.LedgerActions()) +
		"\nexport function run(name, args) { for (const step of ['check', 'run']) actions.get(name)[step](JSON.parse(args)); }"
	unit, uuid := string(tables.UnitKey()), "0a0b0c0d-0000-4000-8000-00000000000a"
	for _, step := range []struct{ action, args, refusal, table, key, row string }{
		{"type", `{"type":"private"}`, "one of", "type", unit, ""},
		{"type", `{"type":"Private"}`, "", "type", unit, `"Private"`},
		{"type", `{"type":"Public"}`, "cannot change", "type", unit, `"Private"`},
		{"user", `{"roles":["Reader"]}`, "either cert or user_id", "users", "", ""},
		{"user", `{"roles":[],"user_id":"` + strings.Repeat("AB:", 19) + `AB"}`, "-sha256", "users", "", ""},
		{"user", `{"roles":[],"user_id":"a "}`, "one line", "users", "a ", ""},
		{"user", `{"roles":[],"user_id":"` + strings.Repeat("ab", 32) + `"}`, "", "users", strings.Repeat("AB:", 31) + "AB", `{"roles":[]}`},
		{"user", `{"roles":["Reader"],"tenant_id":"t","user_id":"` + strings.ToUpper(uuid) + `"}`, "", "users", uuid, `{"roles":["Reader"],"tenant_id":"t"}`},
		{"token_issuer", `{"issuer":"i","audiences":["a"]}`, "", "issuers", "i", `["a"]`},
		{"token_issuer", `{"issuer":"i","audiences":[]}`, "", "issuers", "i", ""},
	} {
		_, err := c.engine.CallGov(t.Context(), js.GovCall{
			Module: "constitution", Source: source, Function: "run", Args: []any{"set_ledger_" + step.action, step.args}, Access: js.GovReadWrite, Tx: tx,
		})
		row, _ := tx.Get(tables.GovPrefix+"synod.ledger_"+step.table, []byte(step.key))
		if (err != nil) != (step.refusal != "") || err != nil && !strings.Contains(err.Error(), step.refusal) || string(row) != step.row {
			t.Errorf("%s: row %s, error %v", step.args, row, err)
		}
	}
}
