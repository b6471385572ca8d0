package snp

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// endorsementsMax bounds the certificates of a chip, in bytes; AMD's have 6.5 KB.
const endorsementsMax = 64 << 10

// rootKeys are the SHA-256 of AMD's root keys (ARK), as SubjectPublicKeyInfo.
// They are at https://kdsintf.amd.com/vcek/v1/{product}/cert_chain.
var rootKeys = map[Product]string{
	Milan: "9f056bee44377e29308cb5ffa895bdfb62d18881fa6bed8d6f075b0204089cb9",
	Genoa: "429a69c9422aa258ee4d8db5fcda9c6470ef15f8cd5a9cebd6cbc7d90b863831",
	Turin: "4f125410563a2ab9a50356f9243f6fe0b6f73de98603f53f90339c70e9d7ad08",
}

// Roots are root keys that are trusted besides AMD's: those of simulated chips. Only
// package attest/simulated has an implementation. No release binary links that package, and a
// test checks this.
type Roots interface {
	// TrustsSimulatedRoot reports whether a product's root key is trusted, by the SHA-256 of
	// its SubjectPublicKeyInfo.
	TrustsSimulatedRoot(p Product, key [sha256.Size]byte) bool
}

// Verifier verifies reports. The zero value accepts what CCF accepts.
type Verifier struct {
	// Roots are for simulated chips in tests; nil elsewhere.
	Roots Roots
	// VLEK also accepts reports that were signed with a key that AMD gave to a cloud provider
	// for many chips. Such a report does not identify its chip.
	VLEK bool
	// VMPLMax is the least privileged level that may have requested the report; nil is 3, the
	// lowest that a guest has.
	VMPLMax *uint32
	// RevocationLists are AMD's, each in DER or PEM.
	RevocationLists [][]byte
	// Revocation selects what happens if none of the lists is of the report's root and current.
	// By default, the report is refused if there are any lists.
	Revocation Revocation
	// AllowExpired accepts a chip's certificates whatever the time is.
	AllowExpired bool
}

// Check names a step of verification.
type Check string

// The steps, in their order.
const (
	CheckReport      Check = "report"       // size, version and CPU
	CheckChain       Check = "chain"        // from the maker's root to the key that signs reports
	CheckRevocation  Check = "revocation"   // against the maker's lists
	CheckSignature   Check = "signature"    // of the report
	CheckGuest       Check = "guest policy" // nobody may look into the guest or copy it
	CheckChip        Check = "chip"         // identity and firmware as in the chip's certificate
	CheckEndorsedTCB Check = "endorsed TCB" // as the endorsements' sender has it
)

// Step is the result of one check.
type Step struct {
	Check Check
	// Err is nil if the check passed.
	Err error
	// Skipped is set if there was nothing to check against. Detail then has the value that no
	// policy judges, or the reason.
	Skipped bool
	// Detail describes what was checked, for people.
	Detail string
}

// Verify checks a report. The signing chip's certificates (PEM: VCEK, ASK and ARK, in this
// order) must lead to AMD's root. The guest's policy must not allow the host to read its
// memory or to migrate it. If endorsedTCB is not nil, it must equal the reported TCB, in
// hexadecimal. Errors have CCF's texts.
func Verify(report, endorsements []byte, endorsedTCB *string, now time.Time) (*Report, error) {
	return Verifier{}.Verify(report, endorsements, endorsedTCB, now)
}

// Verify is like the function Verify, with the verifier's settings.
func (v Verifier) Verify(report, endorsements []byte, endorsedTCB *string, now time.Time) (*Report, error) {
	r, steps := v.Explain(report, endorsements, endorsedTCB, now)
	if err := steps[len(steps)-1].Err; err != nil {
		return nil, err
	}
	return r, nil
}

// Explain is like Verify and returns each check with its result. It ends with the first
// that fails. The report is nil only if it cannot be parsed; it is proven only if no check
// failed.
func (v Verifier) Explain(report, endorsements []byte, endorsedTCB *string, now time.Time) (r *Report, steps []Step) {
	step := func(c Check, detail string, err error) bool {
		steps = append(steps, Step{Check: c, Detail: detail, Err: err})
		return err == nil
	}
	r, err := parseReport(report)
	if err != nil {
		step(CheckReport, "", err)
		return nil, steps
	}
	p, err := r.supported()
	found := fmt.Sprintf("version %d, %s, CPUID %s", r.Version, p, r.CPUID())
	if r.Version >= versionWithMitigations {
		launch, current := r.MitigationVectors()
		found += fmt.Sprintf(", mitigation vector %#x at launch and %#x now", launch, current)
	}
	if !step(CheckReport, found, err) {
		return r, steps
	}
	chain, err := r.chain(endorsements, now, p, &v)
	if !step(CheckChain, "ARK-"+string(p), err) {
		return r, steps
	}
	if s, ok := v.checkRevocation(chain, now); ok {
		if steps = append(steps, s); s.Err != nil {
			return r, steps
		}
	}
	chip := chain[0]
	_ = step(CheckSignature, "ECDSA on P-384", r.checkSignature(chip)) &&
		step(CheckGuest, fmt.Sprintf("debugging and migration off, VMPL %d", r.VMPL), r.checkGuest(&v)) &&
		step(CheckChip, fmt.Sprintf("chip %x, reported TCB %s", r.VCEKChipID(), r.Reported), r.checkChip(chip, p)) &&
		endorsedTCB != nil && step(CheckEndorsedTCB, "", r.checkEndorsedTCB(*endorsedTCB))
	return r, steps
}

// supported returns the product of a report that can be verified.
func (r *Report) supported() (Product, error) {
	if r.Version < versionMin {
		return "", fmt.Errorf("SEV-SNP: Attestation version is %d not >= expected minimum %d", r.Version, versionMin)
	}
	return r.Product()
}

// Unsupported says what to do about a report that has failed CheckReport. r is nil if the report
// could not be parsed.
func Unsupported(r *Report) string {
	switch {
	case r == nil:
		return "get the report again"
	case r.Version < versionMin:
		return "the operator of the host has to update its SEV firmware, and then to restart the guest"
	default:
		return "use a CPU of the lines Milan, Genoa or Turin: this release has no root key for others, such as Venice"
	}
}

// ZeroHostData is the warning about host data of zeros. That is right for a guest whose kernel
// and initrd are measured, so it is no error.
const ZeroHostData = "the host data is zero, so only the measurement says what runs. " +
	"Unless it covers the node's binary, as with a measured initrd, any other binary has the same evidence. " +
	"With Kata Containers, give the pod initdata with a restrictive policy"

func (r *Report) checkEndorsedTCB(endorsed string) error {
	want, err := parseTCB(endorsed)
	if err != nil {
		return err
	}
	if want != r.Reported {
		return fmt.Errorf("SEV-SNP: endorsed TCB %s does not match reported TCB %s", want, r.Reported)
	}
	return nil
}

// chain returns the certificates of the chip, of the key that issued it, and of AMD's root.
func (r *Report) chain(endorsements []byte, now time.Time, p Product, v *Verifier) (certs [3]*x509.Certificate, err error) {
	if len(endorsements) > endorsementsMax {
		return certs, fmt.Errorf("the endorsements have %d bytes, more than %d", len(endorsements), endorsementsMax)
	}
	if certs, err = certificates(endorsements); err != nil {
		return certs, err
	}
	chip, middle, root := certs[0], certs[1], certs[2]
	if !trustsRoot(p, root, v.Roots) {
		return certs, fmt.Errorf("SEV-SNP: The root of trust public key for this attestation was not the expected one for v%d %d %d",
			r.Version, r.CPUFamily, r.CPUModel)
	}
	if v.AllowExpired { // the first time at which all three were valid
		now = slices.MaxFunc(certs[:], func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) }).NotBefore
	}
	options := x509.VerifyOptions{
		Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	options.Roots.AddCert(root)
	if err := root.CheckSignatureFrom(root); err != nil {
		return certs, errors.New("SEV-SNP: The root of trust public key for this attestation was not self signed as expected")
	}
	options.Intermediates.AddCert(middle)
	if _, err := chip.Verify(options); err != nil {
		return certs, errors.New("SEV-SNP: The chain of signatures from the root of trust to this attestation is broken")
	}
	return certs, nil
}

// certificates reads exactly three.
func certificates(b []byte) (certs [3]*x509.Certificate, err error) {
	if n := bytes.Count(b, []byte("-----END CERTIFICATE-----")); n != len(certs) {
		return certs, fmt.Errorf("Expected %d endorsement certificates but got %d", len(certs), n)
	}
	for i := range certs {
		var block *pem.Block
		if block, b = pem.Decode(b); block == nil {
			return certs, fmt.Errorf("endorsement certificate %d is not PEM", i+1)
		}
		if certs[i], err = parseCertificate(block.Bytes); err != nil {
			return certs, fmt.Errorf("endorsement certificate %d: %w", i+1, err)
		}
	}
	return certs, nil
}

// rsaBitsMax bounds the keys of certificates; AMD's have 4096 bits. Anybody may send some,
// and a key of 50 KB costs seconds before it is found to be nobody's.
const rsaBitsMax = 8192

func parseCertificate(der []byte) (*x509.Certificate, error) {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	if key, ok := cert.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > rsaBitsMax {
		return nil, fmt.Errorf("its key has %d bits, more than %d", key.N.BitLen(), rsaBitsMax)
	}
	return cert, nil
}

// ecdsaP384 is the one algorithm of signatures (document 56860, table 134).
const ecdsaP384 = 1

func (r *Report) checkSignature(chip *x509.Certificate) error {
	if r.SignatureAlgo != ecdsaP384 {
		return fmt.Errorf("SEV-SNP: Unsupported signature algorithm: %d (supported: %d)", r.SignatureAlgo, ecdsaP384)
	}
	key, ok := chip.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P384() {
		return errors.New("SEV-SNP: Chip certificate (VCEK) has no key on P-384")
	}
	if slices.ContainsFunc(r.raw[SignatureS.From+SignatureS.Size:], func(b byte) bool { return b != 0 }) {
		return errors.New("SEV-SNP: reserved bytes after the signature are not zero")
	}
	digest := sha512.Sum384(r.raw[:signedSize])
	if !ecdsa.Verify(key, digest[:], r.integer(SignatureR), r.integer(SignatureS)) {
		return errors.New("SEV-SNP: Chip certificate (VCEK) did not sign this attestation")
	}
	return nil
}

// integer reads a member that is a little-endian number.
func (r *Report) integer(s Span) *big.Int {
	b := bytes.Clone(r.Bytes(s))
	slices.Reverse(b)
	return new(big.Int).SetBytes(b)
}

// The keys that sign reports.
const (
	signedByVCEK = 0
	signedByVLEK = 1
)

// lastVMPL is the least privileged level of a guest. Reports of the host have higher numbers.
const lastVMPL = 3

// checkGuest refuses reports of guests that others can look into or copy.
func (r *Report) checkGuest(v *Verifier) error {
	accepted := uint32(lastVMPL)
	if v.VMPLMax != nil {
		accepted = min(*v.VMPLMax, accepted)
	}
	switch {
	case r.SigningKey != signedByVCEK && (r.SigningKey != signedByVLEK || !v.VLEK):
		return fmt.Errorf("SEV-SNP: Attestation report must be signed by VCEK: %d", r.SigningKey)
	case r.MaskChipKey != 0:
		return errors.New("SEV-SNP: Mask chip key must not be set")
	case r.VMPL > lastVMPL:
		return fmt.Errorf("SEV-SNP: This report seems to be host generated (VMPL %d > 3)", r.VMPL)
	case r.VMPL > accepted:
		return fmt.Errorf("SEV-SNP: the report was requested at VMPL %d, the least privileged level accepted is %d", r.VMPL, accepted)
	case r.Debug != 0:
		return errors.New("SEV-SNP: SNP attestation report guest policy debugging must not be enabled")
	case r.MigrateMA != 0:
		return errors.New("SEV-SNP: SNP attestation report guest policy migration must not be enabled")
	}
	return nil
}

// amdOID is the arc of a chip's certificate extensions.
var amdOID = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 3704, 1}

// extension is the value of an extension below amdOID.
func extension(c *x509.Certificate, below ...int) ([]byte, error) {
	oid := append(slices.Clone(amdOID), below...)
	for _, e := range c.Extensions {
		if e.Id.Equal(oid) {
			return e.Value, nil
		}
	}
	return nil, fmt.Errorf("Expected OID %s in VCEK certificate", oid)
}

// VCEKChipID returns the chip's identifier as its certificate has it, and AMD's server of
// certificates expects it: 8 bytes on Turin, 64 before.
func (r *Report) VCEKChipID() []byte {
	id := r.Bytes(ChipID)
	if p, err := r.Product(); err == nil && p == Turin {
		return id[:8]
	}
	return id
}

// checkChip compares the report with what AMD says of the chip: its firmware is this version, and
// it is this chip. The firmware derives the key that signs reports from its version. So the key of
// an old version, which a fault may have revealed, must not sign a report that claims a newer one.
// CCF accepts that.
func (r *Report) checkChip(c *x509.Certificate, p Product) error {
	for _, part := range p.parts() {
		der, err := extension(c, 3, part.extension)
		if err != nil {
			return err
		}
		var certified int
		if rest, err := asn1.Unmarshal(der, &certified); err != nil || len(rest) > 0 || certified < 0 || certified > 255 {
			return errors.New("Invalid value in TCB version of the VCEK certificate")
		}
		switch reported := int(r.Reported[part.at]); {
		case reported < certified:
			return fmt.Errorf("SEV-SNP: Reported TCB %s does not meet or exceed the endorsed TCB of the %s certificate", r.Reported, p)
		case reported > certified:
			return fmt.Errorf("SEV-SNP: Reported TCB %s is newer than the endorsed TCB of the %s certificate: %s is %d, not %d", r.Reported, p, part.name, certified, reported)
		}
	}
	if r.SigningKey == signedByVLEK {
		// It has the provider's name in place of a chip.
		_, err := extension(c, 5)
		return err
	}
	id, err := extension(c, 4)
	if err != nil {
		return err
	}
	known := r.VCEKChipID()
	if !bytes.Equal(id, known) || slices.ContainsFunc(r.Bytes(ChipID)[len(known):], func(b byte) bool { return b != 0 }) {
		return fmt.Errorf("SEV-SNP: Chip ID in attestation does not match endorsed chip ID: %x != %x", id, r.Bytes(ChipID))
	}
	return nil
}
