package tdx

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"synod/internal/crypto/attest/snp"
)

// rootKey is the SHA-256 of Intel's root key, as SubjectPublicKeyInfo. It is at
// https://certificates.trustedservices.intel.com/Intel_SGX_Provisioning_Certification_RootCA.pem.
const rootKey = "a0af031289f5d5d4132f9186068a7fc13628633ba235777472e29b6b6c67a49e"

// Product is what a snp.Roots is asked about for quotes.
const Product snp.Product = "TDX"

// chain has the certificates in a quote.
type chain struct{ pck, issuer, root *x509.Certificate }

func parseChain(text []byte) (chain, error) {
	var certs [3]*x509.Certificate
	if n := bytes.Count(text, []byte("-----BEGIN")); n != len(certs) {
		return chain{}, fmt.Errorf("the quote has %d certificates, not %d", n, len(certs))
	}
	for i := range certs {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil || block.Type != "CERTIFICATE" {
			return chain{}, fmt.Errorf("certificate %d of the quote is not PEM", i+1)
		}
		var err error
		if certs[i], err = parseCertificate(block.Bytes); err != nil {
			return chain{}, fmt.Errorf("certificate %d of the quote: %w", i+1, err)
		}
	}
	return chain{certs[0], certs[1], certs[2]}, nil
}

// parseCertificate accepts only Intel's type of key: others can take seconds to check.
func parseCertificate(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	if key, ok := c.PublicKey.(*ecdsa.PublicKey); !ok || key.Curve != elliptic.P256() {
		return nil, errors.New("its key is not on P-256")
	}
	return c, nil
}

// check verifies the chain from Intel's root to the PCK.
func (c chain) check(more snp.Roots, at time.Time) error {
	key := sha256.Sum256(c.root.RawSubjectPublicKeyInfo)
	if hex.EncodeToString(key[:]) != rootKey && (more == nil || !more.TrustsSimulatedRoot(Product, key)) {
		return errors.New("the quote's certificates do not end with Intel's root")
	}
	for _, link := range [][2]*x509.Certificate{{c.root, c.root}, {c.issuer, c.root}, {c.pck, c.issuer}} {
		if err := checkIssued(link[0], link[1], at); err != nil {
			return err
		}
	}
	return nil
}

// checkIssued checks one link of a chain. The issuer must be an authority.
func checkIssued(c, issuer *x509.Certificate, at time.Time) error {
	switch name := c.Subject.CommonName; {
	case !bytes.Equal(c.RawIssuer, issuer.RawSubject) || c.CheckSignatureFrom(issuer) != nil:
		return fmt.Errorf("the certificate %.60q was not issued by %.60q", name, issuer.Subject.CommonName)
	case len(c.UnhandledCriticalExtensions) > 0:
		return fmt.Errorf("the certificate %.60q has the unknown critical extension %s", name, c.UnhandledCriticalExtensions[0])
	case at.Before(c.NotBefore) || at.After(c.NotAfter):
		return fmt.Errorf("the certificate %.60q is valid from %s to %s, not on %s", name, date(c.NotBefore), date(c.NotAfter), date(at))
	}
	return nil
}

func date(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// signedBy reports whether a signature, r and s, is a key's over a message.
func signedBy(key any, message, signature []byte) bool {
	public, ok := key.(*ecdsa.PublicKey)
	if !ok || len(signature) != signatureSize {
		return false
	}
	digest := sha256.Sum256(message)
	return ecdsa.Verify(public, digest[:], new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:]))
}

// checkSignatures verifies the links from the PCK to the guest's report.
func (q *quote) checkSignatures(pck *x509.Certificate) error {
	if !signedBy(pck.PublicKey, q.enclave, q.enclaveSignature) {
		return errors.New("the CPU's key (PCK) did not sign the report of the quoting enclave")
	}
	bound := sha256.Sum256(slices.Concat(q.key, q.authentication))
	if data := q.enclave.data(); !bytes.Equal(data[:len(bound)], bound[:]) || !zero(data[len(bound):]) {
		return errors.New("the report of the quoting enclave does not bind the attestation key")
	}
	const uncompressed = 4
	key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), append([]byte{uncompressed}, q.key...))
	if err != nil || !signedBy(key, q.signed, q.signature) {
		return errors.New("the attestation key did not sign the quote")
	}
	return nil
}

// cpu is what the certificate of the PCK says about its CPU (Intel SGX PCK Certificate and
// Certificate Revocation List Profile Specification).
type cpu struct {
	family, pceID string // hex
	components    [16]int
	pceSVN        int
}

// sgxOID is the extension of a PCK's certificate, and the arc of its members.
var sgxOID = asn1.ObjectIdentifier{1, 2, 840, 113741, 1, 13, 1}

// member returns a value from a sequence of identifiers and values, or nil.
func member(sequence []byte, below ...int) []byte {
	var all []struct {
		ID    asn1.ObjectIdentifier
		Value asn1.RawValue
	}
	if !decode(sequence, &all) {
		return nil
	}
	for _, m := range all {
		if m.ID.Equal(append(slices.Clone(sgxOID), below...)) {
			return m.Value.FullBytes
		}
	}
	return nil
}

func decode(der []byte, to any) bool {
	rest, err := asn1.Unmarshal(der, to)
	return err == nil && len(rest) == 0
}

func cpuOf(pck *x509.Certificate) (c cpu, err error) {
	const tcbArc, pceIDArc, familyArc, pceSVNArc = 2, 3, 4, 17
	var all, family, pceID []byte
	for _, e := range pck.Extensions {
		if e.Id.Equal(sgxOID) {
			all = e.Value
		}
	}
	tcb := member(all, tcbArc)
	ok := decode(member(all, familyArc), &family) && len(family) == 6 && decode(member(all, pceIDArc), &pceID) &&
		decode(member(tcb, tcbArc, pceSVNArc), &c.pceSVN)
	for i := range c.components {
		ok = ok && decode(member(tcb, tcbArc, i+1), &c.components[i])
	}
	if !ok {
		return c, errors.New("the CPU's certificate (PCK) does not name its family and firmware")
	}
	c.family, c.pceID = hex.EncodeToString(family), hex.EncodeToString(pceID)
	return c, nil
}

// Subject says which collateral a quote needs.
type Subject struct {
	// Family is the FMSPC, 12 hex digits.
	Family string
	// Authority issued the PCK's certificate: "platform" or "processor".
	Authority string
}

// SubjectOf returns which collateral a quote needs. It verifies nothing.
func SubjectOf(quote []byte) (Subject, error) {
	q, err := parseQuote(quote)
	if err != nil {
		return Subject{}, err
	}
	certs, err := parseChain(q.chain)
	if err != nil {
		return Subject{}, err
	}
	c, err := cpuOf(certs.pck)
	if certs.issuer.Subject.CommonName == "Intel SGX PCK Processor CA" {
		return Subject{c.family, "processor"}, err
	}
	return Subject{c.family, "platform"}, err
}
