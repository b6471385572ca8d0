package tdx

import (
	"bytes"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Collateral is what Intel says of one family of CPUs: responses of its Provisioning Certification
// Service, version 4. A node's has all parts. A user's may lack both revocation lists.
type Collateral struct {
	TCBInfo    []byte // /tdx/certification/v4/tcb?fmspc=FAMILY
	QEIdentity []byte // /tdx/certification/v4/qe/identity
	Signer     []byte // of these two, in DER: the first certificate in their headers *-Issuer-Chain
	PCKCRL     []byte // /sgx/certification/v4/pckcrl?ca=platform&encoding=der
	RootCRL    []byte // https://certificates.trustedservices.intel.com/IntelSGXRootCA.der
}

// CollateralMax limits encoded collateral, in bytes; it has about 8 KB.
const CollateralMax = 256 << 10

// collateralMagic begins encoded collateral. Its last byte is the version.
const collateralMagic = "TDX\x01"

var (
	// ErrExpired means that Intel has promised newer collateral for the time of the check.
	ErrExpired = errors.New("the collateral has expired")
	// ErrRejected means that Intel's collateral has the machine as revoked, or as not up to date.
	ErrRejected = errors.New("the collateral rejects this machine")
	// ErrOutOfDate is part of the errors for the one status that a GracePeriod can accept.
	ErrOutOfDate = errors.New("the TCB status OutOfDate")
)

func (c *Collateral) parts() []*[]byte {
	return []*[]byte{&c.TCBInfo, &c.QEIdentity, &c.Signer, &c.PCKCRL, &c.RootCRL}
}

// Encode returns the endorsements of a quote: "TDX", the byte 1, and the five parts in their
// order, each after its length in 4 bytes, little-endian.
func (c *Collateral) Encode() []byte {
	b := []byte(collateralMagic)
	for _, part := range c.parts() {
		b = append(binary.LittleEndian.AppendUint32(b, uint32(len(*part))), *part...) //nolint:gosec // readers refuse far less
	}
	return b
}

// ParseCollateral reads what Encode returns, and verifies nothing. No part may be empty: a host
// would leave out the list that revokes its CPU.
func ParseCollateral(b []byte) (*Collateral, error) {
	if len(b) > CollateralMax {
		return nil, fmt.Errorf("the collateral has %d bytes, more than %d", len(b), CollateralMax)
	}
	rest, ok := bytes.CutPrefix(b, []byte(collateralMagic))
	r, c := reader{b: rest}, &Collateral{}
	for _, part := range c.parts() {
		*part = r.sized()
		ok = ok && len(*part) > 0
	}
	if !ok || !r.done() {
		return nil, errors.New("the endorsements are not Intel's collateral as a node encodes it, with all five parts")
	}
	return c, nil
}

// Issued returns the date of the newest part, unverified. It is zero if no part has a date.
func (c *Collateral) Issued() time.Time {
	var info, identity header
	_, _, _ = signedMember(c.TCBInfo, "tcbInfo", &info)
	_, _, _ = signedMember(c.QEIdentity, "enclaveIdentity", &identity)
	issued := later(info.Issued, identity.Issued)
	for _, der := range [][]byte{c.PCKCRL, c.RootCRL} {
		if list, err := x509.ParseRevocationList(der); err == nil {
			issued = later(issued, list.ThisUpdate)
		}
	}
	return issued
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// family returns the family that the collateral claims to be about, or "".
func (c *Collateral) family() string {
	var info tcbInfo
	_, _, _ = signedMember(c.TCBInfo, "tcbInfo", &info)
	return fmt.Sprintf("%x", info.Family)
}

func (c *Collateral) hasLists() bool { return len(c.PCKCRL)+len(c.RootCRL) > 0 }

// signedMember decodes a member of a response. It returns the bytes that it has decoded, and their
// signature. So no other spelling of the member can be used in place of the signed one.
func signedMember(response []byte, name string, to any) (signed, signature []byte, err error) {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(response, &all); err != nil {
		return nil, nil, err
	}
	var s hexBytes
	if err := json.Unmarshal(all["signature"], &s); err != nil {
		return nil, nil, fmt.Errorf("its signature: %w", err)
	}
	return all[name], s, json.Unmarshal(all[name], to)
}

// verified is collateral that Intel has signed, and that revokes none of a quote's certificates.
type verified struct {
	info     tcbInfo
	identity qeIdentity
	expires  time.Time
}

// signerName is the one certificate below the root that may sign collateral.
const signerName = "Intel SGX TCB Signing"

// verify checks the collateral with the verified certificates of a quote. Collateral that is
// newer than the time is accepted: clocks differ, and it is no weaker.
func (c *Collateral) verify(certs chain, at time.Time) (*verified, error) {
	if len(c.Signer) == 0 {
		return nil, errors.New("the certificate that signs Intel's collateral is missing: it is in the header TCB-Info-Issuer-Chain")
	}
	signer, err := parseCertificate(c.Signer)
	if err != nil {
		return nil, fmt.Errorf("the certificate that signs the collateral: %w", err)
	}
	if signer.Subject.CommonName != signerName {
		return nil, fmt.Errorf("the certificate %.60q may not sign collateral, only %q", signer.Subject.CommonName, signerName)
	}
	v := &verified{expires: signer.NotAfter}
	for _, part := range []struct {
		name     string
		response []byte
		to       any
	}{{"tcbInfo", c.TCBInfo, &v.info}, {"enclaveIdentity", c.QEIdentity, &v.identity}} {
		signed, signature, err := signedMember(part.response, part.name, part.to)
		if err != nil {
			return nil, fmt.Errorf("the collateral's %s is missing or malformed: %.200s", part.name, err.Error())
		}
		if !signedBy(signer.PublicKey, signed, signature) {
			return nil, fmt.Errorf("the collateral's %s was not signed by Intel", part.name)
		}
	}
	ends := []time.Time{v.info.NextUpdate, v.identity.NextUpdate}
	if c.hasLists() {
		if len(c.PCKCRL) == 0 || len(c.RootCRL) == 0 {
			return nil, errors.New("want both revocation lists, of Intel's root and of the authority for CPUs, or none")
		}
		rootEnd, err := checkList(c.RootCRL, certs.root, certs.issuer, signer)
		if err != nil {
			return nil, err
		}
		pckEnd, err := checkList(c.PCKCRL, certs.issuer, certs.pck)
		if err != nil {
			return nil, err
		}
		ends = append(ends, rootEnd, pckEnd)
	}
	for _, end := range ends {
		if end.Before(v.expires) {
			v.expires = end
		}
	}
	if at.After(v.expires) {
		return nil, fmt.Errorf("%w: it was valid until %s, and the time of the check is %s: get the current one", ErrExpired, date(v.expires), date(at))
	}
	return v, checkIssued(signer, certs.root, later(at, signer.NotBefore))
}

// checkList checks that an issuer's list revokes none of its certificates, and returns when the
// list ends.
func checkList(der []byte, issuer *x509.Certificate, certs ...*x509.Certificate) (time.Time, error) {
	list, err := x509.ParseRevocationList(der)
	if err != nil {
		return time.Time{}, fmt.Errorf("the revocation list of %s: %w", issuer.Subject.CommonName, err)
	}
	if !bytes.Equal(list.RawIssuer, issuer.RawSubject) || list.CheckSignatureFrom(issuer) != nil {
		return time.Time{}, fmt.Errorf("the revocation list of %s was not signed by it", issuer.Subject.CommonName)
	}
	for _, entry := range list.RevokedCertificateEntries {
		for _, c := range certs {
			if entry.SerialNumber.Cmp(c.SerialNumber) == 0 {
				return time.Time{}, fmt.Errorf("%w: the certificate %s (serial number %x) was revoked on %s", ErrRejected, c.Subject.CommonName, c.SerialNumber, date(entry.RevocationTime))
			}
		}
	}
	return list.NextUpdate, nil
}
