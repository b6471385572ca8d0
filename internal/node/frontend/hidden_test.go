package frontend_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"synod/app"
	"synod/app/apptest"
	"synod/internal/store/tables"
)

func withOperators(t *testing.T, a *app.App) *apptest.Service {
	t.Helper()
	return apptest.New(t, a,
		apptest.WithMember("voter", map[string]any{"note": tables.HiddenMark}),
		apptest.WithMember("as in CCF", map[string]any{"is_operator": true}),
		apptest.WithMember("hidden", map[string]any{"is_operator": true, tables.HiddenMark: true}),
		apptest.WithMember("escaped", json.RawMessage(`{"\u0068idden_from_applications" : true}`)))
}

func TestPoliciesRefuseHiddenMembers(t *testing.T) {
	a := app.New("test")
	ok := func(c *app.Context) error {
		c.Text("ok")
		return nil
	}
	a.Get("/cert", ok, app.UserCert, app.MemberCert)
	a.Get("/all", ok, app.AllOf(app.AnyCert, app.MemberCert))
	a.Get("/past", ok, app.MemberCert).Historical()
	a.Get("/feed", app.ChangeFeed(app.Feed{Maps: []string{"records"}, EveryRow: true}), app.MemberCert).Historical()
	a.Post("/signed", ok, app.MemberCOSE(""))
	a.Post("/active", ok, app.ActiveMemberCOSE(""))
	s := withOperators(t, a)
	for name, status := range map[string]int{"voter": 200, "as in CCF": 200, "hidden": 401, "escaped": 401} {
		for _, path := range []string{"/cert", "/all", "/past", "/feed"} {
			s.As(name).Get(path).Expect(status)
		}
		for _, path := range []string{"/signed", "/active"} {
			s.As(name).Signed("any", app.COSEHeaders{}).Post(path, "text").Expect(status)
		}
	}
}

func TestTablesOfApplicationsLackHiddenMembers(t *testing.T) {
	a := app.New("test")
	a.Get("/{table}/{id}", func(c *app.Context) error {
		tx, table, id := c.Tx(), c.Path("table"), []byte(c.Path("id"))
		_, found := tx.Get(table, id)
		_, written := tx.VersionOfPreviousWrite(table, id)
		listed := false
		tx.ForEach(table, func(key, _ []byte) bool {
			listed = string(key) == string(id)
			return !listed
		})
		reversed := false
		err := app.RangeReverse(tx, table, nil, nil, func(key, _ []byte) bool {
			reversed = string(key) == string(id)
			return !reversed
		})
		c.Text(fmt.Sprint(found, tx.Has(table, id), written, listed, reversed, tx.Len(table)))
		return err
	}, app.AnyCert)
	s := withOperators(t, a)
	s.Write(func(tx app.Tx) {
		tx.ForEach(tables.Members, func(id, _ []byte) bool {
			tx.Put(tables.MemberEncryptionKeys, id, []byte("key"))
			tx.Put(tables.MemberAcks, id, []byte("{}"))
			return true
		})
	})
	for _, table := range []string{tables.Members, tables.MemberCerts, tables.MemberEncryptionKeys, tables.MemberAcks} {
		for name, seen := range map[string]bool{"voter": true, "as in CCF": true, "hidden": false, "escaped": false} {
			s.As(name).Get("/" + table + "/" + s.ID(name)).ExpectBody(fmt.Sprint(seen, seen, seen, seen, seen, 2))
		}
	}
}
