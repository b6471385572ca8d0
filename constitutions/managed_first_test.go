package constitutions_test

import (
	"fmt"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/crypto/identity"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// TestFirstMembersCountBeforeTheyAreActive has four first members, of whom one after the other activates.
func TestFirstMembersCountBeforeTheyAreActive(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	set := func(status tables.MemberStatus, ids ...string) {
		c.write(func(tx *kv.Tx) {
			for _, id := range ids {
				c.put(tx, tables.Members, []byte(id), tables.MemberInfo{Status: status})
			}
		})
	}
	action := func(name string, args map[string]any) map[string]any {
		return map[string]any{"name": name, "args": args}
	}
	other := action("set_service_configuration", map[string]any{"recent_cose_proposals_window_size": 5})
	all := []map[string]any{
		other, action("set_js_app", nil), action("set_user", nil), action("set_ledger_user", nil), action("transition_service_to_open", nil),
		action("set_member", nil), action("remove_member", nil), action("set_member_data", nil), action("set_constitution", nil),
		action("set_recovery_threshold", nil), action("set_service_configuration", map[string]any{"recovery_threshold": 1}),
	}
	want := func(state string, inFavour int, actions ...map[string]any) {
		t.Helper()
		var votes []vote
		for i := range inFavour {
			votes = append(votes, vote{fmt.Sprint("voter", i), true})
		}
		if got := c.resolve("voter0", votes, actions...); got != state {
			t.Errorf("%v with %d votes: got %s, want %s", actions, inFavour, got, state)
		}
	}
	set(tables.MemberAccepted, "voter1", "voter2", "unmarked")
	for _, a := range all {
		want("Open", 1, a)
	}
	set(tables.MemberActive, "voter1")
	want("Open", 2, all...)
	set(tables.MemberActive, "voter2")
	want("Accepted", 3, all...)

	// Members that were added later have no say before they are active.
	for _, name := range []string{"fifth", "sixth"} {
		m, err := identity.NewMember(name, identity.Secp384r1, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		c.write(func(tx *kv.Tx) {
			c.call(tx, js.GovReadWrite, nil, "apply", proposalOf(t, action("set_member", map[string]any{"cert": m.CertPEM})), "id")
		})
	}
	want("Accepted", 3, all...)
	want("Open", 2, all...)
}

func TestOwnActionFilesMayReplaceOrDeleteSetMember(t *testing.T) {
	c := newConsortium(t, tables.ServiceOpen)
	m, err := identity.NewMember("fifth", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	proposal := proposalOf(t, map[string]any{"name": "set_member", "args": map[string]any{"cert": m.CertPEM}})
	c.write(func(tx *kv.Tx) {
		_, err := c.engine.CallGov(t.Context(), js.GovCall{
			Module: "constitution", Function: "apply", Args: []any{proposal, "id"}, Access: js.GovReadWrite, Tx: tx,
			Source: constitutions.Managed(`actions.set("set_member", new Action(() => {}, () => ccf.kv["public:ccf.gov.own"].set(ccf.strToBuf("ran"), new ArrayBuffer(1))));`),
		})
		if _, ran := tx.Get("public:ccf.gov.own", []byte("ran")); err != nil || !ran {
			t.Errorf("an action in CCF's form: got %v and ran: %t, want that it runs", err, ran)
		}
	})
	if got := c.ask(constitutions.Managed(`actions.delete("set_member");`), `actions.has("set_member")`); got != "false" {
		t.Errorf("without the action: got %s, want false", got)
	}
}
