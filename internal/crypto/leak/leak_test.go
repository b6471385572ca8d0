package leak_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/url"
	"os"
	"strings"
	"testing"

	"synod/internal/crypto/leak"
	"synod/internal/lab/testkit"
)

func armored(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func quoted(text string) string {
	return string(testkit.Must(json.Marshal(map[string]string{"data": text})))
}

func b64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// encodings are the ways in which people put the bytes of a key into a text.
var encodings = map[string]func([]byte) string{
	"base64":             base64.StdEncoding.EncodeToString,
	"base64url":          base64.RawURLEncoding.EncodeToString,
	"base64 after words": func(b []byte) string { return "the key " + base64.StdEncoding.EncodeToString(b) + " is mine" },
	"base64 in a URL":    func(b []byte) string { return "?k=" + url.QueryEscape(base64.StdEncoding.EncodeToString(b)) },
	"hex":                hex.EncodeToString,
	"hex with colons":    func(b []byte) string { return strings.ReplaceAll(fmt.Sprintf("% X", b), " ", ":") },
	"list of bytes":      func(b []byte) string { return strings.ReplaceAll(fmt.Sprint(b), " ", ", ") },
	"list in hex":        func(b []byte) string { return strings.ReplaceAll(fmt.Sprintf("% #x", b), " ", ",") },
	"wrong block type":   func(b []byte) string { return armored("CERTIFICATE", b) },
	"PEM in base64":      func(b []byte) string { return b64(armored("X", b)) },
	"JSON in JSON":       func(b []byte) string { return quoted(quoted(armored("X", b))) },
	"UTF-16 in base64":   func(b []byte) string { return b64(strings.Join(strings.Split(armored("X", b), ""), "\x00")) },
	"list of lines": func(b []byte) string {
		return string(testkit.Must(json.MarshalIndent(strings.Split(armored("X", b), "\n"), "", " ")))
	},
}

func TestKeysAreFoundInEveryEncoding(t *testing.T) {
	ec := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	block, _ := pem.Decode(testkit.Must(os.ReadFile("../identity/testdata/member0_enc_privk.pem")))
	cert, _ := pem.Decode(testkit.Must(os.ReadFile("../identity/testdata/member0_cert.pem")))
	pad := strings.Repeat("\x91", 48)
	for kind, key := range map[string]struct {
		der     []byte
		private bool
	}{
		"PKCS #8":           {testkit.Must(x509.MarshalPKCS8PrivateKey(ec)), true},
		"SEC 1":             {testkit.Must(x509.MarshalECPrivateKey(ec)), true},
		"Ed25519":           {testkit.Must(x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, 32)))), true},
		"RSA":               {block.Bytes, true},
		"encrypted PKCS #8": {[]byte("\x30\x3f\x30\x0b\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x05\x0d\x04\x30" + pad), true},
		"PKCS #12":          {[]byte(pad + "\x06\x0b\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x0a\x01\x02\xa0" + pad), true},
		"OpenSSH":           {[]byte("openssh-key-v1\x00\x00\x00\x00\x04none" + pad), true},
		"certificate":       {cert.Bytes, false},
		"public key":        {testkit.Must(x509.MarshalPKIXPublicKey(&ec.PublicKey)), false},
	} {
		texts := map[string]string{"binary": string(key.der)}
		for name, encode := range encodings {
			texts[name] = quoted(encode(key.der))
		}
		for name, text := range texts {
			if err := leak.Check("it", []byte(text)); errors.Is(err, leak.ErrPrivateKey) != key.private {
				t.Errorf("%s as %s: got %v, want a refusal: %t", kind, name, err, key.private)
			}
		}
	}
}

func TestKeysInTextAreToldFromMentions(t *testing.T) {
	const secret = "c2VjcmV0IHNlY3JldCBzZWNyZXQgc2VjcmV0IHNlY3JldCBzZWNyZXQh"
	noise := make([]byte, 1<<20)
	_, _ = mathrand.NewChaCha8([32]byte{}).Read(noise)
	for text, want := range map[string]string{
		`{"keys":[{"kty":"EC","x":"AAAA"},{"d":"` + secret + `","oth":[{}],"kty":"RSA"}]}`:                      "(JSON Web Key in keys[1])",
		`{"kty":"oct","k":"` + secret + `"}`:                                                                    "(JSON Web Key)",
		`{"\u006bty":"OKP","\u0064":"` + secret + `"}`:                                                          "(JSON Web Key)",
		quoted(b64(`{"kty":"EC","d":"` + secret + `"}`)):                                                        "(JSON Web Key in data)",
		quoted(`const key = {kty: 'EC', d: '` + secret + `'}`):                                                  "(JSON Web Key in data)",
		"kty: RSA\np: " + secret:                                                                                "(JSON Web Key)",
		`[{"name":"a.js","module":` + quoted(`"-----BEGIN PRIVATE KEY-----\n" +`+"\n"+`"`+secret) + `}]`:        `(PEM in ["a.js"].module.data)`,
		"-----BEGIN EC PRIVATE KEY-----\r\nProc-Type: 4,ENCRYPTED\r\nDEK-Info: AES-256-CBC,00\r\n\r\n" + secret: "(PEM)",
		"-----BEGIN PGP PRIVATE KEY BLOCK-----\nComment: me\n\n" + secret:                                       "(PEM)",
		"-----BEGIN PRIVATE KEY----- " + secret:                                                                 "(PEM)",
		quoted("Private-Lines: 1\n" + secret):                                                                   "(PuTTY in data)",
		quoted("<RSAKeyValue><D>" + secret):                                                                     "(XML in data)",
		"priv:\n    " + strings.Repeat("0a:", 15):                                                               "(output of openssl -text)",

		`if (text.includes("-----BEGIN PRIVATE KEY-----")) throw new Error("no")`: "",
		`check(key, {kty: "EC", d: "string"})`:                                    "",
		`return {kty: "oct", k: encode(secret)}`:                                  "",
		`[{"kty":"EC","crv":"P-256","x":"` + secret + `"},{"d":"Monday"}]`:        "",
		`const prefix = "302e020100300506032b657004220420"`:                       "",
		quoted(b64(string(noise))):                                                "",
	} {
		err := leak.Check("it", []byte(text))
		if (err == nil) != (want == "") || err != nil && (!strings.HasSuffix(err.Error(), want) || strings.Contains(err.Error(), secret[:8])) {
			t.Errorf("%.100s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for _, seed := range []string{"", `\`, `\u00`, "%4", `kty:"EC"`, "\x30\x03\x02\x01\x00", strings.Repeat("0,", 40)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := leak.Check("it", text); err != nil && !errors.Is(err, leak.ErrPrivateKey) {
			t.Errorf("got %v, want ErrPrivateKey or nil", err)
		}
	})
}
