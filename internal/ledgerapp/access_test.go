package ledgerapp

import (
	"net/url"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/base/holders"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/userkeys"
)

func TestEachRouteNeedsItsRole(t *testing.T) {
	f := start(t, wire.Private)
	for _, e := range New().Endpoints() {
		if e.Hidden {
			continue
		}
		target := strings.NewReplacer("{transactionId}", "2.1", "{userId}", "someone").Replace(e.Path) + v
		f.Anybody().Do(e.Method, target, nil).Expect(401)
		f.As("guest").Do(e.Method, target, nil).Expect(401)
		f.As("member").Do(e.Method, target, nil).Expect(401)
		manages := strings.Contains(e.Path, "sers") || e.Path == "/roles" || e.Path == "/timeResets"
		reads := e.Method == "GET" || e.Path == "/manifests" // a reader's export needs a manifest
		for name, refused := range map[string]bool{"reader": manages || !reads, "writer": manages, "admin": false} {
			if status := f.As(name).Do(e.Method, target, nil).Status(); (status == 403) != refused || status == 401 || status >= 500 {
				t.Errorf("%s %s as %s: %d", e.Method, e.Path, name, status)
			}
		}
	}
}

func TestTheLaterOfMembersAndAdministratorsDecides(t *testing.T) {
	f := start(t, wire.Private)
	writer, entry := f.As("writer"), body{"contents": "x"}
	f.admin.Patch("/ledgerUsers/"+url.QueryEscape(strings.ToLower(f.id("writer")))+v, body{"assignedRoles": []string{"READER"}}).Expect(200)
	writer.Post("/transactions"+v, entry).Expect(403)
	writer.Get("/users/" + f.id("writer") + v).ExpectBody(`{"assignedRole":"Reader","userId":"` + f.id("writer") + `"}`)
	for _, name := range []string{"writer", "writer", "reader"} {
		f.admin.Delete("/users/" + f.ID(name) + v).Expect(204)
	}
	writer.Get("/collections" + v).Expect(401)
	f.admin.Get("/ledgerUsers" + v).ExpectBody(`{"ledgerUsers":[{"assignedRoles":["Administrator"],"userId":"` + f.id("admin") + `"}]}`)
	f.admin.Delete("/users/"+f.id("admin")+v).ExpectError(409, wire.CodeConflict)
	f.admin.Patch("/users/"+f.id("admin")+v, body{"assignedRole": "Reader"}).ExpectError(409, wire.CodeConflict)
	f.admin.Patch("/users/"+f.id("guest")[:59]+v, body{"assignedRole": "Reader"}).ExpectError(400, synod.CodeInvalidInput) // SHA-1

	f.govern(granted.Name(), f.id("writer"), `{"roles":["Administrator"]}`)
	writer.Delete("/users/" + f.id("admin") + v).Expect(204)
	f.Interrupt(1, func(tx app.Tx) { tx.Put(granted.Name(), []byte(f.id("writer")), []byte(`{"roles":[]}`)) })
	writer.Post("/transactions"+v, entry).Expect(401)
}

func TestCustomRoles(t *testing.T) {
	f := start(t, wire.Private)
	guest, user, old := f.As("guest"), "/ledgerUsers/"+f.id("guest")+v, "/roles?api-version=2024-08-22-preview"
	const sensor = `{"roles":[{"role_name":"sensor","role_actions":["/content/write"],"user_id":"x"}]}`
	f.admin.Patch(old, sensor).Expect(404)
	f.admin.Put(old, sensor).Expect(200)
	f.admin.Put(old, `{"roles":[{"roleName":"other"},{"roleName":"reader","roleActions":["/content/write"]}]}`).Expect(400)
	f.admin.Get(old + "&roleName=other").Expect(404)
	f.admin.Patch(user, `{"assignedRoles":["Sensor"]}`).Expect(400)
	f.admin.Patch(user, `{"assignedRoles":["sensor"]}`).Expect(200)
	id := guest.Post("/transactions"+v, body{"contents": "x"}).Expect(200).Committed().TxID().String()
	guest.Get("/transactions/" + id + "/status" + v).ExpectBody(`{"state":"Committed","transactionId":"` + id + `"}`)
	guest.Get("/transactions/" + id + "/receipt" + v).Expect(403)
	f.admin.Patch("/roles"+v, `{"roles":[{"roleName":"sensor","roleActions":["/content/read"]}]}`).
		ExpectBody(`{"roles":[{"roleName":"sensor","roleActions":["/content/read","/content/write"]}]}`)
	guest.Get("/transactions/" + id + "/receipt" + v).Expect(200)
	f.admin.Delete(old + "&roleName=sensor").Expect(200)
	f.admin.Put(old, sensor).Expect(200)
	guest.Post("/transactions"+v, body{"contents": "x"}).Expect(401)
	f.admin.Delete("/roles" + v + "&roleName=sensor").Expect(204)
}

func (f fixture) keyOf(name string) (key string) {
	f.Write(func(tx app.Tx) {
		row, _ := tx.Get("public:ccf.gov.users.certs", []byte(f.ID(name)))
		key = userkeys.KeyOf(row)
	})
	return key
}

// endKey does what a node does when members remove the key of a user, under another of its certificates.
func (f fixture) endKey(name string) { f.govern(holders.EndedByMembers, f.keyOf(name), "1") }

func TestAnAdministratorEndsAKeyOnlyOnRequest(t *testing.T) {
	f := start(t, wire.Private)
	another := "/ledgerUsers/" + strings.Repeat("ab", 32) + v // a second certificate of the reader's key
	f.admin.Delete(another).Expect(204)
	f.admin.With(wire.KeyHeader, "AB:CD").Delete(another).Expect(400)
	f.As("writer").With(wire.KeyHeader, f.keyOf("reader")).Delete(another).Expect(403)
	f.As("reader").Get("/collections" + v).Expect(200)
	f.admin.With(wire.KeyHeader, f.keyOf("reader")).Delete(another).Expect(204)
	f.As("reader").Get("/collections" + v).Expect(401)
	f.admin.With(wire.KeyHeader, f.keyOf("admin")).Delete(another).ExpectError(409, wire.CodeConflict)
}

func TestAnEndedKeyIsNoSecondAdministrator(t *testing.T) {
	for _, isKnown := range []bool{false, true} {
		f := start(t, wire.Private)
		own, guest := "/ledgerUsers/"+f.id("admin")+v, "/ledgerUsers/"+f.id("guest")+v
		f.admin.Patch(guest, `{"assignedRoles":["Administrator"]}`).Expect(200)
		if isKnown {
			f.As("guest").Post("/transactions"+v, body{"contents": "a write shows the key"}).Expect(200)
		}
		f.endKey("guest")
		f.admin.Delete(own).ExpectError(409, wire.CodeConflict)
		f.admin.Patch(own, `{"assignedRoles":["Reader"]}`).ExpectError(409, wire.CodeConflict)
		f.admin.Patch(guest, `{"assignedRoles":["Administrator"]}`).Expect(200)
		f.admin.Delete(own).Expect(204)
	}
}

func TestDeletingARoleLetsNoEndedKeyIn(t *testing.T) {
	f := start(t, wire.Private)
	guest, user := f.As("guest"), "/ledgerUsers/"+f.id("guest")+v
	f.admin.Put("/roles"+v, `{"roles":[{"roleName":"a"},{"roleName":"b"},{"roleName":"c"}]}`).Expect(200)
	f.admin.Patch(user, `{"assignedRoles":["Reader","a","b","c"]}`).Expect(200)
	f.endKey("guest")
	for _, role := range []string{"a", "b"} {
		f.admin.Delete("/roles" + v + "&roleName=" + role).Expect(204)
		guest.Get("/collections" + v).Expect(401)
	}
	f.admin.Patch(user, `{"assignedRoles":["Reader","c"]}`).Expect(200)
	guest.Get("/collections" + v).Expect(200)
	f.admin.Delete("/roles" + v + "&roleName=c").Expect(204)
	guest.Get("/collections" + v).Expect(200)
}

func TestTokensNeedIssuerAudienceAndTenant(t *testing.T) {
	f := start(t, wire.Private)
	const oid, aud = "0a0b0c0d-0000-4000-8000-00000000000a", wire.DefaultAudience
	f.govern(granted.Name(), oid, `{"roles":["Reader"],"tenant_id":"one"}`)
	f.govern(audiences.Name(), issuer, `["*", "`+aud+`"]`) // which admits no further audience
	f.admin.Patch("/users/"+strings.ToUpper(oid)+v, body{"assignedRole": "Contributor"}).Expect(200)
	for _, c := range []struct {
		signer string
		claims body
		want   int
	}{
		{issuer, body{"oid": oid, "tid": "one", "aud": aud}, 200},
		{issuer, body{"sub": oid, "tid": "one", "aud": []any{body{}, aud}}, 200},
		{issuer, body{"oid": "other", "sub": oid, "OID": oid, "tid": "one", "aud": aud}, 401},
		{issuer, body{"oid": oid, "tid": "two", "aud": aud}, 401},
		{issuer, body{"oid": oid, "tid": "one", "aud": "https://management.example"}, 401},
		{issuer, body{"oid": oid, "tid": "one"}, 401},
		{issuer, body{"oid": oid, "tid": "one", "aud": aud, "exp": 1}, 401},
		{issuer, body{"oid": f.id("admin"), "aud": aud}, 401},
		{issuer, body{"oid": f.ID("admin"), "aud": aud}, 401},
		{otherIssuer, body{"oid": oid, "tid": "one", "aud": aud}, 401},
		{otherIssuer, body{"oid": oid, "tid": "one", "aud": aud, "iss": issuer}, 401},
	} {
		// The administrator's certificate must not help.
		if a := f.admin.WithToken(c.signer, c.claims).Post("/transactions"+v, body{"contents": "x"}); a.Status() != c.want {
			t.Errorf("%v: %d %s", c, a.Status(), a.Body())
		}
	}
}

func TestRoutesAboutTheService(t *testing.T) {
	f := start(t, wire.Public)
	f.admin.Get("/governance/constitution" + v).ExpectBody(`{"digest":"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad","script":"abc"}`)
	f.admin.Get("/ledger" + v).ExpectBody(`{"collections":0,"ledgerType":"Public","caller":{"assignedRoles":["Administrator"],"userId":"` + f.id("admin") + `"}}`)
	var all consortium
	var attested enclaves
	f.admin.Get("/governance/members" + v).JSON(&all)
	f.admin.Get("/enclaveQuotes" + v).JSON(&attested)
	if len(all.Members) != 1 || all.Members[0].ID != f.ID("member") || attested.Quotes[string(attested.Current)].Format != "Insecure_Virtual" {
		t.Errorf("%v, %v", all, attested)
	}
	f.Anybody().Get("/api").Expect(200)
}

func TestARepeatedWriteNeedsTheRoleToo(t *testing.T) {
	f := start(t, wire.Private)
	post := func(c *apptest.Client) *apptest.Answer {
		return c.With("idempotency-key", "1").Post("/transactions"+v+"&waitForCommit=true", body{"contents": "x"})
	}
	post(f.As("writer")).Expect(200)
	f.govern(granted.Name(), f.id("writer"), `{"roles":["Reader"]}`)
	post(f.As("writer")).Expect(403)
	f.admin.Delete("/users/" + f.id("writer") + v).Expect(204)
	post(f.As("writer")).Expect(401)

	for _, oid := range []string{"a", "b"} { // a key belongs to a user, and not to a sub
		f.govern(granted.Name(), oid, `{"roles":["Contributor"]}`)
		c := f.Anybody().WithToken(issuer, body{"oid": oid, "sub": "s", "aud": wire.DefaultAudience})
		post(c).Expect(200).ExpectHeader("x-synod-replayed", "")
		post(c).Expect(200).ExpectHeader("x-synod-replayed", "true")
		post(f.Anybody().WithToken(issuer, body{"oid": oid, "sub": "s", "aud": "other"})).Expect(401)
	}
}

func TestRolesStaySmall(t *testing.T) {
	f, r := start(t, wire.Private), role{Name: "r"}
	for letter := 'a'; letter < 'a'+16; letter++ {
		r.Actions = append(r.Actions, strings.Repeat(string(letter), nameMax))
	}
	f.admin.Put("/roles"+v, roleList{Roles: []role{r}}).Expect(200)
	f.admin.Patch("/roles"+v, `{"roles":[{"roleName":"r","roleActions":["z"]}]}`).ExpectError(400, wire.CodeCapacity)
	f.admin.Put("/roles"+v, `{"roles":[`+strings.Repeat("{},", 1<<19)+`{}]}`).ExpectError(413, synod.CodeRequestBodyTooLarge)
}
