package snp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"syscall"
	"unsafe"

	"synod/internal/crypto/cose"
)

// Evidence returns a new report of this guest in which data is bound. It has the most privileged
// level (VMPL) that the guest may ask for.
func (d *Device) Evidence(data [64]byte) ([]byte, error) {
	var req [96]byte // struct snp_report_req
	copy(req[:], data[:])
	for level := uint32(0); ; level++ {
		binary.LittleEndian.PutUint32(req[64:], level)
		response, err := d.ask(requestReport, req[:])
		if level < lastVMPL && errors.Is(err, errParameter) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("get a report: %w", err)
		}
		return bytes.Clone(response[32 : 32+ReportSize]), nil
	}
}

// Firmware responds to the requests of a simulated guest device: a report over data, or the key
// that a message of type MSG_KEY_REQ describes (document 56860).
type Firmware interface {
	Report(data [64]byte) ([]byte, error)
	Key(request [32]byte) ([32]byte, error)
}

// SimulateDevice returns a device that asks f instead of the kernel. It is for tests.
func SimulateDevice(f Firmware) *Device {
	return &Device{ioctl: func(request uintptr, p unsafe.Pointer) error {
		arg := (*guestRequest)(p)
		status := unsafe.Slice((*byte)(arg.resp), responseSize) //nolint:gosec // the caller's buffer has this size
		response := status[32:]
		switch request {
		case requestReport:
			asked := unsafe.Slice((*byte)(arg.req), 96) //nolint:gosec // the kernel's interface
			report, err := f.Report([64]byte(asked[:64]))
			if err == nil && binary.LittleEndian.Uint32(asked[64:]) < binary.LittleEndian.Uint32(report[0x30:]) {
				binary.LittleEndian.PutUint32(status, invalidParameter)
				return nil
			}
			copy(response, report)
			return err
		case requestKey:
			key, err := f.Key([32]byte(unsafe.Slice((*byte)(arg.req), 32))) //nolint:gosec // the kernel's interface
			copy(response, key[:])
			return err
		default:
			return syscall.ENOTTY
		}
	}}
}

// DescribeUVM checks endorsements of the utility VM with this measurement, and returns who
// made them. Unlike VerifyUVM, it trusts all who can sign: a node checks its own endorsements
// with it, and members decide whom the service trusts.
func DescribeUVM(message, measurement []byte) (UVM, error) {
	if len(message) > uvmMax {
		return UVM{}, fmt.Errorf("the UVM endorsements have %d bytes, more than %d", len(message), uvmMax)
	}
	m, err := cose.Parse(message)
	if err != nil {
		return UVM{}, err
	}
	claims, err := readUVMClaims(m)
	if err != nil {
		return UVM{}, err
	}
	return VerifyUVMBy(message, measurement, []UVMRoot{{DID: claims.DID, Feed: claims.Feed}})
}
