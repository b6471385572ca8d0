package trusted

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/identity"
)

func newCertificate(t *testing.T) (*x509.Certificate, string) {
	t.Helper()
	p, err := identity.NewUser("service", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(p.CertDER)
	if err != nil {
		t.Fatal(err)
	}
	return cert, p.CertPEM
}

func TestEmptyInputTrustsNobody(t *testing.T) {
	cert, _ := newCertificate(t)
	for _, list := range []List{nil, {Identity{}}} {
		if _, ok := list.Match(cert); ok {
			t.Errorf("a list of %d empty identities matches", len(list))
		}
	}
	for _, text := range []string{"", " \n", ":", "abcd"} {
		if _, err := ParseFingerprint(text); err == nil {
			t.Errorf("%q passes as a fingerprint", text)
		}
		if _, err := ParseList([]byte(text)); err == nil {
			t.Errorf("%q passes as a certificate", text)
		}
	}
}

func TestFingerprintMatchesOnlyItsKey(t *testing.T) {
	ours, _ := newCertificate(t)
	theirs, _ := newCertificate(t)
	want := identity.ServiceKID(ours.PublicKey)
	for _, text := range []string{want, strings.ToUpper(want[:2] + ":" + want[2:] + "\r\n"), sha256hex.Sum(ours.Raw)} {
		id, err := ParseFingerprint(text)
		if err != nil {
			t.Fatal(err)
		}
		if matched, ok := id.Match(ours); !ok || matched.Fingerprint() != want {
			t.Errorf("%q matches %q, want %s", text, matched.Fingerprint(), want)
		}
		if _, ok := id.Match(theirs); ok {
			t.Errorf("%q matches another service", text)
		}
	}
}

func TestSecondCertificateNeedsAList(t *testing.T) {
	_, first := newCertificate(t)
	cert, second := newCertificate(t)
	if _, err := Parse([]byte(first + second)); err == nil {
		t.Error("two keys pass as one identity")
	}
	id, err := Parse([]byte("a comment\n" + first + first))
	if err != nil || string(id.PEM()) != first {
		t.Errorf("a repeated certificate gives %q, %v", id.PEM(), err)
	}
	list, err := ParseList([]byte(first + second))
	if err != nil {
		t.Fatal(err)
	}
	if matched, _ := list.Match(cert); string(matched.PEM()) != second {
		t.Errorf("the list matches %q, want the second certificate", matched.PEM())
	}
}
