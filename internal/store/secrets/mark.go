package secrets

import (
	"crypto/sha256"
	"encoding/binary"
)

// The last limbs of a wrapping key say who has made it. Their polynomials are constant, so each share has
// them too, and CCF and earlier releases take such shares for ordinary ones. They are inside the member's
// ciphertext, so a false node cannot remove them.
//
// The five limbs before them have 155 random bits, which is stronger than the RSA-4096 around a share.
// One in 2^31 shares without a mark seems to have it.
const (
	serviceLimb  = 5          // the first limb of a serviceName
	serviceMark  = 0x31435653 // "SVC1"
	hardwareLimb = limbs - 1
	hardwareMark = 0x31504e53 // "SNP1"
)

// serviceName has serviceMark, and 93 bits of a hash of the service's key. A host can try out keys for its
// own service, so a shorter hash would not do.
type serviceName [4]uint32

// nameOf takes the fingerprint of a key.
func nameOf(service string) serviceName {
	sum := sha256.Sum256([]byte(service))
	name := serviceName{serviceMark}
	for i := range name[1:] {
		name[1+i] = binary.LittleEndian.Uint32(sum[4*i:]) % prime
	}
	return name
}

// marks returns the value of each constant limb.
func marks(hardware bool, service string) map[int]uint32 {
	constant := map[int]uint32{}
	if hardware {
		constant[hardwareLimb] = hardwareMark
	}
	if service != "" {
		for i, value := range nameOf(service) {
			constant[serviceLimb+i] = value
		}
	}
	return constant
}

// OnHardware reports whether a node on hardware issued the share. Such a share must go only to a
// node that has proven its code.
func (s Share) OnHardware() bool { return s.y[hardwareLimb] == hardwareMark }

// NamesService is false for the shares of CCF, and of releases up to 0.6.0.
func (s Share) NamesService() bool { return s.y[serviceLimb] == serviceMark }

// IsOf reports whether the share names the service whose key has a fingerprint.
func (s Share) IsOf(service string) bool {
	return serviceName(s.y[serviceLimb:hardwareLimb]) == nameOf(service)
}
