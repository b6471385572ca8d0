package backupjob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// Whoever writes to a store can remove a backup's last files, and fit the manifest to the rest. That backup still verifies.
// So the server records where each whole backup has ended when it made it. Operations have that for only a week, and a file
// on the server's disk has it for longer. A pod loses this file, and then has only the operations and the network's status.

// madeVersion is the format of a madeFile (docs/compatibility.md).
const madeVersion = 1

// madeMax is the number of backups in a madeFile: more than a year of hourly ones.
const madeMax = 10_000

// madePrefix is how the name of a madeFile begins.
const madePrefix = "made-"

// madeFile has a network's backups in one store, oldest first.
type madeFile struct {
	Version int          `json:"version"`
	Backups []madeRecord `json:"backups"`
}

// madeRecord also stores the two fields that an erasure needs, in case nobody can read the manifest then.
type madeRecord struct {
	model.BackupRecord
	Service string `json:"service,omitempty"`
	Erased  uint64 `json:"erased,omitempty"`
}

func (r *Runner) madePath(id model.NetworkID, st backupstore.Store) string {
	return filepath.Join(r.baseDir(id), madePrefix+sha256hex.Sum([]byte(st.String()))+".json")
}

// loadMade only logs a damaged file, which must not prevent a restore. A verdict then says that there is no record.
func (r *Runner) loadMade(ctx context.Context, id model.NetworkID, st backupstore.Store) []model.BackupRecord {
	made, err := readMade(r.madePath(id, st))
	if err != nil {
		r.o.Log.WarnContext(ctx, "cannot read the record of where backups have ended", "network", id.Name, "err", err.Error())
		return nil
	}
	return made
}

func readMade(file string) ([]model.BackupRecord, error) {
	var f madeFile
	text, err := os.ReadFile(filepath.Clean(file))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err == nil && f.Version != madeVersion {
		err = fmt.Errorf("version %d, want %d", f.Version, madeVersion)
	}
	made := make([]model.BackupRecord, len(f.Backups))
	for i, b := range f.Backups {
		made[i] = b.BackupRecord
		made[i].Service, made[i].Erased = b.Service, b.Erased
	}
	return made, err
}

// recordContinuous lets an erasure know of a continuous backup after the network has left its store. The record has no end,
// because the backup grows. A failure is only logged, because the backup matters more. The next round retries.
func (r *Runner) recordContinuous(ctx context.Context, id model.NetworkID, st backupstore.Store, b model.BackupRecord) {
	where := st.String() + " " + b.Share
	if r.backupState(id).continuous.recorded == where {
		return
	}
	err := r.saveMade(ctx, id, st, model.BackupRecord{Share: b.Share, At: b.At, Service: b.Service, Erased: b.Erased})
	if err != nil {
		r.o.Log.WarnContext(ctx, "failed to record the store of a continuous backup", "network", id.Name, "err", err.Error())
		return
	}
	r.changeState(id, func(s *backupState) { s.continuous.recorded = where })
}

// saveMade adds a backup that the server has just made.
func (r *Runner) saveMade(ctx context.Context, id model.NetworkID, st backupstore.Store, b model.BackupRecord) error {
	r.savingMade.Lock()
	defer r.savingMade.Unlock()
	made := slices.DeleteFunc(r.loadMade(ctx, id, st), func(earlier model.BackupRecord) bool { return earlier.Share == b.Share })
	made = made[max(0, len(made)-madeMax+1):]
	made = append(made, model.BackupRecord{ // its target may have a token
		Share: b.Share, At: b.At, View: b.View, Seqno: b.Seqno, VerifiedAt: b.VerifiedAt, Service: b.Service, Erased: b.Erased,
	})
	f := madeFile{Version: madeVersion}
	for _, b := range made {
		f.Backups = append(f.Backups, madeRecord{b, b.Service, b.Erased})
	}
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	err = wholefile.MkdirAll(r.baseDir(id), 0o700)
	if err != nil {
		return err
	}
	return wholefile.Write(r.madePath(id, st), text, 0o600)
}

// madeBy returns the backups that the server remembers to have made and verified for a network, by name. st is the
// network's part of the store at an address.
func (r *Runner) madeBy(ctx context.Context, n model.Network, st backupstore.Store, address string) (map[string]model.BackupRecord, error) {
	recent, err := r.recentlyMade(ctx, n)
	if err != nil {
		return nil, err
	}
	recent = slices.DeleteFunc(recent, func(b model.BackupRecord) bool { return !sameStore(b.Target, address) })
	made := map[string]model.BackupRecord{}
	for _, b := range append(r.loadMade(ctx, n.ID, st), recent...) {
		// A record without a view repeats a manifest. An older one is that of a deleted network with the same name.
		isOlder := b.At.Before(n.CreatedAt) || b.At.Before(n.Status.MadeAt)
		if b.View != 0 && !isOlder && n.Status.ServiceCertificate != "" {
			made[b.Share] = b
		}
	}
	return made, nil
}

// recentlyMade returns the backups that a network's operations and its status name, oldest first.
func (r *Runner) recentlyMade(ctx context.Context, n model.Network) ([]model.BackupRecord, error) {
	ops, err := r.o.Store.Operations(ctx, n.ID, -1) // all: the store keeps a bounded number
	if err != nil {
		return nil, err
	}
	var recent []model.BackupRecord
	for _, op := range slices.Backward(ops) {
		var result model.MessageResult
		if op.Kind == model.KindBackup && json.Unmarshal(op.Result, &result) == nil && result.Backup != nil {
			recent = append(recent, *result.Backup)
		}
	}
	if n.Status.LastBackup != nil {
		recent = append(recent, *n.Status.LastBackup)
	}
	return recent, nil
}

func lastOf(b model.BackupRecord) synod.TxID {
	return synod.TxID{View: synod.View(b.View), SeqNo: synod.SeqNo(b.Seqno)}
}

// cutSince returns an error if a backup ends before the transaction with which it was made. made may be zero.
func cutSince(made model.BackupRecord, last uint64) error {
	if last >= made.Seqno {
		return nil
	}
	return fmt.Errorf("it was cut: it ends at transaction %d, but the server has verified it up to %s", last, lastOf(made))
}

// compareWithMade adds to the backups of a store what the server has recorded of them.
func (r *Runner) compareWithMade(ctx context.Context, st backupstore.Store, address string, records []model.BackupRecord) error {
	networks, err := r.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	root, err := r.openStore(address)
	if err != nil {
		return err
	}
	for _, n := range networks {
		isNamed := func(b model.BackupRecord) bool {
			return strings.EqualFold(model.ParseBackupName(b.Share).Network, n.ID.Name)
		}
		if StoreOf(root, n.ID).String() != st.String() || !slices.ContainsFunc(records, isNamed) {
			continue
		}
		made, err := r.madeBy(ctx, n, st, address)
		if err != nil {
			return err
		}
		for i := range records {
			b := &records[i]
			then, found := made[b.Share]
			cut := cutSince(then, b.Seqno)
			switch {
			case !found || b.Damage != "":
			case cut != nil:
				b.Damage = cut.Error()
			case b.Seqno == then.Seqno:
				b.View, b.VerifiedAt = then.View, then.VerifiedAt
			}
		}
	}
	return nil
}
