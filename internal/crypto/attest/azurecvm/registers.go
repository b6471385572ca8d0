package azurecvm

import (
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"slices"

	"synod/internal/crypto/attest/tpm"
)

// PCRs are the registers that a quote must cover, all in the bank of SHA-256: UEFI drivers (2), the
// boot loader (4), the initrd (9), the parts of a unified kernel image (11), what its stub takes
// from outside (12, 13), and the launch document (14). The guest cannot reset any of them. With a
// free choice, it could replay the log of another guest into registers that it can reset.
var PCRs = []int{2, 4, 9, 11, 12, 13, 14}

// pcrsV1 are those of version 1. It has the state of secure boot (7) and GRUB's commands (8).
var pcrsV1 = []int{4, 7, 8, 9, 11, 12, 13, 14}

// NoDrivers is PCR 2 if the firmware has loaded no driver: it has only the separator, four zero
// bytes.
var NoDrivers = tpm.Extend([sha256.Size]byte{}, sha256.Sum256(make([]byte, 4)))

var (
	// ErrOutsideInput means that the machine got more than its image at the start.
	ErrOutsideInput = errors.New("the machine was started with input from outside its image")
	// ErrDocument means that the machine was not started with the launch document that it names.
	ErrDocument = errors.New("the machine is not bound to its launch document")
)

// Claims has what identifies the code of a machine.
type Claims struct {
	// Firmware is the launch measurement in the report: Azure's paravisor and UEFI.
	Firmware          [48]byte
	PCR4, PCR9, PCR11 [sha256.Size]byte
	// TPMPersisted is the claim tpm-persisted, or set if there is none. Whoever can decrypt the
	// machine's stored state then has the TPM's key. False proves little, so no policy
	// demands it: the claim means only that the firmware asks Azure for the key of that state.
	// Otherwise it may still store the state, under a key from the chip (openvmm: tpm_persisted).
	TPMPersisted bool
}

// Measurement returns the SHA-384 of Firmware, PCR4, PCR9 and PCR11, in this order.
func (c *Claims) Measurement() []byte {
	sum := sha512.Sum384(slices.Concat(c.Firmware[:], c.PCR4[:], c.PCR9[:], c.PCR11[:]))
	return sum[:]
}

// complete reports whether the evidence has the members of version 2.
func (e *Evidence) complete() bool {
	return len(e.Document) == sha256.Size && len(e.Registers) == len(PCRs) &&
		!slices.ContainsFunc(PCRs, func(i int) bool { return len(e.Registers[i]) != sha256.Size })
}

func (e *Evidence) pcr(i int) [sha256.Size]byte { return [sha256.Size]byte(e.Registers[i]) }

// checkRegisters compares complete evidence with the digest that the TPM has signed, and checks
// the registers that are not in the measurement.
func (e *Evidence) checkRegisters(signed [sha256.Size]byte) error {
	var all []byte
	for _, i := range PCRs {
		all = append(all, e.Registers[i]...)
	}
	var zero [sha256.Size]byte
	switch {
	case sha256.Sum256(all) != signed:
		return errors.New("the values in pcrs are not those that the TPM has signed")
	case e.pcr(2) != NoDrivers:
		return fmt.Errorf("%w: PCR 2 is %x, so the firmware has loaded a driver: remove the devices and boot variables that bring one", ErrOutsideInput, e.pcr(2))
	case e.pcr(12) != zero:
		return fmt.Errorf("%w: PCR 12 is %x, so it got a command line, an add-on or credentials: boot the image's disk unchanged", ErrOutsideInput, e.pcr(12))
	case e.pcr(13) != zero:
		return fmt.Errorf("%w: PCR 13 is %x, so it got a system extension: boot the image's disk unchanged", ErrOutsideInput, e.pcr(13))
	case e.pcr(14) != tpm.Extend(zero, [sha256.Size]byte(e.Document)):
		return fmt.Errorf("%w: PCR 14 is %x, which is not the result of the digest %x alone", ErrDocument, e.pcr(14), e.Document)
	}
	return nil
}
