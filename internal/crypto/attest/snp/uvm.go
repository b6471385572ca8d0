package snp

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"synod/internal/crypto/cose"
)

const (
	// uvmMax bounds the endorsements of a utility VM, in bytes; they have 11 KB.
	uvmMax = 64 << 10
	// chainMax bounds the certificates within.
	chainMax = 8
)

// UVM identifies the endorsement of a utility VM. DID is the endorser as did:x509, Feed the
// name of the image, and SVN its security version.
type UVM struct{ DID, Feed, SVN string }

// UVMRoot is an endorser that is trusted for one image: what a feed in a row of
// public:ccf.gov.nodes.snp.uvm_endorsements says.
type UVMRoot struct {
	DID, Feed string
	SVN       uint64 // the lowest security version
}

const azureDID = "did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1."

// uvmRoots are CCF's defaults: Azure's containers, and its Kubernetes.
var uvmRoots = []UVMRoot{
	{azureDID + "2", "ContainerPlat-AMD-UVM", 100},
	{azureDID + "5", "ConfAKS-AMD-UVM", 1},
}

func (u UVM) among(roots []UVMRoot, svn uint64) bool {
	return slices.ContainsFunc(roots, func(r UVMRoot) bool { return r.DID == u.DID && r.Feed == u.Feed && r.SVN <= svn })
}

// VerifyUVM checks the endorsements of the utility VM with this measurement. They are a
// COSE_Sign1 message from one of the endorsers that CCF trusts. As in CCF, the time is not
// checked.
func VerifyUVM(message, measurement []byte) (UVM, error) {
	return VerifyUVMBy(message, measurement, uvmRoots)
}

// VerifyUVMBy is like VerifyUVM and trusts only these endorsers.
func VerifyUVMBy(message, measurement []byte, roots []UVMRoot) (u UVM, err error) {
	if len(message) > uvmMax {
		return u, fmt.Errorf("the UVM endorsements have %d bytes, more than %d", len(message), uvmMax)
	}
	m, err := cose.Parse(message)
	if err != nil {
		return u, err
	}
	claims, err := readUVMClaims(m)
	if err != nil {
		return u, err
	}
	u = claims.UVM
	if err := checkUVMSignature(m, u, roots); err != nil {
		return u, err
	}
	svn := claims.svn
	if claims.inHeader {
		err = checkUVMMeasurement(m, measurement)
	} else {
		u.SVN, svn, err = checkUVMPayload(m, measurement)
	}
	if err != nil {
		return u, err
	}
	if !u.among(roots, svn) {
		return u, errUVMUnknown(u)
	}
	return u, nil
}

// uvmClaims is what the protected header says. Nothing of it is believed yet.
type uvmClaims struct {
	UVM
	svn      uint64
	inHeader bool // SVN is from the header, not from the payload
}

// Labels of the present form: CWT claims in the header (RFC 9597), with their issuer and
// subject (RFC 8392), and the type of what the payload is a digest of.
const (
	labelCWT         = int64(15)
	labelPreimage    = int64(259)
	labelContentType = int64(3)
	claimIssuer      = int64(1)
	claimSubject     = int64(2)
	claimSVN         = "svn"
)

// readUVMClaims reads both forms. Images since 0.2.10 have issuer, feed and security
// version as CWT claims; before, issuer and feed were headers of their own, and the
// payload had the version.
func readUVMClaims(m *cose.Message) (c uvmClaims, err error) {
	claims, _ := m.Header[labelCWT].(map[any]any)
	version, present := claims[claimSVN]
	if !present {
		if c.DID, _, err = m.Text("iss"); err == nil {
			c.Feed, _, err = m.Text("feed")
		}
		return c, err
	}
	c.inHeader = true
	var hasIssuer, hasFeed bool
	c.DID, hasIssuer = claims[claimIssuer].(string)
	c.Feed, hasFeed = claims[claimSubject].(string)
	if !hasIssuer || !hasFeed {
		return c, errors.New("the CWT claims of the UVM endorsements lack the issuer (1) or the subject (2) as text")
	}
	switch n := version.(type) {
	case uint64:
		c.svn = n
	case int64:
		if n < 0 {
			return c, fmt.Errorf("the CWT claim svn of the UVM endorsements is negative: %d", n)
		}
		c.svn = uint64(n)
	default:
		return c, errors.New("the CWT claim svn of the UVM endorsements is not an unsigned integer")
	}
	c.SVN = strconv.FormatUint(c.svn, 10)
	return c, nil
}

func errUVMUnknown(u UVM) error {
	if u.SVN == "" { // of an unknown endorser: the payload has the version, and was not read
		return fmt.Errorf("UVM endorsements did %.120s, feed %.40s do not match any of the known UVM roots of trust", u.DID, u.Feed)
	}
	return fmt.Errorf("UVM endorsements did %.120s, feed %.40s, svn %.20s do not match any of the known UVM roots of trust", u.DID, u.Feed, u.SVN)
}

// checkUVMSignature checks that the message's certificates are what its DID
// says, and that the first of them signed the message.
func checkUVMSignature(m *cose.Message, u UVM, roots []UVMRoot) error {
	if !slices.ContainsFunc(roots, func(r UVMRoot) bool { return r.DID == u.DID }) {
		return errUVMUnknown(u)
	}
	_, err := VerifyIssued(m, u.DID)
	return err
}

// VerifyIssued checks that the holder of a did:x509 has signed a message. It returns the
// certificates of the message, the signer's first. They may have expired since.
func VerifyIssued(m *cose.Message, issuer string) ([]*x509.Certificate, error) {
	did, err := parseDID(issuer)
	if err != nil {
		return nil, err
	}
	certs, err := messageChain(m)
	if err != nil {
		return nil, err
	}
	if err := did.resolve(certs); err != nil {
		return nil, err
	}
	if !signedBy(m, certs[0].PublicKey) {
		return nil, errors.New("Signature verification failed")
	}
	return certs, nil
}

// labelChain is x5chain (RFC 9360).
const labelChain = int64(33)

// messageChain reads the message's certificates; the first is the signer's.
func messageChain(m *cose.Message) ([]*x509.Certificate, error) {
	list, ok := m.Header[labelChain].([]any)
	if !ok || len(list) < 2 || len(list) > chainMax {
		return nil, fmt.Errorf("x5chain in COSE header is not an array of 2 to %d certificates", chainMax)
	}
	certs := make([]*x509.Certificate, len(list))
	for i, item := range list {
		der, ok := item.([]byte)
		if !ok {
			return nil, errors.New("Next item in x5chain was not of type byte string")
		}
		var err error
		if certs[i], err = parseCertificate(der); err != nil {
			return nil, fmt.Errorf("certificate %d of x5chain: %w", i+1, err)
		}
	}
	return certs, nil
}

// signedBy checks the signature: RSA-PSS (RFC 8230) or ECDSA.
func signedBy(m *cose.Message, key any) bool {
	switch k := key.(type) {
	case *ecdsa.PublicKey:
		return m.Verify(k, nil) == nil
	case *rsa.PublicKey:
		hash, ok := map[int64]crypto.Hash{-37: crypto.SHA256, -38: crypto.SHA384, -39: crypto.SHA512}[m.Alg]
		if !ok || m.Detached {
			return false
		}
		h := hash.New()
		h.Write(m.ToBeSigned())
		return rsa.VerifyPSS(k, hash, h.Sum(nil), m.Signature, &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash}) == nil
	default:
		return false
	}
}

func checkUVMType(contentType any) error {
	if contentType != "application/json" {
		return fmt.Errorf("Unexpected payload content type %.40v, expected application/json", contentType)
	}
	return nil
}

func errUVMMeasurement(launch string, measurement []byte) error {
	return fmt.Errorf("Launch measurement in UVM endorsements payload %.96s is not equal to UVM attestation measurement %x", launch, measurement)
}

// checkUVMMeasurement compares the payload of the present form, which is the measurement
// itself.
func checkUVMMeasurement(m *cose.Message, measurement []byte) error {
	if err := checkUVMType(m.Header[labelPreimage]); err != nil {
		return err
	}
	if !bytes.Equal(m.Payload, measurement) {
		return errUVMMeasurement(hex.EncodeToString(m.Payload[:min(len(m.Payload), len(measurement))]), measurement)
	}
	return nil
}

// checkUVMPayload compares the measurement and returns the security version,
// which is a number or the text of one.
func checkUVMPayload(m *cose.Message, measurement []byte) (text string, svn uint64, err error) {
	if err := checkUVMType(m.Header[labelContentType]); err != nil {
		return "", 0, err
	}
	var payload map[string]json.RawMessage
	if json.Unmarshal(m.Payload, &payload) != nil {
		return "", 0, errors.New("the UVM endorsements' payload is not a JSON object")
	}
	var launch string
	if json.Unmarshal(payload["x-ms-sevsnpvm-launchmeasurement"], &launch) != nil {
		return "", 0, errors.New("no launch measurement in UVM endorsements payload")
	}
	if want := hex.EncodeToString(measurement); launch != want {
		return "", 0, errUVMMeasurement(launch, measurement)
	}
	text = string(bytes.TrimSpace(payload["x-ms-sevsnpvm-guestsvn"]))
	var quoted string
	if json.Unmarshal(payload["x-ms-sevsnpvm-guestsvn"], &quoted) == nil {
		text = quoted
	}
	if svn, err = strconv.ParseUint(text, 10, 64); err != nil {
		return "", 0, fmt.Errorf("Unable to parse sevsnpvm_guest_svn value %.20s to unsigned in UVM endorsements payload", text)
	}
	return text, svn, nil
}
