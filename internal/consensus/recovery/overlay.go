package recovery

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"synod/internal/store/ledger"
)

// overlay is a ledger.FS that reads the disk, and keeps all changes in memory. It is made for
// ledger.Open, which repairs and renames uncommitted files, and for reading afterwards.
type overlay struct {
	disk    ledger.FS
	moved   map[string]string      // the path on disk of a renamed file, by its new path
	gone    map[string]bool        // the paths of renamed and removed files
	written map[string]*memoryFile // by their path on disk
}

func newOverlay() *overlay {
	return &overlay{disk: ledger.Disk(), moved: map[string]string{}, gone: map[string]bool{}, written: map[string]*memoryFile{}}
}

// onDisk returns the path that a file has on disk.
func (o *overlay) onDisk(path string) string {
	if real, ok := o.moved[path]; ok {
		return real
	}
	return path
}

// shortened reports whether a file has lost bytes.
func (o *overlay) shortened() bool {
	for _, f := range o.written {
		if len(f.content) < f.sizeOnDisk {
			return true
		}
	}
	return false
}

func (o *overlay) Open(path string, write bool) (ledger.File, error) {
	if o.gone[path] {
		return nil, fs.ErrNotExist
	}
	path = o.onDisk(path)
	if f, ok := o.written[path]; ok {
		return f, nil
	}
	f, err := o.disk.Open(path, false)
	if err != nil || !write {
		return f, err
	}
	size, err := f.Size()
	content, readErr := io.ReadAll(io.NewSectionReader(f, 0, size))
	if err := errors.Join(err, readErr, f.Close()); err != nil {
		return nil, err
	}
	o.written[path] = &memoryFile{content: content, sizeOnDisk: len(content)}
	return o.written[path], nil
}

func (o *overlay) Rename(oldPath, newPath string) error {
	o.moved[newPath], o.gone[newPath] = o.onDisk(oldPath), false
	return o.Remove(oldPath)
}

func (o *overlay) Remove(path string) error {
	delete(o.moved, path)
	o.gone[path] = true
	return nil
}

func (o *overlay) ReadDir(dir string) ([]string, error) {
	names, err := o.disk.ReadDir(dir)
	for path := range o.moved {
		if filepath.Dir(path) == filepath.Clean(dir) {
			names = append(names, filepath.Base(path))
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return o.gone[filepath.Join(dir, name)] }), err
}

func (o *overlay) Subdirs(dir string) ([]string, error) { return o.disk.Subdirs(dir) }

func (*overlay) Create(string) (ledger.File, error) { return nil, errors.ErrUnsupported }
func (*overlay) Lock(string) (io.Closer, error)     { return io.NopCloser(nil), nil }
func (*overlay) MkdirAll(string) error              { return nil }
func (*overlay) SyncDir(string) error               { return nil }
func (*overlay) SyncFiles([]string) error           { return nil }

// memoryFile is a ledger.File in memory.
type memoryFile struct {
	content    []byte
	sizeOnDisk int
}

func (f *memoryFile) ReadAt(b []byte, offset int64) (int, error) {
	return bytes.NewReader(f.content).ReadAt(b, offset)
}

func (f *memoryFile) WriteAt(b []byte, offset int64) (int, error) {
	err := f.Truncate(max(int64(len(f.content)), offset+int64(len(b))))
	return copy(f.content[offset:], b), err
}

func (f *memoryFile) Truncate(size int64) error {
	f.content = append(f.content, make([]byte, max(size-int64(len(f.content)), 0))...)[:size]
	return nil
}

func (f *memoryFile) Size() (int64, error) { return int64(len(f.content)), nil }
func (*memoryFile) Sync() error            { return nil }
func (*memoryFile) Close() error           { return nil }
