package js

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"math/big"
	"slices"
	"time"

	"synod/internal/crypto/jwk"
)

// certificateOps judge certificates.
var certificateOps = []hostOp{
	{"crypto.isValidX509CertBundle", 1, func(v *vm, _ *call, a args) (value, bool) {
		if !a.want(1) {
			return valExc, false
		}
		text, ok := v.text(a.at(0))
		if !ok {
			return valExc, false
		}
		return boolValue(isBundle([]byte(text))), true
	}},
	{"crypto.isValidX509CertChain", 2, func(v *vm, _ *call, a args) (value, bool) {
		v.effect() // depends on the time
		if !a.want(2) {
			return valExc, false
		}
		chain, ok := v.text(a.at(0))
		if !ok {
			return valExc, false
		}
		trusted, ok := v.text(a.at(1))
		if !ok {
			return valExc, false
		}
		valid, err := validChain([]byte(chain), []byte(trusted), v.now())
		if err != nil {
			return v.throw(internalError, "isValidX509Chain failed: %s", err)
		}
		return boolValue(valid), true
	}},
	{"crypto.isValidX509RootCACert", 1, func(v *vm, _ *call, a args) (value, bool) {
		if !a.want(1) {
			return valExc, false
		}
		text, ok := v.text(a.at(0))
		if !ok {
			return valExc, false
		}
		return boolValue(isRoot([]byte(text))), true
	}},
}

// isRoot says whether a text is one certificate, of a CA that issued it itself. As in
// CCF and OpenSSL, names and key identifiers tell who issued it; neither the signature
// nor the dates are looked at, which say nothing about a certificate that is trusted.
func isRoot(b []byte) bool {
	ders := splitBundle(b)
	if len(ders) != 1 {
		return false
	}
	c, err := x509.ParseCertificate(ders[0])
	return err == nil && isAuthority(c) && bytes.Equal(c.RawSubject, c.RawIssuer) && namesItself(c)
}

// authorityKey is the extension of that name (RFC 5280, section 4.2.1.1).
type authorityKey struct {
	KeyID  []byte        `asn1:"optional,tag:0"`
	Issuer asn1.RawValue `asn1:"optional,tag:1"`
	Serial *big.Int      `asn1:"optional,tag:2"`
}

// namesItself says whether a certificate's authority key identifier, if it has one, is
// its own: a key that replaces an older one is often certified by that under the same name.
func namesItself(c *x509.Certificate) bool {
	i := slices.IndexFunc(c.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 35}) })
	if i < 0 {
		return true
	}
	var of authorityKey
	if _, err := asn1.Unmarshal(c.Extensions[i].Value, &of); err != nil {
		return false
	}
	return (of.KeyID == nil || c.SubjectKeyId == nil || bytes.Equal(of.KeyID, c.SubjectKeyId)) &&
		(of.Serial == nil || of.Serial.Cmp(c.SerialNumber) == 0)
}

// splitBundle finds the PEM certificates of a text, none if it is no bundle.
// Comments between them are allowed, as OpenSSL does; blocks of another kind
// and broken ones are not.
func splitBundle(b []byte) (ders [][]byte) {
	// CCF's constitution joins the certificates of a JWK without line ends.
	b = bytes.ReplaceAll(b, []byte("----------BEGIN"), []byte("-----\n-----BEGIN"))
	blocks := bytes.Count(b, []byte("-----BEGIN"))
	for range blocks {
		block, rest := pem.Decode(b)
		if block == nil || block.Type != "CERTIFICATE" {
			return nil
		}
		ders, b = append(ders, block.Bytes), rest
	}
	return ders
}

// isBundle says whether a text is of certificates, one at least.
func isBundle(b []byte) bool {
	ders := splitBundle(b)
	for _, der := range ders {
		if _, err := x509.ParseCertificate(der); err != nil {
			return false
		}
	}
	return len(ders) > 0
}

// validChain says whether the first certificate of chain leads to one of
// trusted by way of the others. A trusted certificate need not be
// self-signed, but has to be a CA's. The error says that the first certificate
// is of no use, which CCF throws.
func validChain(chain, trusted []byte, now time.Time) (bool, error) {
	ders, anchors := splitBundle(chain), splitBundle(trusted)
	if len(ders) == 0 || len(anchors) == 0 {
		return false, nil
	}
	target, err := boundedCertificate(ders[0])
	if err != nil {
		return false, errors.New("the first certificate cannot be parsed")
	}
	switch target.PublicKey.(type) {
	case *ecdsa.PublicKey, *rsa.PublicKey:
		return leadsTo(target, ders[1:], anchors, now), nil
	default:
		return false, errors.New("unsupported public key type")
	}
}

// boundedCertificate refuses keys that it would take too long to verify a signature with.
func boundedCertificate(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	if key, ok := c.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > jwk.RSABitsMax {
		return nil, errors.New("its key is too large")
	}
	return c, nil
}

// leadsTo verifies a certificate by others and trusted ones, all as DER.
func leadsTo(target *x509.Certificate, others, trusted [][]byte, now time.Time) bool {
	roots, middle := x509.NewCertPool(), x509.NewCertPool()
	for _, der := range trusted {
		c, err := boundedCertificate(der)
		if err != nil || !isAuthority(c) {
			return false
		}
		roots.AddCert(c)
	}
	for _, der := range others {
		c, err := boundedCertificate(der)
		if err != nil {
			return false
		}
		middle.AddCert(c)
	}
	_, err := target.Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: middle, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err == nil
}

// isAuthority says whether a certificate may be trusted to issue others: it
// says so itself, or it is of version 1, which cannot say it, and self-signed.
func isAuthority(c *x509.Certificate) bool {
	if c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0 {
		return false
	}
	if c.BasicConstraintsValid {
		return c.IsCA
	}
	return c.Version == 1 && bytes.Equal(c.RawSubject, c.RawIssuer)
}
