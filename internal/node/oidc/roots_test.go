package oidc

import (
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod/internal/lab/testkit"
)

func TestPublicBundleHasPublicRootsAndNoneOfTheHost(t *testing.T) {
	p := newProvider(t)
	file := filepath.Join(t.TempDir(), "roots.pem")
	testkit.NoError(t, os.WriteFile(file, p.bundle(), 0o600))
	t.Setenv("SSL_CERT_FILE", file)
	t.Setenv("SSL_CERT_DIR", filepath.Dir(file))

	roots := testkit.Must(parseBundle([]byte(PublicBundle())))
	if !slices.ContainsFunc(roots, func(c *x509.Certificate) bool { return c.Subject.CommonName == "ISRG Root X1" }) {
		t.Errorf("none of %d roots is that of Let's Encrypt", len(roots))
	}
	_, err := Fetch(t.Context(), p.URL+"/tenant", []byte(PublicBundle()), bodyMax)
	if !errors.As(err, new(x509.UnknownAuthorityError)) {
		t.Errorf("an issuer that only the host trusts: got %v", err)
	}
	_, err = Fetch(t.Context(), p.URL+"/tenant", append([]byte(PublicBundle()), p.bundle()...), bodyMax)
	testkit.NoError(t, err)
}
