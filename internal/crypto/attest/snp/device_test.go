package snp

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"unsafe"
)

// fakeFirmware responds as the kernel does, and keeps what it was asked.
func fakeFirmware(t *testing.T, status uint32, fail error) (*Device, *[]byte) {
	t.Helper()
	var asked []byte
	return &Device{ioctl: func(request uintptr, p unsafe.Pointer) error {
		arg := (*guestRequest)(p)
		if unsafe.Sizeof(*arg) != 32 || arg.version != 1 {
			t.Errorf("a request of %d bytes, version %d", unsafe.Sizeof(*arg), arg.version)
		}
		if fail != nil {
			arg.firmware = 22
			return fail
		}
		response := unsafe.Slice((*byte)(arg.resp), responseSize) //nolint:gosec // the caller's buffer has this size
		binary.LittleEndian.PutUint32(response, status)
		switch request {
		case requestKey:
			asked = bytes.Clone(unsafe.Slice((*byte)(arg.req), 32)) //nolint:gosec // the kernel's interface
			copy(response[32:], bytes.Repeat([]byte{0xab}, 32))
		case requestReport:
			copy(response[32+0x180:], []byte{4, 0, 0, 0, 0, 0, 0x18, 0xdb})
		}
		return nil
	}}, &asked
}

func TestDerivedKeyDependsOnPolicyMeasurementAndTCB(t *testing.T) {
	d, asked := fakeFirmware(t, 0, nil)
	r, err := d.Report()
	if err != nil || r.Reported.String() != "db18000000000004" {
		t.Fatalf("report %+v, %v", r, err)
	}
	tcb := r.Reported
	key, err := d.DerivedKey(tcb.String())
	if err != nil || key != [32]byte(bytes.Repeat([]byte{0xab}, 32)) {
		t.Errorf("key %x, %v", key, err)
	}
	// The chip's key (key_sel 1), policy, measurement and TCB, VMPL 0, SVN 0, the TCB.
	want := append([]byte{2, 0, 0, 0, 0, 0, 0, 0, 0x29, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 4, 0, 0, 0, 0, 0, 0x18, 0xdb)
	if !bytes.Equal(*asked, want) {
		t.Errorf("asked %x, want %x", *asked, want)
	}
	if _, err := d.DerivedKey("x"); err == nil {
		t.Error("a TCB that is none")
	}
	d, _ = fakeFirmware(t, 0x16, nil)
	if _, err := d.DerivedKey(tcb.String()); err == nil || !strings.Contains(err.Error(), "status 22") {
		t.Errorf("refused: %v", err)
	}
	d, _ = fakeFirmware(t, 0x27, nil)
	if _, err := d.DerivedKey(tcb.String()); err == nil || !strings.Contains(err.Error(), "does not let guests use the chip's own key") {
		t.Errorf("a host with its provider's key alone: %v", err)
	}
	d, _ = fakeFirmware(t, 0, syscall.EIO)
	if _, err := d.DerivedKey(tcb.String()); !errors.Is(err, syscall.EIO) || !strings.Contains(err.Error(), "firmware error 22") {
		t.Errorf("failed: %v", err)
	}
}

func TestMissingDeviceErrorNamesItsPath(t *testing.T) {
	if _, err := os.Stat(DevicePath); err == nil {
		t.Skip("this is a guest of SEV-SNP")
	}
	if _, err := OpenDevice(); !errors.Is(err, ErrNoDevice) || !strings.Contains(err.Error(), DevicePath) {
		t.Errorf("without a device: %v", err)
	}
}

// launched is a guest of one chip. Its firmware derives keys as AMD's does: the host
// data is always mixed in, the policy and the measurement if they are asked for, and
// the root is the provider's key unless the chip's is asked for.
func launched(policy uint64, hostData byte) *Device {
	return &Device{ioctl: func(request uintptr, p unsafe.Pointer) error {
		arg := (*guestRequest)(p)
		response := unsafe.Slice((*byte)(arg.resp), responseSize) //nolint:gosec // the caller's buffer has this size
		if request == requestReport {
			binary.LittleEndian.PutUint64(response[32+8:], policy)
			return nil
		}
		req := unsafe.Slice((*byte)(arg.req), 32) //nolint:gosec // the kernel's interface
		root := "the provider's"
		if req[0]>>1&3 == 1 {
			root = "the chip's"
		}
		mixed := append([]byte(root), hostData)
		mixed = append(mixed, req...)
		if req[8]&1 != 0 {
			mixed = binary.LittleEndian.AppendUint64(mixed, policy)
		}
		key := sha256.Sum256(mixed)
		copy(response[32:], key[:])
		return nil
	}}
}

func TestDebugGuestGetsNoKey(t *testing.T) {
	const tcb, policy, debug, migration = "db18000000000004", 0x3001f &^ (1 << 18), 1 << 19, 1 << 18
	key, err := launched(policy, 1).DerivedKey(tcb)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := launched(policy, 1).DerivedKey(tcb); err != nil || again != key {
		t.Errorf("the same guest gets another key: %v", err)
	}
	if got, err := launched(policy|debug, 1).DerivedKey(tcb); !errors.Is(err, ErrDebugGuest) || got != [32]byte{} {
		t.Errorf("a debug guest gets a key: %v", err)
	}
	if other, err := launched(policy|migration, 1).DerivedKey(tcb); err != nil || other == key {
		t.Errorf("a guest of another policy gets the key: %v", err)
	}
}
