package wholefile_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

func TestKeepCopiesKeysAsPeopleSaveThem(t *testing.T) {
	who, err := identity.NewMember("member", identity.Secp384r1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for form, content := range map[string]string{
		"PEM":         who.CertPEM,
		"private key": who.KeyPEM,
		"Windows":     "\ufeff" + strings.ReplaceAll(who.CertPEM, "\n", "\r\n"),
		"UTF-16":      "\xff\xfe" + strings.Join(strings.Split(who.CertPEM, ""), "\x00") + "\x00",
		"DER":         string(who.CertDER),
		"with text":   "subject=member\n" + who.CertPEM,
		"cut":         who.CertPEM + who.KeyPEM[:80],
		"PKCS #12":    "\x30\x82\x01\x00\x02\x01\x03\x30",
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "cert.pem")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second call finds the copy of the first
			kept, err := wholefile.Keep(path, []byte("next"), textfile.HasKey)
			if want := filepath.Join(dir, "cert.earlier-1.pem"); err != nil || kept != want {
				t.Fatalf("%s: got %q, %v, want %q", form, kept, err, want)
			}
			copied, err := wholefile.Read(kept)
			if err != nil || !bytes.Equal(copied, []byte(content)) {
				t.Errorf("%s: the copy differs (%v)", form, err)
			}
		}
	}
}

func TestKeepFollowsNoLinkAndReportsAFailedCopy(t *testing.T) {
	dir := t.TempDir()
	always := func([]byte) bool { return true }
	longest := filepath.Join(dir, strings.Repeat("k", 255)) // so the copy's name is too long
	if err := os.WriteFile(longest, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if kept, err := wholefile.Keep(longest, nil, always); err == nil {
		t.Errorf("got %q, want an error", kept)
	}
	link := filepath.Join(dir, "link")
	if err := os.Symlink(longest, link); err != nil {
		t.Fatal(err)
	}
	if kept, err := wholefile.Keep(link, nil, always); kept != "" || err != nil {
		t.Errorf("got %q, %v, want no copy of a link's target", kept, err)
	}
}
