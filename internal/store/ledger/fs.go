package ledger

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"synod/internal/store/hostfile"
)

// FS is the file system below a Log. A change is certain to survive a crash only after the
// sync that the method's comment names.
type FS interface {
	// Create makes a new file for reading and writing. It fails with fs.ErrExist if the
	// file exists. The name survives a crash after SyncDir.
	Create(path string) (File, error)
	// Open opens a file for reading, or for reading and writing. It fails with
	// fs.ErrNotExist if the file is missing, and with hostfile.ErrRefused for a link, a FIFO,
	// a device or a file of the kernel.
	Open(path string, write bool) (File, error)
	// Rename renames a file, and replaces newPath if it exists. The new name survives a
	// crash after SyncDir.
	Rename(oldPath, newPath string) error
	// Remove deletes a file. The deletion survives a crash after SyncDir.
	Remove(path string) error
	// ReadDir returns the names of the regular files in a directory, sorted. It fails with
	// fs.ErrNotExist if the directory is missing.
	ReadDir(dir string) ([]string, error)
	// Subdirs returns the names of the directories in a directory, sorted, without links.
	Subdirs(dir string) ([]string, error)
	// MkdirAll makes a directory and its parents. All of them survive a crash.
	MkdirAll(dir string) error
	// SyncDir makes the names in a directory survive a crash.
	SyncDir(dir string) error
	// SyncFiles syncs files that another process has written, for example a copy.
	SyncFiles(paths []string) error
	// Lock prevents other processes from locking the directory, until the returned Closer
	// is closed or this process ends. It fails with ErrInUse if another process has the
	// lock.
	Lock(dir string) (io.Closer, error)
}

// File is an open file. ReadAt may run at the same time as the other methods.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Truncate(size int64) error
	Size() (int64, error)
	// Sync makes content and size survive a crash.
	Sync() error
}

// Disk returns the machine's file system. Only their owner can read new files, as with CCF
// since 7.0.5. Everybody can list new directories.
func Disk() FS { return disk{dirPerm: 0o755} }

// PrivateDisk is like Disk, but only their owner can list new directories.
func PrivateDisk() FS { return disk{dirPerm: 0o700} }

type disk struct {
	dirPerm fs.FileMode // mode of the requested directory; its parents get the mode of Disk
}

const filePerm = 0o600

func (disk) Create(path string) (File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, filePerm) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	return diskFile{f}, nil
}

func (disk) Open(path string, write bool) (File, error) {
	flag := os.O_RDONLY
	if write {
		flag = os.O_RDWR
	}
	f, err := hostfile.Open(path, flag)
	if err != nil {
		return nil, err
	}
	if write {
		closeToOthers(f)
	}
	return diskFile{f}, nil
}

// closeToOthers removes the access of other users to a file that will grow. Release 0.1.0
// made files with the permissions of the umask. Files of other owners stay unchanged.
func closeToOthers(f *os.File) {
	if info, err := f.Stat(); err == nil && info.Mode().Perm()&^filePerm != 0 {
		_ = f.Chmod(info.Mode().Perm() & filePerm)
	}
}

func (disk) Rename(oldPath, newPath string) error { return os.Rename(oldPath, newPath) }
func (disk) Remove(path string) error             { return os.Remove(path) }

func (disk) ReadDir(dir string) ([]string, error) {
	if err := hostfile.CheckDir(dir); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		mode := e.Type()
		// A link to a file is listed, and Open refuses it. Without it, a ledger would seem to end early.
		if mode&fs.ModeSymlink != 0 {
			info, err := os.Stat(filepath.Join(dir, e.Name()))
			if err != nil {
				continue // a link without a target is not a file
			}
			mode = info.Mode()
		}
		if mode.IsRegular() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

func (disk) Subdirs(dir string) ([]string, error) {
	if err := hostfile.CheckDir(dir); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

func (d disk) MkdirAll(dir string) error {
	dir = filepath.Clean(dir)
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return hostfile.CheckDir(dir)
	}
	parent := filepath.Dir(dir)
	if parent != dir {
		if err := Disk().MkdirAll(parent); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, d.dirPerm); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return d.SyncDir(parent)
}

// syncsAtOnce is the number of files that are synced at the same time. For a disk, this
// costs little more than a single sync.
const syncsAtOnce = 16

func (d disk) SyncFiles(paths []string) error {
	todo, failed := make(chan string), make(chan error)
	for range syncsAtOnce {
		// Goroutines: sync files until their queue closes. The caller waits.
		go func() {
			var errs error
			for path := range todo {
				errs = errors.Join(errs, d.syncFile(path))
			}
			failed <- errs
		}()
	}
	for _, path := range paths {
		todo <- path
	}
	close(todo)
	var errs error
	for range syncsAtOnce {
		errs = errors.Join(errs, <-failed)
	}
	return errs
}

// syncFile syncs a file. After an error, Linux treats the file's cached pages as written,
// also for the next process. So syncFile asks the system to drop these pages.
func (d disk) syncFile(path string) error {
	f, err := hostfile.Open(path, os.O_RDONLY)
	if err != nil {
		return err
	}
	if err := (diskFile{f}).Sync(); err != nil {
		forget(f)
		return errors.Join(&IOError{Op: "sync", File: path, Err: fmt.Errorf("%w: copy the file to this directory again", err)}, f.Close())
	}
	return f.Close()
}

type diskFile struct{ *os.File }

func (f diskFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
