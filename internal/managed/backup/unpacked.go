package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// unpacked is a store with one backup, whose directory may have any name. Only Get knows that name.
type unpacked struct {
	backupstore.Store // the directory above, which has the shared files if the backup is still in its store

	name, dir string
}

// OpenUnpacked returns the store and the name with which to verify the backup in a directory, such as the
// content of WriteTar's archive. It refuses ledger files and snapshots that the manifest does not list: a
// verification would pass over them, but a node would read them.
func OpenUnpacked(ctx context.Context, dir string) (backupstore.Store, string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, "", err
	}
	text, err := hostfile.ReadBytes(filepath.Join(dir, manifestName), manifestLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", fmt.Errorf("it has no %s: %w", manifestName, ErrNoBackup)
	}
	if err != nil && !errors.Is(err, textfile.ErrTooLong) {
		return nil, "", err
	}
	var named struct{ Name string }
	if json.Unmarshal(text, &named) != nil || CheckName(named.Name) != nil {
		return nil, "", fmt.Errorf("%w: its manifest cannot be read", ErrDamaged)
	}
	st := &unpacked{Store: backupstore.Dir(filepath.Dir(dir)), name: named.Name, dir: dir}
	return st, st.name, st.refuseUnlisted(ctx)
}

// ErrNoBackup means that a directory has no manifest.
var ErrNoBackup = errors.New("it is no backup")

func (u *unpacked) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	file, isOwn := strings.CutPrefix(key, u.name+"/")
	if !isOwn {
		return u.Store.Get(ctx, key)
	}
	return backupstore.Dir(u.dir).Get(ctx, file)
}

func (u *unpacked) refuseUnlisted(ctx context.Context) error {
	m, err := Read(ctx, u, u.name)
	if err != nil {
		return err
	}
	files, _, err := m.contents(ctx, u, 1)
	if err != nil {
		return err
	}
	listed := map[string]bool{}
	for _, f := range files {
		listed[m.key(f.Path)] = true
	}
	return fs.WalkDir(os.DirFS(u.dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		_, isChunk := ledger.ParseName(e.Name())
		_, isSnapshot := ledger.ParseSnapshotName(e.Name())
		isUnlisted := (isChunk || isSnapshot) && !listed[u.name+"/"+path]
		if isUnlisted || (!e.IsDir() && !e.Type().IsRegular()) {
			return damageError(u.name, fmt.Errorf("%.200q is not in its manifest, or no plain file", path))
		}
		return nil
	})
}
