package backupjob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// The base of a network's next backup is on this server's disk, where whoever writes to the store cannot
// change it. Without a base, a backup copies and verifies everything.

// baseVersion is the format of a baseFile (docs/compatibility.md).
const baseVersion = 1

type baseFile struct {
	Version int `json:"version"`
	backup.Base
}

func (r *Runner) baseDir(id model.NetworkID) string {
	return filepath.Join(r.o.Scratch, "backup-"+strings.ReplaceAll(r.o.Key(id), "/", "_"))
}

func (r *Runner) basePath(id model.NetworkID, st backup.Store) string {
	return filepath.Join(r.baseDir(id), sha256hex.Sum([]byte(st.String()))+".json")
}

// loadBase returns the base for a network's next backup in a store, or nil.
func (r *Runner) loadBase(ctx context.Context, id model.NetworkID, st backup.Store) *backup.Base {
	var f baseFile
	text, err := os.ReadFile(r.basePath(id, st))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err == nil && (f.Version != baseVersion || f.Manifest == nil) {
		err = fmt.Errorf("version %d, want %d with a manifest", f.Version, baseVersion)
	}
	if err != nil {
		r.o.Log.WarnContext(ctx, "cannot read the record of the previous backup; copying all files", "network", id.Name, "err", err.Error())
		return nil
	}
	return &f.Base
}

func (r *Runner) saveBase(id model.NetworkID, st backup.Store, b backup.Base) error {
	text, err := json.Marshal(baseFile{baseVersion, b})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(r.baseDir(id), 0o700); err != nil {
		return err
	}
	return wholefile.Write(r.basePath(id, st), text, 0o600)
}

// dropBase makes the next backup of a network in a store begin a new series.
func (r *Runner) dropBase(ctx context.Context, id model.NetworkID, st backup.Store) {
	r.removeBases(ctx, id, r.basePath(id, st))
}

func (r *Runner) removeBases(ctx context.Context, id model.NetworkID, path string) {
	if err := os.RemoveAll(path); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove the record of the previous backup", "network", id.Name, "err", err.Error())
	}
}
