package ledger

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"synod/internal/store/hostfile"
)

// Lock uses flock. Some file systems (NFS, SMB) do not support it for directories; there it
// has no effect.
func (disk) Lock(dir string) (io.Closer, error) {
	f, err := hostfile.OpenDir(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errors.Join(ErrInUse, f.Close())
	}
	return f, nil
}

// Sync uses fdatasync. It also stores a changed file size, but not the times of the file.
func (f diskFile) Sync() error {
	conn, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = conn.Control(func(fd uintptr) {
		for {
			if failed = unix.Fdatasync(int(fd)); failed != unix.EINTR {
				return
			}
		}
	})
	if err != nil {
		return err
	}
	return failed
}

// Space returns the free bytes for this process on the disk with a directory, and the size of the
// disk. ok is false if they are unknown.
func Space(dir string) (free, size int64, ok bool) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, false
	}
	return int64(s.Bavail) * s.Bsize, int64(s.Blocks) * s.Bsize, true //nolint:gosec // no disk has 8 EiB
}

// forget asks the system to drop the cached pages of a file. The system may ignore this.
func forget(f *os.File) {
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
}
