package provision

import (
	"log/slog"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/wire"
	"synod/internal/managed/model"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// No node runs here, so nothing fetches keys from the issuers.
func TestLedgerIsSetUpOnlyOnce(t *testing.T) {
	t.Parallel()
	engine, err := js.NewEngine(js.Config{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	const user = `a"];${b}`
	for name, own := range map[string]string{"shipped": "", "own": constitutions.Managed(constitutions.LedgerActions()) + "// no last newline"} {
		users := []model.EntraUser{{PrincipalID: user, TenantID: "T", Role: model.LedgerReader}}
		text, err := constitutionOf(model.Desired{Kind: model.KindLedger, Constitution: own, Ledger: model.Ledger{EntraUsers: users}})
		if err != nil {
			t.Fatal(err)
		}
		tx := kv.New().Begin()
		tx.Put(tables.Service, tables.UnitKey(), []byte(`{"status":"Opening"}`))
		for _, step := range []struct{ action, roles string }{
			{`{"name":"install_sample_application"}`, `["Reader"]`},
			{`{"name":"set_ledger_user","args":{"user_id":"a\"];${b}","roles":[]}}`, `[]`},
			{`{"name":"install_sample_application"}`, `[]`},
		} {
			_, err := engine.CallGov(t.Context(), js.GovCall{
				Module: name, Source: text, Function: "apply", Args: []any{`{"actions":[` + step.action + `]}`, "id"}, Access: js.GovReadWrite, Tx: tx, Effects: &js.Effects{},
			})
			if row, _ := tx.Get("public:ccf.gov.synod.ledger_users", []byte(user)); err != nil || !strings.Contains(string(row), step.roles) {
				t.Fatalf("%s, after %s: got %s, %v, want the roles %s", name, step.action, row, err, step.roles)
			}
		}
		if !tx.Has(tables.JWTIssuers, []byte("https://sts.windows.net/t/")) || !tx.Has("public:ccf.gov.synod.ledger_issuers", []byte("https://sts.windows.net/t/")) {
			t.Errorf("%s: the tenant's issuer of version 1.0 is missing", name)
		}
		tx.Release()
	}
}

func TestOwnConstitutionOfALedgerNeedsItsActions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const apply = "function apply(proposal, id)"
	const forSetup = "const actions = new Map(), wantsNothing = () => {};\n"
	cases := map[string]bool{forSetup + smallRules("set_user", apply): false, forSetup + smallRules(wire.SetTypeAction, apply): true}
	for range tier.Size(t, "pairs of shipped constitutions, whose lint takes long", 0, 1) {
		cases[constitutions.Managed()] = false
		cases[constitutions.Managed(constitutions.LedgerActions())] = true
	}
	for own, fits := range cases {
		w := &worker{net: model.Network{Desired: model.Desired{Kind: model.KindLedger, Constitution: own}}}
		text, err := constitutionOf(w.net.Desired)
		if err == nil {
			err = w.checkConstitution(t.Context(), text)
		}
		if (err == nil) != fits || !fits && !strings.Contains(err.Error(), "ledger.js") {
			t.Errorf("with the actions: %t; got %v", fits, err)
		}
	}
}
