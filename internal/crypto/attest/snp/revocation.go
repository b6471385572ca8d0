package snp

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strconv"
	"time"

	"synod/internal/crypto/identity"
)

// revocationListMax bounds a list, in bytes; AMD's have less than 1 KB.
const revocationListMax = 1 << 20

// Revocation selects what a verifier does without a current revocation list of a report's root.
// Certificates that a list revokes are always refused, also if the list is out of date.
type Revocation int

// The choices.
const (
	RevocationIfGiven  Revocation = iota // refuses the report if there are any lists
	RevocationIfKnown                    // accepts the report, and marks the step as skipped
	RevocationRequired                   // refuses the report
)

// revokedError says that a list revokes a certificate.
type revokedError struct{ error }

// checkRevocation looks for the certificates of a chain in the lists. The result is false if there
// was nothing to do.
func (v Verifier) checkRevocation(chain [3]*x509.Certificate, now time.Time) (Step, bool) {
	if v.Revocation == RevocationIfGiven && len(v.RevocationLists) == 0 {
		return Step{}, false
	}
	err := checkRevoked(chain, v.RevocationLists, now)
	if _, revoked := errors.AsType[revokedError](err); err != nil && !revoked && v.Revocation == RevocationIfKnown {
		return Step{Check: CheckRevocation, Skipped: true, Detail: err.Error()}, true
	}
	return Step{Check: CheckRevocation, Err: err}, true
}

// checkRevoked returns nil if a current list of the chain's root revokes none of its certificates.
// AMD publishes the lists at https://kdsintf.amd.com/vcek/v1/{product}/crl.
func checkRevoked(chain [3]*x509.Certificate, lists [][]byte, now time.Time) error {
	root := chain[2]
	missing, found := fmt.Errorf("none of the revocation lists is of %s", root.Subject.CommonName), false
	for i, b := range lists {
		list, err := parseRevocationList(b)
		if err == nil && !bytes.Equal(list.RawIssuer, root.RawSubject) {
			continue
		}
		if err == nil {
			err = checkListSignature(list, root)
		}
		if err != nil {
			missing = fmt.Errorf("revocation list %d%w", i+1, err)
			continue
		}
		for _, entry := range list.RevokedCertificateEntries {
			for _, c := range chain {
				if entry.SerialNumber.Cmp(c.SerialNumber) == 0 && bytes.Equal(c.RawIssuer, list.RawIssuer) {
					return revokedError{fmt.Errorf("the certificate %s (serial number %x) was revoked on %s", c.Subject.CommonName, c.SerialNumber, entry.RevocationTime.UTC().Format(time.RFC3339))}
				}
			}
		}
		if !Current(list, now) {
			missing = fmt.Errorf("revocation list %d is valid from %s to %s: fetch the current one",
				i+1, list.ThisUpdate.UTC().Format(time.RFC3339), list.NextUpdate.UTC().Format(time.RFC3339))
			continue
		}
		found = true
	}
	if found {
		return nil
	}
	return missing
}

func parseRevocationList(b []byte) (*x509.RevocationList, error) {
	if len(b) > revocationListMax {
		return nil, fmt.Errorf(" has %d bytes, more than %d", len(b), revocationListMax)
	}
	if block, _ := pem.Decode(b); block != nil {
		b = block.Bytes
	}
	list, err := x509.ParseRevocationList(b)
	if err != nil {
		return nil, fmt.Errorf(": %w", err)
	}
	return list, nil
}

func checkListSignature(list *x509.RevocationList, root *x509.Certificate) error {
	if err := list.CheckSignatureFrom(root); err != nil {
		return fmt.Errorf(" was not signed by %s: %w", root.Subject.CommonName, err)
	}
	return nil
}

// Current reports whether now lies in the validity of a list.
func Current(list *x509.RevocationList, now time.Time) bool {
	return !now.Before(list.ThisUpdate) && (list.NextUpdate.IsZero() || !now.After(list.NextUpdate))
}

// VerifyRevocationList returns a list in DER or PEM, if the root key of the product signed it. The
// root's certificate is the last one in certs (PEM). roots are for simulated chips; nil elsewhere.
func VerifyRevocationList(p Product, list, certs []byte, roots Roots) (*x509.RevocationList, error) {
	parsed, err := parseRevocationList(list)
	if err != nil {
		return nil, fmt.Errorf("the revocation list of %s%w", p, err)
	}
	var root *x509.Certificate
	for _, der := range identity.CertsDER(certs) {
		if root, err = parseCertificate(der); err != nil {
			return nil, fmt.Errorf("the root certificate of %s: %w", p, err)
		}
	}
	if root == nil {
		return nil, fmt.Errorf("the root certificate of %s is missing", p)
	}
	if !trustsRoot(p, root, roots) {
		return nil, fmt.Errorf("the key of %s is not the root key of %s", root.Subject.CommonName, p)
	}
	if err := checkListSignature(parsed, root); err != nil {
		return nil, fmt.Errorf("the revocation list of %s%w", p, err)
	}
	return parsed, nil
}

// trustsRoot reports whether a certificate has the root key of a product.
func trustsRoot(p Product, root *x509.Certificate, more Roots) bool {
	key := sha256.Sum256(root.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(key[:]) == rootKeys[p] || more != nil && more.TrustsSimulatedRoot(p, key)
}

// ProductOf returns the product of a CPU by its CPUID, as Report.CPUID writes it.
func ProductOf(cpuid string) (Product, error) {
	eax, err := strconv.ParseUint(cpuid, 16, 32)
	if err != nil {
		return "", fmt.Errorf("%.20q is not a CPUID of 8 hexadecimal digits", cpuid)
	}
	r := Report{CPUFamily: uint8(eax>>8&0xf + eax>>20&0xff), CPUModel: uint8(eax>>12&0xf0 | eax>>4&0xf)} //nolint:gosec // takes single bytes of the number
	return r.Product()
}
