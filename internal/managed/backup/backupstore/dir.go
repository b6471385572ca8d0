package backupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/copying"
	"synod/internal/store/wholefile"
)

// dirStore is a store in a directory.
type dirStore struct{ root string }

// temporary marks a file that is being written; List hides it.
const temporary = ".partial"

// temporaryIdleAfter is the time without a write after which the writer of a temporary file is taken for dead.
const temporaryIdleAfter = time.Minute

// OpenDir returns the store in a directory. It creates the directory if necessary.
func OpenDir(root string) (Store, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	if err := wholefile.MkdirAll(root, 0o700); err != nil {
		return nil, fmt.Errorf("backup directory: %w", err)
	}
	return &dirStore{root}, nil
}

// Dir returns the store in a directory that exists, and has an absolute path.
func Dir(root string) Store { return &dirStore{root} }

func (d *dirStore) String() string { return "file://" + d.root }

func (d *dirStore) Put(ctx context.Context, key string, r io.ReaderAt, size int64) (err error) {
	if err := checkKey(key); err != nil {
		return err
	}
	name := filepath.Join(d.root, filepath.FromSlash(key))
	f, err := createPartial(name)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			_ = os.Remove(f.Name())
		}
	}()
	err = copying.NeedRoom(filepath.Dir(name), size)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, ctxtime.Reader(ctx, io.NewSectionReader(r, 0, size)))
	if err != nil {
		return err
	}
	if n != size {
		return fmt.Errorf("%s: the file has %d bytes instead of %d: it changed during the copy", key, n, size)
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), name); err != nil {
		return err
	}
	return syncUpTo(filepath.Dir(name), d.root)
}

// createPartial creates the temporary file for a name. It retries, because Delete removes empty directories.
func createPartial(name string) (f *os.File, err error) {
	for range copying.TriesMax {
		if err = os.MkdirAll(filepath.Dir(name), 0o700); err == nil {
			f, err = os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*"+temporary)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return f, err
}

// syncUpTo syncs dir and the directories above it, up to root, so that their file names survive a
// crash.
func syncUpTo(dir, root string) error {
	for {
		f, err := os.Open(dir) //nolint:gosec // a file in the server's own directories
		if err != nil {
			return err
		}
		err = f.Sync()
		_ = f.Close()
		if err != nil || dir == root || !strings.HasPrefix(dir, root) {
			return err
		}
		dir = filepath.Dir(dir)
	}
}

func (d *dirStore) Get(_ context.Context, key string) (io.ReadCloser, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	name := filepath.Join(d.root, filepath.FromSlash(key))
	f, err := os.Open(name) //nolint:gosec // a file in the server's own directories
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", key, ErrNotFound)
	}
	if err == nil && path.Base(key) == ManifestName {
		// Append does not copy the listed files again, so the manifest must be on disk. The
		// process that wrote it may have died before its sync. An error is ignored: a store that
		// cannot be written to gets no new files either.
		_ = syncUpTo(filepath.Dir(name), d.root)
	}
	return f, err
}

func (d *dirStore) List(ctx context.Context, prefix string) ([]Object, error) {
	return d.list(ctx, prefix, false)
}

// list returns either the objects, or the temporary files of Put.
func (d *dirStore) list(ctx context.Context, prefix string, temporaries bool) ([]Object, error) {
	start := d.root
	if i := strings.LastIndex(prefix, "/"); i >= 0 {
		dir := prefix[:i]
		if err := checkKey(dir); err != nil {
			return nil, err
		}
		start = filepath.Join(d.root, filepath.FromSlash(dir))
	}
	var found []Object
	var shown copying.Listing
	err := filepath.WalkDir(start, func(name string, e fs.DirEntry, err error) error {
		// What was deleted meanwhile must not hide the rest: an empty list lets Delete remove shared files.
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if !e.Type().IsRegular() || strings.HasSuffix(name, temporary) != temporaries {
			return nil
		}
		rel, err := filepath.Rel(d.root, name)
		if err != nil {
			return err
		}
		key := filepath.ToSlash(rel)
		if !strings.HasPrefix(key, prefix) {
			return nil
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		shown.Add(ctx, 1, info.Size())
		found = append(found, Object{Key: key, SizeBytes: info.Size(), Stamp: fmt.Sprint(info.ModTime().UnixNano())})
		return nil
	})
	return found, err
}

// uploads returns the temporary files below a prefix.
func (d *dirStore) uploads(ctx context.Context, prefix string) ([]UnfinishedPut, error) {
	files, err := d.list(ctx, prefix, true)
	found := make([]UnfinishedPut, len(files))
	for i, f := range files {
		numbered := strings.TrimSuffix(f.Key, temporary)
		found[i].Key = strings.TrimSuffix(numbered, path.Ext(numbered))
		found[i].Abort = func() error { return d.Delete(ctx, f.Key) }
		info, err := os.Stat(filepath.Join(d.root, filepath.FromSlash(f.Key)))
		found[i].Idle = err == nil && time.Since(info.ModTime()).Abs() > temporaryIdleAfter
	}
	return found, err
}

// Device returns the device of a store's directory, or 0 if it has none, or if the system does not tell.
func Device(st Store) uint64 {
	d, ok := st.(*dirStore)
	if !ok {
		return 0
	}
	return DeviceOf(d.root)
}

func (d *dirStore) Dirs(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(d.root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		// A bucket has no empty directories. One that cannot be read is listed, so that its use reports why.
		if e.IsDir() && !isEmpty(filepath.Join(d.root, e.Name())) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

func isEmpty(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err == nil && len(entries) == 0
}

func (d *dirStore) Delete(_ context.Context, key string) error {
	if err := checkKey(key); err != nil {
		return err
	}
	name := filepath.Join(d.root, filepath.FromSlash(key))
	if err := wholefile.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for dir := filepath.Dir(name); dir != d.root && os.Remove(dir) == nil; { // only empty directories go
		dir = filepath.Dir(dir)
	}
	return nil
}
