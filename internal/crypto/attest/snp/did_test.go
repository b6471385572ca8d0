package snp

import (
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"strings"
	"testing"
)

func TestDIDMustMatchTheCertificateChain(t *testing.T) {
	s := newUVMSigner(t)
	certs := make([]*x509.Certificate, len(s.chain))
	for i, der := range s.chain {
		var err error
		if certs[i], err = x509.ParseCertificate(der); err != nil {
			t.Fatal(err)
		}
	}
	sum := sha512.Sum384(s.chain[1])
	sha384 := "did:x509:0:sha384:" + base64.RawURLEncoding.EncodeToString(sum[:])
	for text, want := range map[string]string{
		s.root.DID:                                                 "",
		s.root.DID + "::eku:1.3.6.1.5.5.7.3.3":                     "", // well-known: code signing
		s.root.DID + "::eku:1.2.3":                                 "EKU not found: 1.2.3",
		s.root.DID + "::subject:CN:leaf":                           "",
		s.root.DID + "::subject:CN:leaf:O:A%20B%3a%20C":            "",
		s.root.DID + "::subject:CN:other":                          `the subject of the signer's certificate has no CN "other"`,
		s.root.DID + "::subject:X:leaf":                            `the subject of the signer's certificate has no X "leaf"`,
		s.root.DID + "::subject:CN":                                "the DID's policy subject is not a list of keys and values",
		s.root.DID + "::subject:CN:%":                              `the DID's policy subject: invalid URL escape "%"`,
		s.root.DID + "::fulcio-issuer:example.org":                 `the DID has the policy "fulcio-issuer"; only eku and subject are supported`,
		sha384 + "::eku:1.2.3.4":                                   "",
		strings.Replace(sha384, "384", "512", 1) + "::eku:1.2.3.4": "invalid certificate fingerprint",
		strings.Replace(sha384, "384", "1", 1) + "::eku:1.2.3.4":   `the DID has the unknown hash "sha1"`,
		sha384:             `"` + sha384 + `" is not a DID of the form did:x509:0:HASH:FINGERPRINT::POLICY:VALUE`,
		"did:web:x::eku:1": `"did:web:x::eku:1" is not a DID of the form did:x509:0:HASH:FINGERPRINT::POLICY:VALUE`,
	} {
		did, err := parseDID(text)
		if err == nil {
			err = did.resolve(certs)
		}
		if (err == nil) != (want == "") || err != nil && err.Error() != want {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func FuzzDID(f *testing.F) {
	s := newUVMSigner(f)
	certs := make([]*x509.Certificate, len(s.chain))
	for i, der := range s.chain {
		var err error
		if certs[i], err = x509.ParseCertificate(der); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(s.root.DID)
	f.Add("did:x509:0:sha512:x::subject:CN:a%20b::eku:1.2")
	_, usage, _ := strings.Cut(s.root.DID, "::")
	f.Fuzz(func(t *testing.T, text string) {
		did, err := parseDID(text)
		if err == nil && did.resolve(certs) == nil && !strings.HasPrefix(text, strings.TrimSuffix(s.root.DID, usage)) {
			t.Errorf("%q names another endorser and was accepted", text)
		}
	})
}
