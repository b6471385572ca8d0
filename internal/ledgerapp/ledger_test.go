package ledgerapp

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"synod/app"
	"synod/app/apptest"
	"synod/internal/ledgerapp/wire"
)

const (
	v           = "?api-version=" + wire.APIVersion
	issuer      = "https://issuer.example"
	otherIssuer = "https://other.example"
)

// noon is a time at which the certificates of a test are valid.
var noon = time.Now().Truncate(24 * time.Hour).Add(36 * time.Hour)

type body = map[string]any

// fixture is a ledger with the users admin, writer and reader. The user guest has no role.
type fixture struct {
	*apptest.Service
	t     *testing.T
	admin *apptest.Client
}

func start(t *testing.T, kind string) fixture {
	t.Helper()
	return startApp(t, New(), kind)
}

func startApp(t *testing.T, a *app.App, kind string) fixture {
	t.Helper()
	s := apptest.New(t, a, apptest.WithUser("admin", nil), apptest.WithUser("writer", nil), apptest.WithUser("reader", nil),
		apptest.WithUser("guest", nil), apptest.WithMember("member", nil), apptest.WithConstitution("abc"),
		apptest.WithIssuer(issuer), apptest.WithIssuer(otherIssuer))
	f := fixture{s, t, s.As("admin")}
	f.admin.Get("/collections"+v).ExpectError(503, wire.CodeNotSetUp)
	f.govern(ledgerType.Name(), string(onlyKey), `"`+kind+`"`)
	f.govern(audiences.Name(), issuer, `["`+wire.DefaultAudience+`"]`)
	for name, role := range map[string]string{"admin": "administrator", "writer": "Contributor", "reader": "Reader"} {
		f.govern(granted.Name(), f.id(name), `{"roles":["`+role+`"]}`)
	}
	return f
}

func (f fixture) govern(table, key, value string) {
	f.Write(func(tx app.Tx) { tx.Put(table, []byte(key), []byte(value)) })
}

func (f fixture) id(name string) string { return wire.SpellUserID(f.ID(name)) }

func in(collection string) string { return "&collectionId=" + url.QueryEscape(collection) }

// add appends an entry, and does not wait for its commit.
func (f fixture) add(query, contents string) string {
	f.t.Helper()
	return f.admin.Post("/transactions"+v+query, body{"contents": contents}).Expect(200).TxID().String()
}

func (f fixture) list(query string) (entries []wire.Entry, pages int) {
	f.t.Helper()
	for link := "/transactions" + v + query; link != ""; {
		var page wire.Page
		f.admin.Get(link).Expect(200).JSON(&page)
		if strings.ContainsAny(page.NextLink, "%+#{ ") {
			f.t.Fatalf("Python's SDK would change the link %s", page.NextLink)
		}
		if entries, link = append(entries, page.Entries...), page.NextLink; page.State == wire.Ready {
			pages++
		}
	}
	return entries, pages
}

// ready repeats a request while the disk is too slow for the node's own wait.
func (f fixture) ready(target string) *apptest.Answer {
	f.t.Helper()
	for {
		if a := f.admin.Get(target); a.Header(wire.LoadingHeader) == "" && a.Status() != 503 {
			return a
		}
	}
}
