package simulated

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"slices"
)

// authority is a certificate with its key.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// intel has what Intel's keys are to real machines.
type intel struct{ root, platform, signer authority }

// newIntel derives the keys from a secret, so that the processes that share a Root share them too.
func newIntel(secret []byte) (i intel, err error) {
	for serial, a := range []struct {
		to   *authority
		name string
	}{{&i.root, "Intel SGX Root CA"}, {&i.platform, "Intel SGX PCK Platform CA"}, {&i.signer, "Intel SGX TCB Signing"}} {
		scalar := sha256.Sum256(append([]byte(a.name), secret...))
		if a.to.key, err = ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar[:]); err != nil {
			return i, fmt.Errorf("make the key of %s: %w", a.name, err)
		}
		c := intelTemplate(a.name, int64(serial)+1)
		if a.to != &i.signer {
			c.IsCA, c.KeyUsage = true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
		}
		if a.to.cert, err = issue(c, cmp.Or(i.root.cert, c), a.to.key.Public(), i.root.key); err != nil {
			return i, err
		}
	}
	return i, nil
}

func intelTemplate(name string, serial int64) *x509.Certificate {
	c := template(name, serial)
	c.SignatureAlgorithm, c.BasicConstraintsValid, c.KeyUsage = x509.ECDSAWithSHA256, true, x509.KeyUsageDigitalSignature
	c.SubjectKeyId, c.CRLDistributionPoints = []byte(name), []string{"https://intel.invalid/IntelSGXRootCA.der"}
	return c
}

func (a authority) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw})
}

// sign returns r and s, 32 bytes each.
func sign(key *ecdsa.PrivateKey, message []byte) ([]byte, error) {
	digest := sha256.Sum256(message)
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	if err != nil {
		return nil, fmt.Errorf("sign with a simulated key: %w", err)
	}
	return append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...), nil
}

// Family is the FMSPC of all simulated CPUs with TDX.
const Family = "00806f050000"

// The versions of a simulated CPU. Its collateral has them as its newest level.
const (
	componentSVN = 3 // each of the 16 of SGX, and the microcode's of TDX
	pceSVN       = 13
	moduleSVN    = 6 // of major version 1
	enclaveSVN   = 4
)

// What identifies Intel's quoting enclave.
const (
	enclaveVendor = "939a7233f79c4ca9940a0db3957f0607"
	enclaveSigner = "DC9E2A7C6F948F17474E34A7FC43ED030F7C1563F1BABDDF6340C82E0E54A8C5"
)

func unhex(constant string) []byte {
	b, _ := hex.DecodeString(constant)
	return b
}

// TDXCPU is a CPU with Intel TDX, and its quoting enclave.
type TDXCPU struct {
	intel       intel
	pck         authority
	attestation *ecdsa.PrivateKey
}

// NewTDXCPU makes a CPU with new keys.
func (r *Root) NewTDXCPU() (c *TDXCPU, err error) {
	c = &TDXCPU{intel: r.intel}
	for _, key := range []**ecdsa.PrivateKey{&c.pck.key, &c.attestation} {
		if *key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			return nil, fmt.Errorf("make a simulated CPU: %w", err)
		}
	}
	type member struct {
		ID    asn1.ObjectIdentifier
		Value any
	}
	oid := func(arcs ...int) asn1.ObjectIdentifier { return append([]int{1, 2, 840, 113741, 1, 13, 1}, arcs...) }
	var tcb []member
	for i := range 16 {
		tcb = append(tcb, member{oid(2, i+1), componentSVN})
	}
	tcb = append(tcb, member{oid(2, 17), pceSVN}, member{oid(2, 18), slices.Repeat([]byte{componentSVN}, 16)})
	extension, err := asn1.Marshal([]member{
		{oid(1), make([]byte, 16)}, {oid(2), tcb}, {oid(3), []byte{0, 0}}, {oid(4), unhex(Family)}, {oid(5), asn1.Enumerated(1)},
	})
	if err != nil {
		return nil, err
	}
	leaf := intelTemplate("Intel SGX PCK Certificate", 0)
	leaf.SerialNumber, leaf.ExtraExtensions = nil, []pkix.Extension{{Id: oid(), Value: extension}} // a random number
	c.pck.cert, err = issue(leaf, r.intel.platform.cert, c.pck.key.Public(), r.intel.platform.key)
	return c, err
}

// TD is what a quote says of its guest.
type TD struct {
	MRTD     [48]byte
	RTMR     [4][48]byte
	ConfigID [48]byte
	// Debug lets the host read the guest's memory.
	Debug bool
	// Version is that of the quote: 4, which is also the default, or 5 with a report of TDX 1.5.
	Version int
	// Extended adds the extension of TDX 1.5 (body type 4) to a quote of version 5.
	Extended bool
}

// Quote returns a signed quote.
func (c *TDXCPU) Quote(td TD, data [64]byte) ([]byte, error) {
	return c.EditedQuote(td, data, func(_, _ []byte) {})
}

// EditedQuote is like Quote. edit can change the reports of the guest and of the quoting enclave
// before they are signed.
func (c *TDXCPU) EditedQuote(td TD, data [64]byte, edit func(body, enclave []byte)) ([]byte, error) {
	le := binary.LittleEndian
	header := slices.Concat([]byte{4, 0, 2, 0, 0x81, 0, 0, 0, 0, 0, 0, 0}, unhex(enclaveVendor), make([]byte, 20))
	body := make([]byte, 584)
	copy(body, []byte{moduleSVN, 1, componentSVN})
	body[123] = 1 << 4 // SEPT_VE_DISABLE
	if td.Debug {
		body[120] = 1
	}
	copy(body[136:], td.MRTD[:])
	copy(body[184:], td.ConfigID[:])
	for i, r := range td.RTMR {
		copy(body[328+48*i:], r[:])
	}
	copy(body[520:], data[:])
	switch td.Version {
	case 0, 4:
	case 5:
		header[0] = 5
		kind, size := uint16(3), uint32(648)
		if td.Extended {
			kind, size = 4, 885
		}
		header, body = le.AppendUint32(le.AppendUint16(header, kind), size), slices.Concat(body, body[:16], make([]byte, size-600))
	default:
		return nil, fmt.Errorf("a simulated quote has version 4 or 5, not %d", td.Version)
	}
	key, err := c.attestation.PublicKey.Bytes()
	if err != nil {
		return nil, err
	}
	key = key[1:] // x and y
	authentication := []byte("32 bytes that the enclave chose.")
	bound := sha256.Sum256(slices.Concat(key, authentication))
	enclave := make([]byte, 384)
	enclave[48], enclave[256], enclave[258] = 0x15, 2, enclaveSVN // attributes, product, version
	copy(enclave[128:], unhex(enclaveSigner))
	copy(enclave[320:], bound[:])
	edit(body, enclave)

	signed := slices.Concat(header, body)
	signature, err := sign(c.attestation, signed)
	if err != nil {
		return nil, err
	}
	enclaveSignature, err := sign(c.pck.key, enclave)
	if err != nil {
		return nil, err
	}
	sized := func(parts ...[]byte) []byte {
		b := slices.Concat(parts...)
		return append(le.AppendUint32(nil, uint32(len(b))), b...) //nolint:gosec // 4 KB
	}
	chain := sized(c.pck.pem(), c.intel.platform.pem(), c.intel.root.pem(), []byte{0})
	certification := sized(enclave, enclaveSignature, []byte{32, 0}, authentication, []byte{5, 0}, chain)
	return append(signed, sized(signature, key, []byte{6, 0}, certification)...), nil
}
