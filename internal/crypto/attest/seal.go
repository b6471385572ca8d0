package attest

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"synod/internal/crypto/attest/snp"
)

// SealingKey is a key that a later process can derive again, if it runs the same code on
// the same platform. It is never printed.
type SealingKey struct {
	key [32]byte
	// TCB is the firmware version that the key is bound to, in hex, or "" if there is none.
	// A later process needs it to request the same key.
	TCB string
	// Measurement and HostData identify the code that can derive the key, in hex.
	Measurement, HostData string
	// Source describes the key for people.
	Source string
}

// Bytes returns the raw key.
func (k SealingKey) Bytes() [32]byte { return k.key }

// Format hides the key from every verb of package fmt.
func (k SealingKey) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, k.Source) }

// LogValue hides the key.
func (k SealingKey) LogValue() slog.Value { return slog.StringValue(k.Source) }

// The descriptions of the sealing keys. Sealed files contain them.
const (
	SourceSNP         = "derived by the SEV-SNP firmware from its chip, the guest's policy, the measurement, the host data and the TCB version"
	SourceDevelopment = "a development key, made of the executable's hash: it protects nothing from anybody"
)

// SourceSNPUnbound is the description of the keys of release 0.1.0. These keys are no
// longer used, because a guest that was started again with debugging allowed got the same
// key.
const SourceSNPUnbound = "derived by the SEV-SNP firmware from its chip, the measurement, the host data and the TCB version"

var (
	// ErrOtherPlatform means that data was sealed on another type of platform.
	ErrOtherPlatform = errors.New("it was sealed on another type of platform")
	// ErrNoSealingKey means that the platform derives no keys.
	ErrNoSealingKey = errors.New("only AMD SEV-SNP derives sealing keys for a guest, not Intel TDX or Azure's confidential virtual machines: run the node without sealed files, and recover with the members' shares")
	// ErrDebugGuest means that a guest that allows debugging gets no key.
	ErrDebugGuest = snp.ErrDebugGuest
)

// Seal is like SealOn, with this machine's guest device.
func Seal(d Driver, tcb string) (SealingKey, error) { return SealOn(snp.OpenDevice, d, tcb) }

// SealOn returns the sealing key of a node whose evidence comes from d. On SEV-SNP, the guest
// device derives it for the TCB version tcb. The virtual platform has no versions, and tcb
// is "". Other hardware has no key.
//
// A virtual node never gets the device's key. The host chooses the platform, and would else open
// the secrets of an attested node in a process that follows the rules for development.
func SealOn(open func() (*snp.Device, error), d Driver, tcb string) (SealingKey, error) {
	if d.Platform() != PlatformSNP {
		if d.Platform().IsHardware() {
			return SealingKey{}, ErrNoSealingKey
		}
		if tcb != "" {
			return SealingKey{}, fmt.Errorf("%w: SEV-SNP, but this node's platform is %s", ErrOtherPlatform, d.Platform())
		}
		return d.SealingKey()
	}
	if tcb == "" {
		return SealingKey{}, fmt.Errorf("%w: it has no TCB version, but this node's platform is %s", ErrOtherPlatform, d.Platform())
	}
	device, err := open()
	if errors.Is(err, snp.ErrNoDevice) {
		return d.SealingKey() // an error with advice
	}
	if err != nil {
		return SealingKey{}, err
	}
	now, err := device.Report()
	if err != nil {
		return SealingKey{}, err
	}
	key, err := device.DerivedKey(tcb)
	return SealingKey{
		key: key, TCB: tcb, Source: SourceSNP,
		Measurement: hex.EncodeToString(now.Bytes(snp.Measurement)), HostData: hex.EncodeToString(now.Bytes(snp.HostData)),
	}, err
}

// developmentLabel begins what the development key is the hash of.
const developmentLabel = "Synod's development sealing key: whoever has the executable can make it"

// SealingKey returns a key that anybody with the same executable can derive.
func (v *Virtual) SealingKey() (SealingKey, error) {
	key := sha256.Sum256([]byte(developmentLabel + "\x00" + VirtualMeasurement + "\x00" + v.hostData))
	return SealingKey{key: key, Source: SourceDevelopment, Measurement: hex.EncodeToString([]byte(VirtualMeasurement)), HostData: v.hostData}, nil
}

// SealingKey returns ErrRefused.
func (Refusing) SealingKey() (SealingKey, error) { return SealingKey{}, ErrRefused }
