package reminders

import (
	"crypto/x509"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/base/expiry"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/notify"
)

// TestEachEndIsAnnouncedOnce lets a year pass, with a restart on each day.
func TestEachEndIsAnnouncedOnce(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	on := func(day int) time.Time { return start.Add(time.Duration(day) * expiry.Day) }
	store := testkit.Must(model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now))
	defer func() { testkit.NoError(t, store.Close()) }()
	key := testkit.Must(identity.NewKey(identity.Secp256r1))
	service := func(from, days int) string {
		return identity.CertPEM(testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=service", NotBefore: on(from), Days: days})))
	}
	var ledger model.Network
	ledger.Desired.Kind = model.KindLedger
	ledger.Desired.Members = []model.Member{{Certificate: testkit.Must(identity.NewMember("ann", identity.Secp256r1, start)).CertPEM}}
	ledger.Status.ServiceCertificate = service(0, 90)
	ca := &x509.Certificate{NotBefore: start, NotAfter: on(300)}

	want := map[int]string{
		20: "tokens renew short", 61: "synod identity get", 70: "tokens renew long", 90: "failed to renew", 120: "tls.clientCA",
		170: "tls.certificate", 270: "ca.pem", 335: `"ann"`,
	}
	for day := range 400 {
		if day == 61 {
			ledger.Status.ServiceCertificate = service(day, 3653)
			ca = &x509.Certificate{NotBefore: on(day), NotAfter: on(3653)}
		}
		present := append(OfNetwork(t.Context(), ledger, nil, on(day)),
			OfAuthority(ca), OfUnrenewedAuthority(ca),
			OfUnrenewedAuthority(&x509.Certificate{NotBefore: start, NotAfter: on(120)}),
			OfClientAuthorities([]byte(service(0, 150)))[0],
			OfServer(&x509.Certificate{NotBefore: start, NotAfter: on(200)}),
			OfToken(model.AccessToken{ID: "short", CreatedAt: start, ExpiresAt: on(30)}),
			OfToken(model.AccessToken{ID: "long", CreatedAt: start, ExpiresAt: on(100)}))
		got := ""
		send := func(note notify.Notification) error {
			got += note.Title + note.Text
			return nil
		}
		r := testkit.Must(New(t.Context(), Options{Document: store.Document("reminders"), Notify: send, Log: slog.New(slog.DiscardHandler)}))
		r.Check(t.Context(), present, on(day))
		if !strings.Contains(got, want[day]) || (got == "") != (want[day] == "") {
			t.Errorf("day %d: got %q, want %q", day, got, want[day])
		}
	}
}

func TestReminderThatCameTooEarlyComesAgain(t *testing.T) {
	store := testkit.Must(model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now))
	defer func() { testkit.NoError(t, store.Close()) }()
	ids := map[string]bool{}
	send := func(note notify.Notification) error {
		ids[note.ID] = true
		return nil
	}
	r := testkit.Must(New(t.Context(), Options{Document: store.Document("reminders"), Notify: send, Log: slog.New(slog.DiscardHandler)}))
	end := time.Now()
	for _, daysLeft := range []int{5, 300, 29, 28} {
		r.Check(t.Context(), []Credential{{ID: "user", End: end}}, end.AddDate(0, 0, -daysLeft))
	}
	if len(ids) != 2 {
		t.Errorf("got %d different reminders, want 2", len(ids))
	}
}

func TestClockThatIsAheadForgetsNoCopy(t *testing.T) {
	store := testkit.Must(model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now))
	defer func() { testkit.NoError(t, store.Close()) }()
	sent := 0
	send := func(notify.Notification) error {
		sent++
		return nil
	}
	r := testkit.Must(New(t.Context(), Options{Document: store.Document("reminders"), Notify: send, Log: slog.New(slog.DiscardHandler)}))
	for _, day := range []int{0, 5000, 360} { // each of these clocks causes a renewal
		now := time.Now().AddDate(0, 0, day)
		r.Check(t.Context(), []Credential{{ID: "ca", Begin: now, End: now.AddDate(1, 0, 0), Copied: true}}, now)
	}
	if sent != 1 {
		t.Errorf("got %d reminders, want that of the first copy", sent)
	}
}
