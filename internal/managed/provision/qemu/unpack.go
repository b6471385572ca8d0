package qemu

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/image/launch"
	"synod/internal/image/vm"
	"synod/internal/managed/provision/process"
	"synod/internal/store/wholefile"
)

// releaseWait is how long a killed QEMU may take to let go of its disk.
const releaseWait = 10 * time.Second

// Unpack implements process.Launcher.
func (l *launcher) Unpack(ctx context.Context, home string) (readable bool, err error) {
	l.unpacking.Lock()
	defer l.unpacking.Unlock()
	// unpackedFile is empty, or says why the disk is damaged.
	if damage, err := os.ReadFile(filepath.Join(home, unpackedFile)); !errors.Is(err, fs.ErrNotExist) { //nolint:gosec // the server's own directory
		return len(damage) == 0, err
	}
	// Before the keeper has recorded a process, the machine may be about to start.
	if _, err := os.Stat(filepath.Join(home, process.ProcessFile)); errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	disk, stage := filepath.Join(home, diskFile), filepath.Join(home, stageDir)
	if err := errors.Join(waitUnused(ctx, disk), os.RemoveAll(stage), os.Mkdir(stage, 0o700)); err != nil {
		return false, err
	}
	dirs := []string{launch.LedgerDir, launch.SnapshotsDir, launch.SealedDir}
	if err := vm.ExtractDisk(ctx, disk, stage, dirs...); errors.Is(err, vm.ErrDamaged) {
		return false, errors.Join(os.RemoveAll(stage), wholefile.Write(filepath.Join(home, unpackedFile), fmt.Appendln(nil, err), 0o600))
	} else if err != nil {
		return false, err
	}
	for _, dir := range dirs {
		from, to := filepath.Join(stage, dir), filepath.Join(home, dir)
		if err := errors.Join(syncDir(from), os.RemoveAll(to), os.Rename(from, to)); err != nil {
			return false, err
		}
	}
	return true, errors.Join(os.Remove(stage), wholefile.Write(filepath.Join(home, unpackedFile), nil, 0o600))
}

// waitUnused waits until no QEMU has a disk open. QEMU locks bytes of the file while it has.
func waitUnused(ctx context.Context, disk string) error {
	f, err := os.Open(disk) //nolint:gosec // the server's own directory
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read
	for deadline := time.Now().Add(releaseWait); time.Now().Before(deadline); {
		lock := syscall.Flock_t{Type: syscall.F_WRLCK}
		if err := syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &lock); err != nil || lock.Type == syscall.F_UNLCK {
			return err
		}
		if err := ctxtime.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("a process still uses %s: stop it", disk)
}

func syncDir(name string) error {
	dir, err := os.Open(name) //nolint:gosec // the server's own directory
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
