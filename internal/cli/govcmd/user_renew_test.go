package govcmd

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// A user's key is public, so anybody can put it into a certificate.
func TestRenewalKeepsSubjectAndIssuer(t *testing.T) {
	own := testkit.Must(identity.NewKey(identity.Secp256r1))
	other := testkit.Must(identity.NewKey(identity.Secp256r1))
	write := func(subject, issuer string, signer *ecdsa.PrivateKey) string {
		template := &x509.Certificate{Subject: pkix.Name{CommonName: subject}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
		parent := &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}
		der := testkit.Must(x509.CreateCertificate(rand.Reader, template, parent, own.Public(), signer))
		file := filepath.Join(t.TempDir(), "cert.pem")
		testkit.NoError(t, os.WriteFile(file, []byte(identity.CertPEM(der)), 0o600))
		return file
	}
	selfSigned := write("ann", "ann", own)
	issued := write("ann", "CA", other)
	for name, c := range map[string]struct{ old, next, refusal string }{
		"by its holder":    {selfSigned, write("ann", "ann", own), ""},
		"by its CA":        {issued, write("ann", "CA", other), ""},
		"by a stranger":    {selfSigned, write("ann", "ann", other), "not signed"},
		"by a new CA":      {selfSigned, issued, "not signed"},
		"with a new name":  {selfSigned, write("root", "root", own), "subject"},
		"without a CA now": {issued, selfSigned, "self-signed"},
	} {
		_, _, err := readRenewed(c.old, c.next, false)
		if (err == nil) != (c.refusal == "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s: got %v, want %q", name, err, c.refusal)
		}
	}
}
