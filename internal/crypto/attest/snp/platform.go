package snp

import (
	"encoding/hex"
	"maps"
	"slices"
)

// platformInfo is the position of PLATFORM_INFO in a report.
const platformInfo = 0x40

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

// PlatformFlag returns a flag of PLATFORM_INFO. Firmware that is older than a flag reports false.
func (r *Report) PlatformFlag(name string) (set, known bool) {
	bit, known := platformBits[name]
	return known && r.raw[platformInfo]>>bit&1 == 1, known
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
