package simulated

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/attest/snp"
)

// Root is what AMD's root key (ARK) and Intel's are to real chips.
type Root struct {
	key    *rsa.PrivateKey
	ark    *x509.Certificate
	ask    *x509.Certificate
	askKey *rsa.PrivateKey
	intel  intel
}

const rsaBits = 2048 // AMD's have 4096; these take a twentieth of the time

// NewRoot makes a root with new keys.
func NewRoot() (*Root, error) {
	key, err := rsa.GenerateKey(rand.Reader, rsaBits)
	if err != nil {
		return nil, fmt.Errorf("make a simulated root: %w", err)
	}
	return rootOf(key)
}

// ParseRoot returns the root that PEM was called on: simulated chips of several processes
// can share one.
func ParseRoot(text []byte) (*Root, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("a simulated root is not PEM")
	}
	key, err := x509.ParsePKCS1PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read a simulated root: %w", err)
	}
	return rootOf(key)
}

// PEM returns the root's private key.
func (r *Root) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(r.key)})
}

func rootOf(key *rsa.PrivateKey) (*Root, error) {
	r := &Root{key: key}
	var err error
	if r.askKey, err = rsa.GenerateKey(rand.Reader, rsaBits); err != nil {
		return nil, fmt.Errorf("make a simulated root: %w", err)
	}
	if r.intel, err = newIntel(x509.MarshalPKCS1PrivateKey(key)); err != nil {
		return nil, err
	}
	ca := func(name string, serial int64) *x509.Certificate {
		c := template(name, serial)
		c.BasicConstraintsValid, c.IsCA, c.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
		return c
	}
	ark := ca("ARK-Simulated", 1)
	if r.ark, err = issue(ark, ark, key.Public(), key); err != nil {
		return nil, err
	}
	r.ask, err = issue(ca("SEV-Simulated", 2), r.ark, r.askKey.Public(), key)
	return r, err
}

// TrustsSimulatedRoot reports whether a key is this root's. It makes Root a snp.Roots.
func (r *Root) TrustsSimulatedRoot(p snp.Product, key [sha256.Size]byte) bool {
	return Trusted(r.Fingerprints()).TrustsSimulatedRoot(p, key)
}

// Fingerprints returns the text of a Trusted for this root.
func (r *Root) Fingerprints() string {
	return fmt.Sprintf("%x,%x", sha256.Sum256(r.ark.RawSubjectPublicKeyInfo), sha256.Sum256(r.intel.root.cert.RawSubjectPublicKeyInfo))
}

// Trusted is a snp.Roots without private keys: the SHA-256 of public ones, in hex, with commas
// between them.
type Trusted string

// TrustsSimulatedRoot reports whether the list has a key.
func (t Trusted) TrustsSimulatedRoot(_ snp.Product, key [sha256.Size]byte) bool {
	return slices.Contains(strings.Split(string(t), ","), hex.EncodeToString(key[:]))
}

// RevocationList returns a list in DER, current from one hour ago until next. It revokes the
// key that issues the chips' certificates if issuer is set.
func (r *Root) RevocationList(next time.Time, issuer bool) ([]byte, error) {
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now().Add(-time.Hour), NextUpdate: next}
	if next.Before(list.ThisUpdate) {
		list.ThisUpdate = next.Add(-time.Hour)
	}
	if issuer {
		list.RevokedCertificateEntries = []x509.RevocationListEntry{{SerialNumber: r.ask.SerialNumber, RevocationTime: list.ThisUpdate}}
	}
	return x509.CreateRevocationList(rand.Reader, list, r.ark, r.key)
}

// Model describes a chip.
type Model struct {
	// CPUFamily, CPUModel and CPUStepping select the product; all zero is Milan.
	CPUFamily, CPUModel, CPUStepping uint8
	// TCB is the version of the chip's firmware, which its certificate has too.
	TCB snp.TCB
	// ID identifies the chip. Products since Turin use 8 bytes.
	ID [64]byte
	// Provider, if set, is the name of the cloud provider whose key (VLEK) signs in place of
	// the chip's own.
	Provider string
	// PlatformInfo has the flags of the machine.
	PlatformInfo uint64
	// LaunchMitigations and Mitigations are the mitigation vectors at the guest's start, and now.
	LaunchMitigations, Mitigations uint64
}

// Chip signs reports.
type Chip struct {
	Model
	key          *ecdsa.PrivateKey
	endorsements []byte
}

// tcbParts has the places in a TCB and the certificate's extensions for them.
func tcbParts(p snp.Product) map[int]int {
	if p == snp.Turin {
		return map[int]int{0: 9, 1: 1, 2: 2, 3: 3, 7: 8}
	}
	return map[int]int{0: 1, 1: 2, 6: 3, 7: 8}
}

// NewChip makes a chip with a new key.
func (r *Root) NewChip(m Model) (*Chip, error) {
	if m.CPUFamily == 0 {
		m.CPUFamily, m.CPUModel, m.CPUStepping = 0x19, 0x01, 0x01
	}
	product, err := (&snp.Report{CPUFamily: m.CPUFamily, CPUModel: m.CPUModel}).Product()
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a simulated chip: %w", err)
	}
	leaf := template("SEV-VCEK", 0)
	extend := func(value []byte, arcs ...int) {
		oid := append(asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 3704, 1}, arcs...)
		leaf.ExtraExtensions = append(leaf.ExtraExtensions, pkix.Extension{Id: oid, Value: value})
	}
	for place, arc := range tcbParts(product) {
		version, err := asn1.Marshal(int(m.TCB[place]))
		if err != nil {
			return nil, err
		}
		extend(version, 3, arc)
	}
	switch {
	case m.Provider != "":
		leaf.Subject.CommonName = "SEV-VLEK"
		name, err := asn1.MarshalWithParams(m.Provider, "ia5")
		if err != nil {
			return nil, err
		}
		extend(name, 5)
	case product == snp.Turin:
		extend(m.ID[:8], 4)
	default:
		extend(m.ID[:], 4)
	}
	cert, err := issue(leaf, r.ask, key.Public(), r.askKey)
	if err != nil {
		return nil, err
	}
	c := &Chip{Model: m, key: key}
	for _, x := range []*x509.Certificate{cert, r.ask, r.ark} {
		c.endorsements = append(c.endorsements, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: x.Raw})...)
	}
	return c, nil
}

// Endorsements returns the chip's certificates as nodes present them: VCEK, ASK, ARK in PEM.
func (c *Chip) Endorsements() []byte { return slices.Clone(c.endorsements) }

// Guest is what a report says of the guest that requests it.
type Guest struct {
	Measurement [48]byte
	HostData    [32]byte
	// Policy is the launch policy; 0 is that of Azure's containers, 0x3001f.
	Policy uint64
	VMPL   uint32
	// LaunchTCB is the firmware under which the guest was started; zero is the chip's.
	LaunchTCB snp.TCB
}

// Report returns a signed report of version 3, or 5 on Turin.
func (c *Chip) Report(g Guest, data [64]byte) ([]byte, error) {
	b, le := make([]byte, snp.ReportSize), binary.LittleEndian
	b[0] = 3
	if c.CPUFamily == 0x1a || c.LaunchMitigations|c.Mitigations != 0 {
		b[0] = 5
	}
	le.PutUint64(b[0x1f8:], c.LaunchMitigations)
	le.PutUint64(b[0x200:], c.Mitigations)
	g.Policy = cmp.Or(g.Policy, 0x3001f)
	le.PutUint64(b[0x08:], g.Policy)
	le.PutUint64(b[0x40:], c.PlatformInfo)
	le.PutUint32(b[0x30:], g.VMPL)
	le.PutUint32(b[0x34:], 1) // ECDSA on P-384
	if c.Provider != "" {
		b[0x48] = 1 << 2
	} else {
		copy(b[snp.ChipID.From:], c.ID[:])
	}
	copy(b[snp.ReportData.From:], data[:])
	copy(b[snp.Measurement.From:], g.Measurement[:])
	copy(b[snp.HostData.From:], g.HostData[:])
	for _, at := range []int{0x38, 0x180, 0x1e0, 0x1f0} {
		copy(b[at:], c.TCB[:])
	}
	if g.LaunchTCB != (snp.TCB{}) {
		copy(b[0x1f0:], g.LaunchTCB[:])
	}
	b[0x188], b[0x189], b[0x18a] = c.CPUFamily, c.CPUModel, c.CPUStepping
	return b, c.Sign(b)
}

// Sign writes the chip's signature into a report, whatever the report says.
func (c *Chip) Sign(report []byte) error {
	if len(report) != snp.ReportSize {
		return fmt.Errorf("a report has %d bytes, not %d", snp.ReportSize, len(report))
	}
	digest := sha512.Sum384(report[:snp.SignatureR.From])
	r, s, err := ecdsa.Sign(rand.Reader, c.key, digest[:])
	if err != nil {
		return fmt.Errorf("sign a simulated report: %w", err)
	}
	for _, part := range []struct {
		at snp.Span
		n  *big.Int
	}{{snp.SignatureR, r}, {snp.SignatureS, s}} {
		b := part.n.FillBytes(make([]byte, part.at.Size))
		slices.Reverse(b)
		copy(report[part.at.From:], b)
	}
	return nil
}

func template(name string, serial int64) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name}, SignatureAlgorithm: x509.SHA384WithRSAPSS,
		// Long ago, so that tests with recorded evidence can share a clock with these.
		NotBefore: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2050, 1, 1, 0, 0, 0, 0, time.UTC),
	}
}

func issue(c, issuer *x509.Certificate, key crypto.PublicKey, signer crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, c, issuer, key, signer)
	if err != nil {
		return nil, fmt.Errorf("issue %s: %w", c.Subject.CommonName, err)
	}
	return x509.ParseCertificate(der)
}
