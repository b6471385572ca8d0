package hostfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"synod/internal/base/textfile"
)

// ErrRefused is the error for a link, a FIFO, a device, or a file or directory of the kernel.
var ErrRefused = errors.New("refused")

func refused(name, why string) error {
	return &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("%w: %s", ErrRefused, why)}
}

// Open opens a file in one of the node's directories. flag is os.O_RDONLY or os.O_RDWR. The directory
// may be a link, but not the file.
func Open(name string, flag int) (*os.File, error) {
	// Opening a device can have effects, so look first.
	info, err := os.Lstat(name)
	if err != nil {
		return nil, asOpen(name, err)
	}
	if err := checkKind(name, info); err != nil {
		return nil, err
	}
	return open(name, flag|noFollow|noBlock, false)
}

// open opens a file, and checks the descriptor.
func open(name string, flag int, pipe bool) (*os.File, error) {
	f, err := os.OpenFile(name, flag, 0) //nolint:gosec // checked below
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && (!pipe || info.Mode().Type() != fs.ModeNamedPipe) {
		err = checkKind(name, info)
	}
	if err == nil {
		err = checkFileSystem(f)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func checkKind(name string, info fs.FileInfo) error {
	switch {
	case info.Mode().IsRegular():
		return nil
	case info.Mode().Type() == fs.ModeSymlink:
		return refused(name, "it is a link: copy the file, or link its directory")
	case info.IsDir():
		return refused(name, "it is a directory")
	}
	return refused(name, "it is a FIFO, a socket or a device: use a regular file")
}

// asOpen words the error of a look at a file as that of opening it.
func asOpen(name string, err error) error {
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	return &fs.PathError{Op: "open", Path: name, Err: err}
}

// OpenLinked opens a file for reading whose name may be a link, as in volumes of Kubernetes.
func OpenLinked(name string) (*os.File, error) {
	// This follows the text of links. So /proc/self/fd/N leads only to a file that has a name.
	target, err := filepath.EvalSymlinks(name)
	if err != nil {
		return nil, asOpen(name, err)
	}
	return Open(target, os.O_RDONLY)
}

// ReadBytes returns a file that the configuration or the environment names; see OpenLinked. If it
// has more than most bytes, the error wraps textfile.ErrTooLong.
func ReadBytes(name string, most int64) ([]byte, error) {
	return textfile.Opener(OpenLinked).ReadBytes(name, most)
}

// Read is like ReadBytes, for a text; see textfile.Read.
func Read(name string) ([]byte, error) { return textfile.Opener(OpenLinked).Read(name) }

// ReadPEM is like ReadBytes, for PEM; see textfile.ReadPEM.
func ReadPEM(name string) ([]byte, error) { return textfile.Opener(OpenLinked).ReadPEM(name) }

// ReadConfiguration is like ReadBytes, but also reads a pipe or a descriptor, such as /dev/stdin.
// Call it only before the process has a key.
func ReadConfiguration(name string, most int64) ([]byte, error) {
	return textfile.Opener(func(name string) (*os.File, error) { return open(name, os.O_RDONLY, true) }).ReadBytes(name, most)
}

// ReadKernel is like ReadBytes, for a file in which the kernel describes the process. It can be any
// regular file, so call it only before the node has a key, and never show its content.
func ReadKernel(name string, most int64) ([]byte, error) {
	return textfile.Opener(func(name string) (*os.File, error) {
		info, err := os.Lstat(name)
		if err != nil {
			return nil, asOpen(name, err)
		}
		if err := checkKind(name, info); err != nil {
			return nil, err
		}
		return os.OpenFile(name, os.O_RDONLY|noFollow|noBlock, 0) //nolint:gosec // see above
	}).ReadBytes(name, most)
}

// OpenDir opens a directory, to sync or lock it. Its name may be a link.
func OpenDir(dir string) (*os.File, error) {
	return os.OpenFile(dir, os.O_RDONLY|onlyDir, 0) //nolint:gosec // nothing is read
}
