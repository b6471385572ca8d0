package guest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tpm"
)

// inert are the flags of a file system without programs and devices.
const inert = unix.MS_NODEV | unix.MS_NOSUID | unix.MS_NOEXEC

// makeDir and writePublic make what the node may read, but not change.
func makeDir(path string) error { return os.MkdirAll(path, 0o755) } //nolint:gosec // see above

func writePublic(path string, content []byte) error { return os.WriteFile(path, content, 0o644) } //nolint:gosec // see above

// replacePublic is writePublic for a file that the node may be reading.
func replacePublic(path string, content []byte) error {
	err := writePublic(path+".new", content)
	if err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// writeSetting writes to a file of the kernel.
func writeSetting(path, value string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0) //nolint:gosec // paths are constants
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}

func mount(source, dir, kind string, flags uintptr, options string) error {
	err := makeDir(dir)
	if err == nil {
		err = unix.Mount(source, dir, kind, flags, options)
	}
	if err != nil {
		return fmt.Errorf("mount %s at %s: %w", source, dir, err)
	}
	return nil
}

func mountKernel() error {
	return errors.Join(
		mount("proc", "/proc", "proc", inert, ""),
		mount("sysfs", "/sys", "sysfs", inert, ""),
		mount("devtmpfs", "/dev", "devtmpfs", inert&^unix.MS_NODEV, ""),
		mount("tmpfs", "/run", "tmpfs", inert, "mode=755"),
		mount("tmpfs", "/etc", "tmpfs", inert, "mode=755"),
	)
}

// confine leaves the node only what it needs. It replaces /dev, so the node sees no disk, and no
// interface to evidence through which the document was not bound.
func confine(h hardware) error {
	devices := map[string]*unix.Stat_t{"/dev/null": {}, "/dev/urandom": {}}
	switch {
	case h.hostData != nil:
		devices[snp.DevicePath] = &unix.Stat_t{}
	case h.tdx == nil && h.tpm != nil:
		devices[tpm.DevicePath] = &unix.Stat_t{}
	}
	for path, stat := range devices {
		if err := unix.Stat(path, stat); err != nil {
			return fmt.Errorf("find %s: %w", path, err)
		}
	}
	if err := mount("tmpfs", "/dev", "tmpfs", inert&^unix.MS_NODEV, "mode=755"); err != nil {
		return err
	}
	for path, stat := range devices {
		if err := errors.Join(unix.Mknod(path, unix.S_IFCHR|0o600, int(stat.Rdev)), unix.Chown(path, nodeUser, nodeUser)); err != nil { //nolint:gosec // a device's number has 32 bits
			return fmt.Errorf("make %s: %w", path, err)
		}
	}
	if h.usesConfigfs() {
		if err := mount("configfs", "/sys/kernel/config", "configfs", inert, ""); err != nil {
			return err
		}
	}
	const readOnly = unix.MS_REMOUNT | unix.MS_BIND | unix.MS_RDONLY
	return errors.Join(
		mount("rootfs", "/", "", readOnly|unix.MS_NODEV|unix.MS_NOSUID, ""),
		mount("sysfs", "/sys", "", readOnly|inert, ""),
		// The kernel's reports of errors show registers and the stack, and the host can cause one.
		// It raises every level for them but 0.
		writeSetting("/proc/sys/kernel/printk", "0"),
		writeSetting("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0"),
	)
}

// openPorts prepares the console, and returns the second serial port, or nil.
func openPorts() *os.File {
	_ = outputOnly(os.Stdout) // a machine without a console still runs
	port, err := os.OpenFile("/dev/ttyS1", os.O_WRONLY|unix.O_NOCTTY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	if outputOnly(port) != nil { // the file exists without the port
		_ = port.Close()
		return nil
	}
	return port
}

// outputOnly lets a terminal write bytes as they are, and ignore its input.
func outputOnly(f *os.File) error {
	return control(f, func(fd int) error {
		return unix.IoctlSetTermios(fd, unix.TCSETS, &unix.Termios{Cflag: unix.B115200 | unix.CS8 | unix.CLOCAL})
	})
}

// drain waits until a terminal has sent all output. f can be nil.
func drain(f *os.File) {
	_ = control(f, func(fd int) error { return unix.IoctlSetInt(fd, unix.TCSBRK, 1) })
}

func control(f *os.File, do func(fd int) error) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var result error
	err = raw.Control(func(fd uintptr) { result = do(int(fd)) }) //nolint:gosec // descriptors are small
	return errors.Join(err, result)
}

// watchPowerButton calls pressed when the host presses the ACPI power button, an input device.
func watchPowerButton(pressed func()) {
	const keyPower = 116
	paths, _ := filepath.Glob("/dev/input/event*") // the pattern is valid
	for _, path := range paths {
		f, err := os.Open(path) //nolint:gosec // a device of the kernel
		if err != nil {
			continue
		}
		// Goroutine: reads one device until the machine stops.
		go func() {
			var event struct {
				Time       unix.Timeval
				Type, Code uint16
				Value      int32
			}
			for binary.Read(f, binary.NativeEndian, &event) == nil {
				if event.Type == unix.EV_KEY && event.Code == keyPower {
					pressed()
				}
			}
		}()
	}
}
