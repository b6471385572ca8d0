package snp

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// versionWithMitigations is the first version of reports with the mitigation vectors. Earlier ones have zeros there.
const versionWithMitigations = 5

// Positions in a report.
const (
	platformInfo  = 0x40  // PLATFORM_INFO
	launchVector  = 0x1f8 // LAUNCH_MIT_VECTOR
	currentVector = 0x200 // CURRENT_MIT_VECTOR
)

// mitigationFlag matches the flags that stand for the bits of the mitigation vectors, 0 to 63.
var mitigationFlag = regexp.MustCompile(`^mitigation_([1-5]?[0-9]|6[0-3])$`)

// platformBits are the bits of PLATFORM_INFO, by their names in policies (document 56860).
// constitutions/default/actions.js has the same names.
var platformBits = map[string]int{
	"smt_enabled":               0, // two threads share a core
	"tsme_enabled":              1, // all memory is encrypted
	"ecc_enabled":               2, // the memory corrects errors
	"rapl_disabled":             3, // the host cannot measure the CPU's power
	"ciphertext_hiding_enabled": 4, // the host cannot read the guest's encrypted memory
	"alias_check_complete":      5, // no memory has two addresses (CVE-2024-21944)
	"tio_enabled":               7, // devices can be bound to guests
}

// PlatformFlags returns the names of the flags of PLATFORM_INFO, sorted.
func PlatformFlags() []string { return slices.Sorted(maps.Keys(platformBits)) }

// IsPlatformFlag reports whether a policy may name a flag: one of PLATFORM_INFO, or a mitigation.
func IsPlatformFlag(name string) bool {
	_, known := platformBits[name]
	return known || mitigationFlag.MatchString(name)
}

// PlatformFlag returns a flag. Firmware that is older than a flag reports false.
func (r *Report) PlatformFlag(name string) (set, known bool) {
	bit, known := platformBits[name]
	if known {
		return r.raw[platformInfo]>>bit&1 == 1, true
	}
	return slices.Contains(r.Mitigations(), name), IsPlatformFlag(name)
}

// MitigationVectors returns the fixes that the firmware had verified when the guest started, and those that it has verified now.
// Some of AMD's fixes need a step of the host besides new firmware, so the TCB version does not show them.
func (r *Report) MitigationVectors() (launch, current uint64) {
	return binary.LittleEndian.Uint64(r.raw[launchVector:]), binary.LittleEndian.Uint64(r.raw[currentVector:])
}

// Mitigations returns the flags of the bits that are in both vectors. A fix that came after the
// guest's start does not count, because the host may have read the guest's memory before.
func (r *Report) Mitigations() (flags []string) {
	launch, current := r.MitigationVectors()
	for bit := range 64 {
		if (launch&current)>>bit&1 == 1 {
			flags = append(flags, fmt.Sprint("mitigation_", bit))
		}
	}
	return flags
}

// Chip returns the ID of the chip in hexadecimal, as its certificate has it. It returns "" if a
// provider's key (VLEK) has signed: many chips have that key, so it vouches for no ID. A report
// with a masked ID does not verify with a chip's own key.
func (r *Report) Chip() string {
	if r.SigningKey != signedByVCEK {
		return ""
	}
	return hex.EncodeToString(r.VCEKChipID())
}
