package snp

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"unsafe"
)

// OpenDevice returns the guest device. The error wraps ErrNoDevice only if there is
// none.
func OpenDevice() (*Device, error) {
	f, err := openPath(DevicePath)
	if err != nil {
		return nil, err
	}
	return &Device{ioctl: ioctl}, f.Close()
}

func openPath(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0) //nolint:gosec // the caller names the file
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", ErrNoDevice, err)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use the SEV-SNP guest device: %w", err)
	}
	return f, nil
}

func ioctl(request uintptr, arg unsafe.Pointer) error {
	f, err := openPath(DevicePath)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, f.Fd(), request, uintptr(arg)); errno != 0 {
		return errno
	}
	return nil
}
