package guest

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"synod/internal/image/launch"
)

// The superblock of ext4, and offsets in it (linux: Documentation/filesystems/ext4/super.rst).
const (
	superAt, superSize = 1024, 1024

	superLogBlockSize = 0x18
	superMagic        = 0x38
	superState        = 0x3a
	superLabel        = 0x78
	superJournalDev   = 0xe4
	superMountOptions = 0x200

	stateErrors = 2
	// resizeRequest is EXT4_IOC_RESIZE_FS.
	resizeRequest = 0x40086610
)

// disk is a device with the label of the data disk.
type disk struct {
	path  string
	size  int64
	super [superSize]byte
}

// findDisk returns the data disk among some devices, or nil.
func findDisk(paths []string) (found *disk, err error) {
	for _, path := range paths {
		d := readDisk(path)
		if d != nil && found != nil {
			return nil, fmt.Errorf("two disks have the label %s, %s and %s: detach one", launch.DiskLabel, found.path, path)
		}
		if d != nil {
			found = d
		}
	}
	return found, nil
}

// readDisk returns nil for other disks, and for those that cannot be read yet.
func readDisk(path string) *disk {
	f, err := os.Open(path) //nolint:gosec // a device that the kernel lists
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	d := &disk{path: path}
	if _, err = f.ReadAt(d.super[:], superAt); err == nil {
		d.size, err = f.Seek(0, io.SeekEnd)
	}
	label, _, _ := bytes.Cut(d.super[superLabel:superLabel+16], []byte{0})
	if err != nil || binary.LittleEndian.Uint16(d.super[superMagic:]) != unix.EXT4_SUPER_MAGIC || string(label) != launch.DiskLabel {
		return nil
	}
	return d
}

// check gives clear reasons. The host can change the disk afterwards, so the mount's own flags and
// options are what protects the machine: they win over those of the superblock.
func (d *disk) check() error {
	switch {
	case binary.LittleEndian.Uint16(d.super[superState:])&stateErrors != 0:
		return errors.New("the file system of the data disk is damaged: run e2fsck on it, or replace the node")
	case d.super[superMountOptions] != 0:
		return errors.New("the data disk has mount options of its own: remove them with tune2fs -E mount_opts=")
	case binary.LittleEndian.Uint32(d.super[superJournalDev:]) != 0:
		return errors.New("the data disk has its journal on another device: make it with mke2fs -t ext4")
	}
	return nil
}

func (m *machine) mountDisk(ctx context.Context) error {
	missing := fmt.Errorf("no data disk after %v: attach a disk with ext4 and the label %s, without partitions", deviceWait, launch.DiskLabel)
	d, err := await(ctx, missing, func() (*disk, error) {
		paths, _ := filepath.Glob("/sys/block/*") // the pattern is valid
		for i, path := range paths {
			paths[i] = "/dev/" + filepath.Base(path)
		}
		return findDisk(paths)
	})
	if err == nil {
		err = d.check()
	}
	if err != nil {
		return err
	}
	m.extendTimeout(ctx, filepath.Base(d.path))
	if err := m.mountForNow(d.path, launch.DataDir, "ext4", inert|unix.MS_NOSYMFOLLOW|unix.MS_NOATIME, "errors=remount-ro,barrier"); err != nil {
		return fmt.Errorf("the data disk is damaged or read-only, or has features that this kernel lacks: %w. Run e2fsck on it, or replace the node", err)
	}
	if err := d.grow(); err != nil {
		m.log.LogAttrs(ctx, slog.LevelWarn, "cannot grow the file system to the size of the data disk", slog.String("err", err.Error()))
	}
	return nil
}

// extendTimeout lets requests to an NVMe disk take as long as Azure asks for. A cloud's disk can pause
// for longer than the kernel's 30 s, and a failed write would make the file system read-only. This is
// not nvme_core.io_timeout on the command line, because the inits of released images refuse another line.
func (m *machine) extendTimeout(ctx context.Context, device string) {
	const milliseconds = "240000"
	if !strings.HasPrefix(device, "nvme") {
		return
	}
	err := writeSetting("/sys/block/"+device+"/queue/io_timeout", milliseconds)
	if err != nil {
		m.log.LogAttrs(ctx, slog.LevelWarn, "cannot extend the timeout of the data disk", slog.String("err", err.Error()))
		return
	}
	m.log.LogAttrs(ctx, slog.LevelInfo, "requests to the NVMe disk may take "+milliseconds+" ms")
}

// grow lets the mounted file system fill the disk. Clouds make large disks from small images.
func (d *disk) grow() error {
	f, err := os.Open(launch.DataDir)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	blocks := d.size >> 10 >> binary.LittleEndian.Uint32(d.super[superLogBlockSize:])
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), resizeRequest, uintptr(unsafe.Pointer(&blocks))); errno != 0 { //nolint:gosec // the kernel reads 8 bytes
		return errno
	}
	return nil
}

// mountForNow is mount for what unmountDisk must undo.
func (m *machine) mountForNow(source, dir, kind string, flags uintptr, options string) error {
	err := mount(source, dir, kind, flags, options)
	if err == nil {
		m.mounts = append(m.mounts, dir)
	}
	return err
}

func (m *machine) unmountDisk() {
	unix.Sync()
	err := os.Chdir("/") // see hideDisk
	for _, dir := range slices.Backward(m.mounts) {
		err = errors.Join(err, unix.Unmount(dir, 0))
	}
	if err != nil {
		m.log.LogAttrs(context.Background(), slog.LevelWarn, "cannot unmount the data disk", slog.String("err", err.Error()))
	}
}
