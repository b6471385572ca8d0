package measure

import (
	"fmt"
	"regexp"
	"strings"
)

// resetVector is where the first CPU begins.
const resetVector = 0xffff_fff0

// signatures has family, model and stepping of QEMU's CPU types, as CPUID 1 returns them in EAX.
var signatures = map[string]uint32{
	"EPYC":       0x80_0f12,
	"EPYC-Rome":  0x83_0f10,
	"EPYC-Milan": 0xa0_0f11,
	"EPYC-Genoa": 0xa1_0f10,
	"EPYC-Turin": 0xb0_0f00,
}

// The versions of a type differ in features, which are not measured.
var typeVersion = regexp.MustCompile(`-v[1-9]$`)

// CPUTypes returns a name for each of QEMU's CPU types with which machines on SEV-SNP are started.
func CPUTypes() []string { return []string{"EPYC-Milan", "EPYC-Genoa", "EPYC-Turin", "EPYC-v4"} }

// CheckCPUType returns an error unless SNP knows a CPU type.
func CheckCPUType(cpuType string) error {
	_, err := cpuSignature(cpuType)
	return err
}

func cpuSignature(cpuType string) (uint32, error) {
	signature, ok := signatures[typeVersion.ReplaceAllString(cpuType, "")]
	if !ok {
		return 0, fmt.Errorf("unknown CPU type %q: use one of %s", cpuType, strings.Join(CPUTypes(), ", "))
	}
	return signature, nil
}

// vmsa returns the state of a CPU after a reset, as KVM sets it up. The layout is in AMD's
// Architecture Programmer's Manual, volume 2, table B-4.
func vmsa(start, signature uint32) []byte {
	page := make([]byte, pageSize)
	// ES, CS, SS, DS, FS, GS, GDTR, LDTR, IDTR, TR: each has selector, attributes, limit and base.
	for i, attributes := range []uint16{0x93, 0x9b, 0x93, 0x93, 0x93, 0x93, 0, 0x82, 0, 0x8b} {
		le.PutUint16(page[16*i+2:], attributes)
		le.PutUint32(page[16*i+4:], 0xffff)
	}
	le.PutUint16(page[0x10:], 0xf000)        // the selector of CS
	le.PutUint32(page[0x18:], start&^0xffff) // its base
	for offset, value := range map[int]uint64{
		0x0d0: 1 << 12,                // EFER: SVME
		0x148: 1 << 6,                 // CR4: MCE
		0x158: 1 << 4,                 // CR0: ET
		0x160: 0x400,                  // DR7
		0x168: 0xffff_0ff0,            // DR6
		0x170: 2,                      // RFLAGS
		0x178: uint64(start & 0xffff), // RIP
		0x268: 0x0007_0406_0007_0406,  // G_PAT
		0x310: uint64(signature),      // RDX
		0x3b0: 1,                      // SEV_FEATURES: SNPActive
		0x3e8: 1,                      // XCR0: x87
		0x408: 0x1f80,                 // MXCSR
		0x410: 0x37f,                  // X87_FCW
	} {
		le.PutUint64(page[offset:], value)
	}
	return page
}
