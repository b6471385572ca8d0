package anykey_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"os"
	"strings"
	"testing"

	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/jwk"
	"synod/internal/lab/testkit"
)

func armored(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

type holder struct {
	key  crypto.Signer
	cert *x509.Certificate
	pem  string
}

// issue makes a certificate; for a nil issuer, a self-signed one.
func issue(name string, ca bool, key crypto.Signer, issuer *holder) *holder {
	if key == nil {
		key = testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: ca, BasicConstraintsValid: true}
	if issuer == nil {
		issuer = &holder{key: key, cert: template}
	}
	der := testkit.Must(x509.CreateCertificate(rand.Reader, template, issuer.cert, key.Public(), issuer.key))
	return &holder{key, testkit.Must(x509.ParseCertificate(der)), armored("CERTIFICATE", der)}
}

func TestAChainGivesItsLeafInAnyOrder(t *testing.T) {
	root := issue("root", true, nil, nil)
	mid := issue("mid", true, nil, root)
	leaf, marked := issue("leaf", false, nil, mid), issue("leaf", true, nil, mid)
	key := testkit.Must(anykey.PrivatePEM(leaf.key))
	for name, file := range map[string]string{
		"leaf first": leaf.pem + mid.pem + root.pem, "root first": root.pem + mid.pem + leaf.pem, "mixed": mid.pem + leaf.pem + root.pem,
		"with a gap": root.pem + leaf.pem, "repeated": leaf.pem + mid.pem + leaf.pem, "after its key": string(key) + mid.pem + leaf.pem,
		"DER": string(leaf.cert.Raw), "DER, joined": string(mid.cert.Raw) + string(leaf.cert.Raw),
		"trusted": armored("TRUSTED CERTIFICATE", []byte(string(leaf.cert.Raw)+"\x30\x00")),
		"Latin-1": "Bag Attributes\n friendlyName: M\xfcller\n" + leaf.pem,
	} {
		if got, err := anykey.Leaf([]byte(file)); err != nil || !got.Equal(leaf.cert) {
			t.Errorf("%s: got another certificate or %v, want the leaf", name, err)
		}
		if chain, _, err := anykey.Pair([]byte(file), key); err != nil || !strings.HasPrefix(string(chain), leaf.pem) {
			t.Errorf("%s: got %s, %v; want the leaf first", name, chain, err)
		}
	}
	if chain, _, err := anykey.Pair([]byte(root.pem+mid.pem+leaf.pem), key); err != nil || string(chain) != leaf.pem+mid.pem+root.pem {
		t.Errorf("got %s, %v; want each issuer after its certificate", chain, err)
	}
	if got, err := anykey.Leaf([]byte(root.pem + mid.pem + marked.pem)); err != nil || !got.Equal(marked.cert) {
		t.Errorf("a leaf with CA:TRUE, as openssl req makes it: got another certificate or %v", err)
	}
	for name, file := range map[string]string{"two leaves": leaf.pem + marked.pem + mid.pem, "two people": root.pem + issue("other", false, nil, nil).pem} {
		if _, err := anykey.Leaf([]byte(file)); err == nil || !strings.Contains(err.Error(), "not one chain") {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}

func TestKeysOfEachKindWorkForTLS(t *testing.T) {
	rsaKey := testkit.Must(jwk.ReadRSAPrivate(string(testkit.Must(os.ReadFile("../identity/testdata/member0_enc_privk.pem")))))
	ec, ed := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), ed25519.NewKeyFromSeed(make([]byte, 32))
	for name, tc := range map[string]struct {
		key crypto.Signer
		der []byte
	}{
		"PKCS #1": {rsaKey, x509.MarshalPKCS1PrivateKey(rsaKey)}, "SEC 1": {ec, testkit.Must(x509.MarshalECPrivateKey(ec))},
		"PKCS #8": {ec, testkit.Must(x509.MarshalPKCS8PrivateKey(ec))}, "Ed25519": {ed, testkit.Must(x509.MarshalPKCS8PrivateKey(ed))},
	} {
		cert := issue("user", false, tc.key, nil).pem
		for _, file := range []string{string(tc.der), cert + armored("PRIVATE KEY", tc.der)} {
			chain, key, err := anykey.Pair([]byte(cert), []byte(file))
			if err == nil {
				_, err = tls.X509KeyPair(chain, key)
			}
			if err != nil {
				t.Errorf("%s: got %v, want a pair", name, err)
			}
		}
	}
	pkcs1, want := x509.MarshalPKCS1PublicKey(&rsaKey.PublicKey), testkit.Must(identity.PublicKeyPEM(&rsaKey.PublicKey))
	for _, file := range []string{string(pkcs1), armored("RSA PUBLIC KEY", pkcs1), want} {
		if got, err := anykey.Public([]byte(file)); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestOtherFormatsGetTheirCommand(t *testing.T) {
	private := func(b []byte) error { _, err := anykey.Private(b); return err }
	public := func(b []byte) error { _, err := anykey.Public(b); return err }
	leaf := func(b []byte) error { _, err := anykey.Leaf(b); return err }
	const pfx = "\x30\x80\x02\x01\x03\x30\x80\x06\x09"
	for _, tc := range []struct {
		read       func([]byte) error
		file, want string
	}{
		{private, armored("OPENSSH PRIVATE KEY", []byte("x")), "ssh-keygen -p -N '' -m PKCS8"},
		{private, "PuTTY-User-Key-File-3: ssh-rsa", "puttygen FILE"},
		{private, `{"kty":"EC"}`, "createPrivateKey"},
		{private, pfx, "openssl pkcs12 -in FILE"},
		{private, base64.StdEncoding.EncodeToString([]byte(pfx)), "no line that begins with -----BEGIN"},
		{private, "\xfe\xed\xfe\xed\x00", "neither PEM nor DER"},
		{private, armored("PRIVATE KEY", []byte("x")), "damaged, or of an unsupported kind"},
		{private, "", "the file is empty"},
		{public, "ssh-rsa AAAA me@here", "ssh-keygen -e -m PKCS8"},
		{public, issue("x", false, nil, nil).pem, "openssl x509 -in FILE -pubkey"},
		{leaf, "ssh-ed25519 AAAA me@here", "openssl req -x509"},
		{leaf, armored("CERTIFICATE REQUEST", []byte("x")), "openssl x509 -req"},
	} {
		if err := tc.read([]byte(tc.file)); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%.40q: got %v, want %q", tc.file, err, tc.want)
		}
	}
}
