package backupjob

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

// backupCopy returns the source for a node that recovers from a backup. dir has a verified copy.
func (r *Runner) backupCopy(target, share, dir string) *driver.BackupCopy {
	c := &driver.BackupCopy{Target: target, Share: share}
	if !r.RemoteDisks() {
		c.Ledger, c.Snapshots = filepath.Join(dir, "ledger"), filepath.Join(dir, "snapshots")
	}
	return c
}

// A restore first copies the backup to this server's disk: the stage. Only after the whole copy has
// been verified does it stop the nodes of the existing network. Their disks stay.
// stage.json is written last, and names the operation.

// Stage is the content of stage.json, which describes the copied backup.
type Stage struct {
	Operation string `json:"operation"`
	Service   string `json:"service"` // certificate of the last service in the ledger, PEM
	// Previous are the certificates of earlier services in the ledger, oldest first.
	Previous []string `json:"previous,omitempty"`
	Entries  uint64   `json:"entries"`
	// LedgerType is that of the manifest.
	LedgerType string `json:"ledgerType,omitempty"`
}

func (r *Runner) stageDir(id model.NetworkID) string {
	return filepath.Join(r.o.Scratch, "restore-"+strings.ReplaceAll(r.o.Key(id), "/", "_"))
}

// CleanScratch removes the temporary copies of backups that a killed server left behind. It keeps
// the stages and bases of existing networks.
func (r *Runner) CleanScratch(ctx context.Context) error {
	entries, err := os.ReadDir(r.o.Scratch)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	networks, err := r.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return err
	}
	var failed error
	for _, e := range entries {
		dir := filepath.Join(r.o.Scratch, e.Name())
		if slices.ContainsFunc(networks, func(n model.Network) bool { return r.stageDir(n.ID) == dir || r.baseDir(n.ID) == dir }) {
			continue
		}
		failed = errors.Join(failed, os.RemoveAll(dir))
	}
	return failed
}

// ErrOtherService means that the right to restore was checked for another network than that of the ledger.
var ErrOtherService = &model.Error{
	Code: model.CodeBackupDamaged, Message: "The backup's ledger belongs to another service than its manifest says. It was not used. Restore from another backup.",
}

// Staged returns the stage of a network. ok is false if there is no complete one.
func (r *Runner) Staged(id model.NetworkID) (s Stage, ok bool) {
	text, err := os.ReadFile(filepath.Join(r.stageDir(id), "stage.json"))
	if err != nil {
		return s, false
	}
	return s, json.Unmarshal(text, &s) == nil
}

// StagedCopy returns the stage of a network as the source for a node on this machine.
func (r *Runner) StagedCopy(id model.NetworkID) *driver.BackupCopy {
	return r.backupCopy("", "", r.stageDir(id))
}

// Fetch copies a backup to the stage of a network, and verifies it. The stage is complete when the caller
// has set Operation in the result, and passed it to PutStage. After an error, there is no stage.
// If the context has ended, the copied files stay for the next Fetch, or until DropStage.
func (r *Runner) Fetch(ctx context.Context, id model.NetworkID, from model.RestoreSource) (Stage, error) {
	st, err := r.storeOf(id, from.Target)
	if err != nil {
		return Stage{}, err
	}
	dir := r.stageDir(id)
	if !backup.Interrupted(dir) {
		if err := os.RemoveAll(dir); err != nil {
			return Stage{}, err
		}
	}
	check, err := r.fetch(ctx, id, st, from, dir)
	if err != nil && ctx.Err() != nil {
		return Stage{}, err
	}
	if err != nil {
		return Stage{}, errors.Join(restoreError(err), os.RemoveAll(dir))
	}
	if r.RemoteDisks() { // only the result of the check is needed here
		if err := errors.Join(os.RemoveAll(filepath.Join(dir, "ledger")), os.RemoveAll(filepath.Join(dir, "snapshots"))); err != nil {
			return Stage{}, err
		}
	}
	return Stage{
		Service: check.Service().Certificate, Previous: check.PreviousCertificates(), Entries: check.Entries,
		LedgerType: check.Manifest.LedgerType,
	}, nil
}

// fetch copies and verifies a backup. It marks a damaged one.
func (r *Runner) fetch(ctx context.Context, id model.NetworkID, st backupstore.Store, from model.RestoreSource, dir string) (*backup.Check, error) {
	found, cleared, err := r.verify(ctx, st, from, func(o backup.Options) (*backup.Check, error) {
		o.ForRestore = true
		return backup.Fetch(ctx, st, from.Share, dir, o)
	})
	r.recordCheck(ctx, id, st, from.Share, err, cleared...)
	return found, backup.SuggestVersion(ctx, st, from.Share, err)
}

// PutStage completes the stage of a network.
func (r *Runner) PutStage(id model.NetworkID, s Stage) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	if err := wholefile.MkdirAll(r.stageDir(id), 0o700); err != nil {
		return err
	}
	return wholefile.Write(filepath.Join(r.stageDir(id), "stage.json"), text, 0o600)
}

// DropStage removes the stage of a network. It is no longer needed once a node serves the backup.
func (r *Runner) DropStage(ctx context.Context, id model.NetworkID) {
	if _, err := os.Stat(r.stageDir(id)); errors.Is(err, fs.ErrNotExist) {
		return
	}
	// The record goes first, or a crash could leave a stage that seems complete without its files.
	if err := errors.Join(os.RemoveAll(filepath.Join(r.stageDir(id), "stage.json")), os.RemoveAll(r.stageDir(id))); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove copy of backup", "network", r.o.Key(id), "err", err.Error())
	}
}
