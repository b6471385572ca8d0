package backupjob

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// The base of a network's next backup is on this server's disk, where whoever writes to the store cannot
// change it. A pod keeps no disk, so there the base is in the store, after a MAC by the operator. The store can
// then only withhold it, or return an earlier one, which was verified too.
// Without a base, a backup copies and verifies everything.

// baseVersion is the format of a baseFile (docs/compatibility.md).
const baseVersion = 1

type baseFile struct {
	Version int `json:"version"`
	backup.Base
	// Unfinished is of the next backup. During a first backup, the file has only this.
	Unfinished *backup.Unfinished `json:"unfinished,omitempty"`
}

func (r *Runner) baseDir(id model.NetworkID) string {
	return filepath.Join(r.o.Scratch, "backup-"+strings.ReplaceAll(r.o.Key(id), "/", "_"))
}

func (r *Runner) basePath(id model.NetworkID, st backupstore.Store) string {
	return filepath.Join(r.baseDir(id), sha256hex.Sum([]byte(st.String()))+".json")
}

// baseMax bounds a base in a store, in bytes.
const baseMax = 16 << 20

func (r *Runner) baseInStore() bool { return r.RemoteDisks() && r.o.Operator != nil }

// baseMAC binds a base to its network and its store.
func (r *Runner) baseMAC(id model.NetworkID, st backupstore.Store, text []byte) ([]byte, error) {
	return r.o.Operator.MAC(fmt.Sprintf("synod backup base %q %q", r.o.Key(id), st.String()), text)
}

func (r *Runner) readBase(ctx context.Context, id model.NetworkID, st backupstore.Store) ([]byte, error) {
	if !r.baseInStore() {
		return os.ReadFile(r.basePath(id, st))
	}
	object, err := st.Get(ctx, backup.BaseKey(id.ResourceID()))
	if err != nil {
		return nil, err
	}
	stored, err := io.ReadAll(io.LimitReader(object, baseMax))
	if err := errors.Join(err, object.Close()); err != nil {
		return nil, err
	}
	if len(stored) < sha256.Size { // see dropBase
		return nil, backupstore.ErrNotFound
	}
	text := stored[sha256.Size:]
	mac, err := r.baseMAC(id, st, text)
	if err != nil {
		return nil, err
	}
	if !hmac.Equal(mac, stored[:sha256.Size]) {
		return nil, fmt.Errorf("%s in %s was changed, or is another operator's", backup.BaseKey(id.ResourceID()), st)
	}
	return text, nil
}

func putBase(ctx context.Context, id model.NetworkID, st backupstore.Store, stored []byte) error {
	return st.Put(ctx, backup.BaseKey(id.ResourceID()), bytes.NewReader(stored), int64(len(stored)))
}

// loadBaseFile returns an empty record if there is none, and after an error.
func (r *Runner) loadBaseFile(ctx context.Context, id model.NetworkID, st backupstore.Store) (baseFile, error) {
	var f baseFile
	text, err := r.readBase(ctx, id, st)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, backupstore.ErrNotFound) {
		return f, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err == nil && (f.Version != baseVersion || (f.Manifest == nil && f.Unfinished == nil)) {
		err = fmt.Errorf("version %d, want %d with a manifest", f.Version, baseVersion)
	}
	if err != nil {
		return baseFile{}, err
	}
	return f, nil
}

// loadBase returns the base for a network's next backup in a store, or nil.
func (r *Runner) loadBase(ctx context.Context, id model.NetworkID, st backupstore.Store) *backup.Base {
	f, err := r.loadBaseFile(ctx, id, st)
	if err != nil {
		r.o.Log.WarnContext(ctx, "cannot read the record of the previous backup; copying all files", "network", id.Name, "err", err.Error())
	}
	if f.Manifest == nil {
		return nil
	}
	return &f.Base
}

// loadUnfinished returns how far an interrupted backup was verified, or nil.
func (r *Runner) loadUnfinished(ctx context.Context, id model.NetworkID, st backupstore.Store) *backup.Unfinished {
	f, _ := r.loadBaseFile(ctx, id, st) // loadBase has logged the error
	return f.Unfinished
}

// saveUnfinishedMax bounds the time for which saveUnfinished holds up a server that stops.
const saveUnfinishedMax = 5 * time.Second

// saveUnfinished records how far a backup is verified. The backup goes on after a failure, which only costs time.
func (r *Runner) saveUnfinished(ctx context.Context, id model.NetworkID, st backupstore.Store, u *backup.Unfinished) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveUnfinishedMax)
	defer cancel()
	f, err := r.loadBaseFile(ctx, id, st)
	if err == nil {
		f.Unfinished = u
		err = r.saveBaseFile(ctx, id, st, f)
	}
	if err != nil {
		r.o.Log.WarnContext(ctx, "failed to record how far the backup is verified", "network", id.Name, "err", err.Error())
	}
}

func (r *Runner) saveBase(ctx context.Context, id model.NetworkID, st backupstore.Store, b backup.Base) error {
	return r.saveBaseFile(ctx, id, st, baseFile{Base: b})
}

func (r *Runner) saveBaseFile(ctx context.Context, id model.NetworkID, st backupstore.Store, f baseFile) error {
	f.Version = baseVersion
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	if r.baseInStore() {
		mac, err := r.baseMAC(id, st, text)
		if err != nil {
			return err
		}
		return putBase(ctx, id, st, append(mac, text...))
	}
	if err := wholefile.MkdirAll(r.baseDir(id), 0o700); err != nil {
		return err
	}
	return wholefile.Write(r.basePath(id, st), text, 0o600)
}

// dropBase makes the next backup of a network in a store begin a new series.
func (r *Runner) dropBase(ctx context.Context, id model.NetworkID, st backupstore.Store) {
	if !r.baseInStore() {
		r.removeBases(ctx, id, r.basePath(id, st))
		return
	}
	if _, err := r.readBase(ctx, id, st); errors.Is(err, backupstore.ErrNotFound) {
		return
	}
	// The credentials may not allow deletion.
	if err := putBase(ctx, id, st, []byte("none\n")); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove the record of the previous backup", "network", id.Name, "err", err.Error())
	}
}

func (r *Runner) removeBases(ctx context.Context, id model.NetworkID, path string) {
	if err := os.RemoveAll(path); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove the record of the previous backup", "network", id.Name, "err", err.Error())
	}
}
