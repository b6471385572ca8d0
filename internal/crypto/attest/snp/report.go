package snp

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
)

// ReportSize is the length of an attestation report, in bytes.
const ReportSize = 0x4a0

// versionMin is the first version of the report that names its CPU.
const versionMin = 3

// Span is the position of a field in a report.
type Span struct{ From, Size int }

// The fields that are byte strings (document 56860, table 23).
var (
	FamilyID        = Span{0x10, 16}
	ImageID         = Span{0x20, 16}
	ReportData      = Span{0x50, 64}
	Measurement     = Span{0x90, 48}
	HostData        = Span{0xc0, 32}
	IDKeyDigest     = Span{0xe0, 48}
	AuthorKeyDigest = Span{0x110, 48}
	ReportID        = Span{0x140, 32}
	ReportIDMA      = Span{0x160, 32}
	ChipID          = Span{0x1a0, 64}
	SignatureR      = Span{0x2a0, 72} // little-endian, like S
	SignatureS      = Span{0x2e8, 72}
)

// signedSize is how much of a report is signed.
const signedSize = 0x2a0

// TCB is a version of the trusted firmware, in the byte order of a report.
type TCB [8]byte

// String returns the version in hexadecimal, highest byte first.
func (t TCB) String() string {
	slices.Reverse(t[:])
	return hex.EncodeToString(t[:])
}

// parseTCB reads what String writes.
func parseTCB(s string) (t TCB, err error) {
	b, err := hex.DecodeString(s)
	if err != nil {
		return t, fmt.Errorf("Invalid TCB version %.32q: not hexadecimal", s)
	}
	if len(b) != len(t) {
		return t, fmt.Errorf("Invalid TCB version data size: %d", len(b))
	}
	slices.Reverse(b)
	return TCB(b), nil
}

// Report is an attestation report. Use Bytes to read the fields that are byte strings.
type Report struct {
	raw [ReportSize]byte

	Version, GuestSVN, VMPL, SignatureAlgo         uint32
	ABIMinor, ABIMajor                             uint8
	SMT, MigrateMA, Debug, SingleSocket            uint8 // from the guest's policy
	SMTEnabled, TSMEEnabled                        uint8 // from the platform
	AuthorKeyEnabled, MaskChipKey, SigningKey      uint8
	Platform, Reported, Committed, Launch          TCB
	CPUFamily, CPUModel, CPUStepping               uint8
	CurrentMajor, CurrentMinor, CurrentBuild       uint8
	CommittedMajor, CommittedMinor, CommittedBuild uint8
}

// Bytes returns the bytes of a field.
func (r *Report) Bytes(s Span) []byte { return r.raw[s.From : s.From+s.Size] }

// parseReport takes a report apart and believes nothing of it.
func parseReport(b []byte) (*Report, error) {
	if len(b) != ReportSize {
		return nil, fmt.Errorf("Input SEV-SNP attestation report is not of expected size %d: %d", ReportSize, len(b))
	}
	number := func(at int) uint32 { return binary.LittleEndian.Uint32(b[at:]) }
	bit := func(at, n int) uint8 { return b[at] >> n & 1 }
	tcb := func(at int) TCB { return TCB(b[at : at+8]) }
	const policy, flags = 0x0a, 0x48
	return &Report{
		raw:     [ReportSize]byte(b),
		Version: number(0), GuestSVN: number(4), VMPL: number(0x30), SignatureAlgo: number(0x34),
		ABIMinor: b[8], ABIMajor: b[9],
		SMT: bit(policy, 0), MigrateMA: bit(policy, 2), Debug: bit(policy, 3), SingleSocket: bit(policy, 4),
		SMTEnabled: bit(platformInfo, 0), TSMEEnabled: bit(platformInfo, 1),
		AuthorKeyEnabled: bit(flags, 0), MaskChipKey: bit(flags, 1), SigningKey: b[flags] >> 2 & 7,
		Platform: tcb(0x38), Reported: tcb(0x180), Committed: tcb(0x1e0), Launch: tcb(0x1f0),
		CPUFamily: b[0x188], CPUModel: b[0x189], CPUStepping: b[0x18a],
		CurrentBuild: b[0x1e8], CurrentMinor: b[0x1e9], CurrentMajor: b[0x1ea],
		CommittedBuild: b[0x1ec], CommittedMinor: b[0x1ed], CommittedMajor: b[0x1ee],
	}, nil
}

// Product is a line of CPUs with a root key of its own.
type Product string

// The products that SEV-SNP runs on.
const (
	Milan Product = "Milan"
	Genoa Product = "Genoa"
	Turin Product = "Turin"
)

// Product returns the line of the CPU that the report names. Some lines share a
// root: Bergamo and Siena have Genoa's.
func (r *Report) Product() (Product, error) {
	family, model := r.CPUFamily, r.CPUModel
	switch {
	case family == 0x19 && model <= 0x0f:
		return Milan, nil
	case family == 0x19 && (model>>4 == 0x1 || model>>4 == 0xa):
		return Genoa, nil
	case family == 0x1a && model <= 0x11:
		return Turin, nil
	default:
		return "", fmt.Errorf("SEV-SNP: Unsupported CPUID family %d model %d", family, model)
	}
}

// CPUID returns the CPU's signature as the keys of public:ccf.gov.nodes.snp.tcb_versions
// have it: register EAX of function 1, 8 hexadecimal digits.
func (r *Report) CPUID() string {
	const extended = 0xf // the family at which its extension begins to count
	family, more := uint32(r.CPUFamily), uint32(0)
	if family > extended {
		family, more = extended, family-extended
	}
	model := uint32(r.CPUModel)
	return fmt.Sprintf("%08x", more<<20|model>>4<<16|family<<8|model&0xf<<4|uint32(r.CPUStepping)&0xf)
}
