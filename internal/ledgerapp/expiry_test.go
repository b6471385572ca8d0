package ledgerapp

import (
	"slices"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/base/expiry"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

// credentials returns what the ledger tells its node.
func (f fixture) credentials() (all []app.UserCredential) {
	f.Write(func(tx app.Tx) {
		testkit.NoError(f.t, listCredentials(tx, func(u app.UserCredential) { all = append(all, u) }))
	})
	return all
}

// listedEnd returns the end that the list of users shows for an ID.
func (f fixture) listedEnd(id string) time.Time {
	for link := "/ledgerUsers" + v + "&expiry=true&maxpagesize=1"; link != ""; {
		var page wire.Users
		f.admin.Get(link).Expect(200).JSON(&page)
		if page.LedgerUsers[0].UserID == id {
			return page.LedgerUsers[0].NotAfter
		}
		link = page.NextLink
	}
	f.t.Fatalf("%s is not listed", id)
	return time.Time{}
}

func TestTheDatesOfACertificateAreNotedWhereTheyAreSeen(t *testing.T) {
	f := start(t, wire.Public)
	guest, role := f.id("guest"), body{"assignedRole": "Contributor"}
	stated := time.Date(2020, 2, 1, 0, 0, 0, 0, time.UTC)
	const dates = "&notBefore=2020-01-01T00:00:00Z&notAfter=2020-02-01T00:00:00Z"
	shipper := func(u app.UserCredential) bool { return u.DropsData && u.Name == guest[:shownOfID] }

	f.admin.Patch("/users/"+guest+v, role).Expect(200)
	if !f.listedEnd(guest).IsZero() || f.listedEnd(f.id("admin")).IsZero() {
		t.Error("want an end for the administrator, who has written, and none for a mere fingerprint")
	}
	for _, bad := range []string{guest + v + "&notAfter=2020-02-01T00:00:00Z", guest + v + "&notBefore=x&notAfter=y", "billing" + v + dates} {
		f.admin.Patch("/users/"+bad, role).ExpectError(400, synod.CodeInvalidQueryParameterValue)
	}
	f.admin.Patch("/users/"+guest+v+dates, role).Expect(200)
	if !f.listedEnd(guest).Equal(stated) {
		t.Errorf("got the end %s, want the administrator's", f.listedEnd(guest))
	}

	f.As("guest").Post("/transactions"+v, body{"contents": "x"}).Expect(200)
	f.admin.Patch("/users/"+guest+v+dates, role).Expect(200)
	if !f.listedEnd(guest).After(f.Now()) || slices.ContainsFunc(f.credentials(), shipper) {
		t.Errorf("got %+v, want the certificate's own end, and no shipper", f.credentials())
	}
	f.As("guest").Post("/batches", body{"did": "login"}).Expect(200)
	f.As("guest").Post("/transactions"+v, body{"contents": "x"}).Expect(200)
	if !slices.ContainsFunc(f.credentials(), shipper) {
		t.Errorf("got %+v, want a shipper", f.credentials())
	}

	f.govern(granted.Name(), guest, `{"roles":[]}`)
	if slices.ContainsFunc(f.credentials(), shipper) {
		t.Error("a user that members have removed is still announced")
	}
}

func TestOnlyALastingTokenIsNoted(t *testing.T) {
	f := start(t, wire.Private)
	f.govern(granted.Name(), "ann@example.com", `{"roles":["Contributor"]}`)
	now := f.Now()
	year := now.Add(365 * expiry.Day).Truncate(time.Second)
	for i, step := range []struct{ issued, end, want time.Time }{
		{now.Add(-4 * time.Minute), now.Add(time.Hour), time.Time{}},
		{now.Add(-3 * time.Minute), year, year},
		{now.Add(-300 * expiry.Day), now.Add(expiry.Day), year}, // another host still has the token before
		{now.Add(-2 * time.Minute), now.Add(time.Hour), time.Time{}},
		{now.Add(-time.Minute), year, year},
	} {
		claims := body{"sub": "ann@example.com", "aud": wire.DefaultAudience, "iat": step.issued.Unix(), "exp": step.end.Unix()}
		f.Anybody().WithToken(issuer, claims).Post("/batches", body{"did": "login"}).Expect(200)
		got := f.listedEnd("ann@example.com")
		if !got.Equal(step.want) {
			t.Errorf("token %d: got the end %s, want %s", i, got, step.want)
		}
	}
	all := f.credentials()
	if len(all) != 1 || all[0].Name != "" || !all[0].DropsData {
		t.Errorf("got %+v, want one shipper without a name", all)
	}
}
