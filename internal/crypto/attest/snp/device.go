package snp

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"unsafe"
)

// DevicePath is the device through which a Linux guest reaches the firmware.
const DevicePath = "/dev/sev-guest"

// guestPath is where Linux lists the guest device of SEV-SNP guests. It exists also in containers
// that were not given the device, and before its driver is loaded (linux:
// arch/x86/coco/sev/core.c, snp_init_platform_device).
const guestPath = "/sys/bus/platform/devices/sev-guest"

// IsGuest reports whether this machine is an SEV-SNP guest, also if this process cannot use
// DevicePath.
func IsGuest() bool {
	_, err := os.Lstat(guestPath)
	return err == nil
}

var (
	// ErrNoDevice means that this machine has no guest device, so it is not an SEV-SNP
	// guest. If the device exists but the process may not use it, the error is another one.
	ErrNoDevice = errors.New("no SEV-SNP guest device found")
	// ErrDebugGuest is returned for a guest that was launched with debugging allowed.
	ErrDebugGuest = errors.New("the guest's policy allows debugging, so the machine's operator can read its memory: launch the guest with a policy that forbids debugging")
)

// Device sends requests to the firmware (linux: include/uapi/linux/sev-guest.h). It is safe
// for concurrent use.
type Device struct {
	ioctl func(request uintptr, arg unsafe.Pointer) error
}

// The requests: _IOWR('S', 0 and 1, struct snp_guest_request_ioctl).
const (
	requestReport = 0xc0205300
	requestKey    = 0xc0205301
)

// guestRequest is struct snp_guest_request_ioctl.
type guestRequest struct {
	version    uint8
	_          [7]byte
	req, resp  unsafe.Pointer
	firmware   uint32 // its error code
	hypervisor uint32
}

// responseSize is that of the firmware's responses, in bytes.
const responseSize = 4000

// Of the fields that may be mixed into a derived key, the guest's policy, its
// measurement and its TCB. The firmware mixes in the host data always.
const fieldsOfKey = 1<<0 | 1<<3 | 1<<5

// chipKey selects the root of a derived key: bit 0 is 0 for an endorsement key, bits 1
// and 2 are 1 for the chip's own (VCEK). With 0 there, the firmware takes the key that
// a provider has loaded (VLEK), which many machines share (document 56860, MSG_KEY_REQ).
const chipKey = 1 << 1

// invalidKey is the firmware's status where the host keeps the chip's own key from its
// guests, as providers do who have loaded theirs.
const invalidKey = 0x27

// invalidParameter is the firmware's status for a guest that asks for a more privileged level (VMPL)
// than its own, among others. Other software can run above a guest.
const invalidParameter = 0x16

var errParameter = fmt.Errorf("the firmware refused: status %d", invalidParameter)

// DerivedKey returns a key that only guests with the same policy, measurement and host data
// on the same chip can derive, with firmware at least as new as tcb, in the form of
// TCB.String. A guest that can be debugged gets no key: the error wraps ErrDebugGuest.
// Other errors contain the firmware's status.
func (d *Device) DerivedKey(version string) (key [32]byte, err error) {
	tcb, err := parseTCB(version)
	if err != nil {
		return key, err
	}
	guest, err := d.Report()
	if err != nil {
		return key, err
	}
	if guest.Debug != 0 {
		return key, fmt.Errorf("derive a key: %w", ErrDebugGuest)
	}
	var req [32]byte // struct snp_derived_key_req
	binary.LittleEndian.PutUint32(req[:], chipKey)
	binary.LittleEndian.PutUint64(req[8:], fieldsOfKey)
	binary.LittleEndian.PutUint32(req[16:], guest.VMPL)
	copy(req[24:], tcb[:])
	response, err := d.ask(requestKey, req[:])
	if err != nil {
		return key, fmt.Errorf("derive a key: %w", err)
	}
	copy(key[:], response[32:])
	return key, nil
}

// Report returns a report of this guest, without report data. It is not verified, because
// it comes directly from the firmware.
func (d *Device) Report() (*Report, error) {
	report, err := d.Evidence([64]byte{})
	if err != nil {
		return nil, err
	}
	return parseReport(report)
}

func (d *Device) ask(request uintptr, req []byte) ([]byte, error) {
	response := make([]byte, responseSize)
	arg := &guestRequest{version: 1, req: unsafe.Pointer(&req[0]), resp: unsafe.Pointer(&response[0])} //nolint:gosec // the kernel's structure has pointers
	// The kernel follows the pointers within.
	var pins runtime.Pinner
	defer pins.Unpin()
	pins.Pin(&req[0])
	pins.Pin(&response[0])
	if err := d.ioctl(request, unsafe.Pointer(arg)); err != nil { //nolint:gosec // the kernel's interface
		return nil, fmt.Errorf("%w (firmware error %d, hypervisor error %d)", err, arg.firmware, arg.hypervisor)
	}
	switch status := binary.LittleEndian.Uint32(response); status {
	case 0:
		return response, nil
	case invalidParameter:
		return nil, errParameter
	case invalidKey:
		return nil, errors.New("the firmware refused: this host does not let guests use the chip's own key, and the provider's key is shared by many machines")
	default:
		return nil, fmt.Errorf("the firmware refused: status %d", status)
	}
}
