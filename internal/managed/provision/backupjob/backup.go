package backupjob

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
	"synod/internal/store/tables"
)

const (
	// rotateTimeout bounds the time in which a network must end its ledger file. It is also how long a backup
	// waits for a new snapshot. A later one is for the next backup.
	rotateTimeout = 30 * time.Second
	// rotatePauseMin and rotatePauseMax bound the time between two checks of the nodes' files. It
	// doubles, because the list of a long ledger is large.
	rotatePauseMin = 20 * time.Millisecond
	rotatePauseMax = time.Second
)

// Backup copies the committed files of a network to a store, and verifies the copy. It shares the files of
// the previous backup in that store. The backup's name depends only on the operation, so an interrupted
// backup is replaced.
func (r *Runner) Backup(ctx context.Context, n model.Network, op model.Operation, report func(name, status, message string)) (json.RawMessage, error) {
	var in model.BackupInput
	if err := json.Unmarshal(op.Input, &in); err != nil {
		return nil, fmt.Errorf("input of the operation: %w", err)
	}
	address := cmp.Or(in.URI, n.Desired.Backup.Target)
	st, err := r.storeOf(n.ID, address)
	if err != nil {
		return nil, err
	}
	base := r.loadBase(ctx, n.ID, st)
	report("RotateLedger", model.OperationRunning, "the network ends its ledger file")
	if err := r.rotate(ctx, n, base == nil || base.Manifest.SnapshotDue()); err != nil {
		return nil, fmt.Errorf("cannot end the ledger file: %w", err)
	}
	report("CopyFiles", model.OperationRunning, "to "+st.String())
	about := r.describeBackup(n)
	about.Region, about.Scheduled = in.RestoreRegion, in.Scheduled
	made, err := r.create(ctx, n, st, Name(n, op), about, base)
	if err != nil {
		return nil, err
	}
	check := made.Check
	report("CopyFiles", model.OperationSucceeded, fmt.Sprintf("%d files, %d bytes, of which %d are new", check.Files, check.Bytes, made.AddedBytes))
	report("VerifyBackup", model.OperationSucceeded, fmt.Sprintf("%d entries, signed up to %s", check.Entries, check.Good))
	left, err := r.protect(ctx, n.ID, st, made)
	if err != nil {
		return nil, err
	}
	if in.Scheduled && n.Desired.Backup.Keep > 0 {
		if err := prune(ctx, st, n.ID.ResourceID(), n.CreatedAt, n.Desired.Backup.Keep); err != nil {
			r.o.Log.WarnContext(ctx, "failed to delete old backups", "network", n.ID.Name, "err", err.Error())
			left += ". Old backups stay: " + err.Error()
		}
	}
	if len(check.Services) == 1 && check.Services[0].Status == tables.ServiceOpening {
		left += ". The service is not open yet, and a restore needs recovery shares. " + whenOpen
	}
	record := recordOf(made.Manifest, address)
	record.View, record.VerifiedAt = uint64(check.Good.View), r.o.Now().UTC()
	r.recordBackup(n.ID, record)
	return json.Marshal(model.MessageResult{
		Message: fmt.Sprintf("backup %s: %d entries in %d bytes (%d new), verified up to %s", record.Share, check.Entries, check.Bytes, made.AddedBytes, check.Good) + left,
		Backup:  &record,
	})
}

// create makes a backup. After an error, it removes the copied files.
func (r *Runner) create(ctx context.Context, n model.Network, st backup.Store, name string, about backup.About, base *backup.Base) (*backup.Created, error) {
	src, err := r.Files(ctx, n)
	if err != nil {
		return nil, err
	}
	if err := backup.DropPartial(ctx, st, name); err != nil { // of a server that was stopped
		return nil, err
	}
	made, err := backup.Create(ctx, st, name, src, about, base, r.o.Scratch)
	if err == nil || ctx.Err() != nil { // see Undo
		return made, err
	}
	if errors.Is(err, backup.ErrDamaged) {
		r.dropBase(ctx, n.ID, st)
	}
	if err := backup.DropPartial(ctx, st, name); err != nil {
		r.o.Log.WarnContext(ctx, "failed to remove partial backup", "network", n.ID.Name, "backup", name, "err", err.Error())
	}
	return nil, err
}

// protect extends the retention of a new backup's files, and makes it the base of the next one. It returns
// sentences for the user.
func (r *Runner) protect(ctx context.Context, id model.NetworkID, st backup.Store, made *backup.Created) (note string, err error) {
	if made.Unshared != nil {
		r.o.Log.WarnContext(ctx, "cannot share the files of the previous backup", "network", id.Name, "err", made.Unshared.Error())
		note = ". All files were copied again: " + made.Unshared.Error()
	}
	if made.Locked, err = backup.Lock(ctx, st, made.Manifest, made.Locked); err != nil {
		r.dropBase(ctx, id, st)
		if made.AddedBytes < made.Check.Bytes {
			return "", err
		}
		// All its files are new, so the bucket's own retention covers them.
		return note + ". The next backup will copy all files again: " + err.Error(), nil
	}
	if until := made.Locked.Until; !until.IsZero() {
		note += ". Object Lock protects its files until " + until.UTC().Format(time.RFC3339)
	}
	return note, r.saveBase(ctx, id, st, made.Base)
}

// Name returns the name of the backup that an operation makes.
func Name(n model.Network, op model.Operation) string {
	return strings.ToLower(n.ID.Name) + "-" + op.StartedAt.UTC().Format("20060102-150405")
}

func (r *Runner) describeBackup(n model.Network) backup.About {
	return backup.About{Network: n.ID.ResourceID(), Service: n.Status.ServiceCertificate, Release: n.Status.Release, LedgerType: n.Desired.LedgerType(), Now: r.o.Now()}
}

// prune deletes the oldest scheduled backups of a network and keeps the newest ones; keep is their
// number. It never deletes backups that a user requested, or those from before created, which are of an
// earlier network with this name. If the store refuses to delete a backup, for example because of its
// retention period, prune continues with the others.
func prune(ctx context.Context, st backup.Store, network string, created time.Time, keep int) error {
	all, _, err := backup.List(ctx, st)
	if err != nil {
		return err
	}
	kept, refused := 0, 0
	var first error
	for _, m := range all {
		if !strings.EqualFold(m.Network, network) || !m.Scheduled || m.CreatedAt.Before(created) {
			continue
		}
		if kept++; kept <= keep {
			continue
		}
		if err := backup.Delete(ctx, st, m.Name); err != nil && !errors.Is(err, backup.ErrNotFound) {
			if refused++; first == nil {
				first = err
			}
		}
	}
	if refused > 0 {
		return fmt.Errorf("%d of %d could not be deleted: %w", refused, kept-keep, first)
	}
	return nil
}

// rotate makes a running network end its ledger file, and waits until it is committed. It may ask for a
// snapshot first. It does nothing for a network without a primary.
func (r *Runner) rotate(ctx context.Context, n model.Network, snapshot bool) error {
	c, err := r.dialPrimary(n)
	if c == nil {
		return err
	}
	defer c.Close()
	src, err := r.Files(ctx, n)
	if err != nil {
		return err
	}
	trigger := func(action string, reaches func(context.Context, backup.Source, synod.SeqNo) (bool, error)) error {
		acting, cancel := context.WithTimeout(ctx, rotateTimeout)
		defer cancel()
		tx, err := r.o.Operator.ActAndReport(acting, c, client.Action{Name: action})
		if err != nil {
			return err
		}
		// The list of a long ledger may take longer to arrive.
		return awaitFile(acting, func() (bool, error) { return reaches(ctx, src, tx.SeqNo) })
	}
	if snapshot {
		// A large state takes longer. The ledger has all data, so a snapshot only shortens a restore.
		if err := trigger("trigger_snapshot", backup.SnapshotReaches); errors.Is(err, errNoFile) && ctx.Err() == nil {
			r.o.Log.InfoContext(ctx, "the snapshot is not ready; the backup continues without it", "network", n.ID.Name, "err", err.Error())
		} else if err != nil {
			return err
		}
	}
	return trigger("trigger_ledger_chunk", backup.LedgerReaches)
}

var errNoFile = fmt.Errorf("the nodes have not committed the file within %v", rotateTimeout)

// dialPrimary connects to the network's primary. It returns nil if there is none.
func (r *Runner) dialPrimary(n model.Network) (*client.Client, error) {
	for _, node := range n.Status.Nodes {
		if node.Role == model.RolePrimary {
			return r.o.Operator.Dial(node.Address, n.Status.ServiceCertificate)
		}
	}
	return nil, nil
}

// awaitFile waits until there reports true. After an error it retries, because the network may be
// choosing another primary.
func awaitFile(ctx context.Context, there func() (bool, error)) error {
	for next := rotatePauseMin; ; next = min(2*next, rotatePauseMax) {
		found, err := there()
		if found && err == nil {
			return nil
		}
		if ctxtime.Sleep(ctx, next) != nil {
			return errors.Join(errNoFile, err)
		}
	}
}

// Undo removes the files that a canceled backup has copied. It returns what is left, for the user.
func (r *Runner) Undo(ctx context.Context, n model.Network, op model.Operation) (left string, err error) {
	var in model.BackupInput
	if len(op.Input) > 0 {
		if err := json.Unmarshal(op.Input, &in); err != nil {
			return "", err
		}
	}
	st, err := r.storeOf(n.ID, cmp.Or(in.URI, n.Desired.Backup.Target))
	if err != nil {
		return "", nil //nolint:nilerr // without a store, nothing was copied
	}
	ctx, cancel := context.WithTimeout(ctx, undoBackupMax)
	defer cancel()
	name := Name(n, op)
	if err := backup.Delete(ctx, st, name); err != nil && !errors.Is(err, backup.ErrNotFound) {
		return "The partial backup is still in the store: " + name + ".", nil
	}
	return "The copied files were removed.", nil
}

// undoBackupMax bounds the time for removing the files of a canceled backup, however many they are: a
// recovery may be waiting. backup.Delete removes the rest later.
const undoBackupMax = 10 * time.Second
