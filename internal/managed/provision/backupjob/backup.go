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
)

const (
	// rotateTimeout bounds the time in which a network must end its ledger file and write a
	// snapshot.
	rotateTimeout = 30 * time.Second
	// rotatePauseMin and rotatePauseMax bound the time between two checks of the nodes' files. It
	// doubles, because the list of a long ledger is large.
	rotatePauseMin = 20 * time.Millisecond
	rotatePauseMax = time.Second
)

// Backup copies the committed files of a network to a store, and verifies the copy. The backup's
// name depends only on the operation, so an interrupted backup is continued and not started again.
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
	name := Name(n, op)
	report("RotateLedger", model.OperationRunning, "the network ends its ledger file and takes a snapshot")
	if err := r.rotate(ctx, n); err != nil {
		return nil, fmt.Errorf("cannot end the ledger file: %w", err)
	}
	src, err := r.Files(ctx, n)
	if err != nil {
		return nil, err
	}
	report("CopyFiles", model.OperationRunning, "to "+st.String())
	about := r.describeBackup(n)
	about.Region, about.Scheduled = in.RestoreRegion, in.Scheduled
	manifest, err := backup.Append(ctx, st, name, src, about, func(done, total int64) {
		report("CopyFiles", model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
	})
	if err != nil {
		return nil, err
	}
	report("CopyFiles", model.OperationSucceeded, fmt.Sprintf("%d files, %d bytes", len(manifest.Files), manifest.SizeBytes()))
	report("VerifyBackup", model.OperationRunning, "")
	check, err := backup.Verify(ctx, st, name, r.o.Scratch, func(done, total int64) {
		report("VerifyBackup", model.OperationRunning, fmt.Sprintf("%d of %d bytes", done, total))
	})
	if err != nil {
		return nil, fmt.Errorf("cannot verify the new backup: %w", err)
	}
	report("VerifyBackup", model.OperationSucceeded, fmt.Sprintf("%d entries, signed up to %s", check.Entries, check.Good))
	left := ""
	if in.Scheduled && n.Desired.Backup.Keep > 0 {
		if err := prune(ctx, st, n.ID.ResourceID(), n.CreatedAt, n.Desired.Backup.Keep); err != nil {
			r.o.Log.WarnContext(ctx, "failed to delete old backups", "network", n.ID.Name, "err", err.Error())
			left = ". Old backups stay: " + err.Error()
		}
	}
	record := recordOf(manifest, address)
	record.View, record.VerifiedAt = uint64(check.Good.View), r.o.Now().UTC()
	r.recordBackup(n.ID, record)
	return json.Marshal(model.MessageResult{
		Message: fmt.Sprintf("backup %s: %d entries in %d bytes, verified up to %s", name, check.Entries, check.Bytes, check.Good) + left,
		Backup:  &record,
	})
}

// Name returns the name of the backup that an operation makes.
func Name(n model.Network, op model.Operation) string {
	return strings.ToLower(n.ID.Name) + "-" + op.StartedAt.UTC().Format("20060102-150405")
}

func (r *Runner) describeBackup(n model.Network) backup.About {
	return backup.About{Network: n.ID.ResourceID(), Service: n.Status.ServiceCertificate, Release: n.Status.Release, Now: r.o.Now()}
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

// rotate makes a running network write a snapshot and end its ledger file. It waits until both
// files are committed. It does nothing for a network without a primary.
func (r *Runner) rotate(ctx context.Context, n model.Network) error {
	c, err := r.dialPrimary(n)
	if c == nil {
		return err
	}
	defer c.Close()
	src, err := r.Files(ctx, n)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rotateTimeout)
	defer cancel()
	for _, part := range []struct {
		action, file string
		reaches      func(context.Context, backup.Source, synod.SeqNo) (bool, error)
	}{
		{"trigger_snapshot", "a snapshot", backup.SnapshotReaches},
		{"trigger_ledger_chunk", "the end of the ledger file", backup.LedgerReaches},
	} {
		tx, err := r.o.Operator.ActAndReport(ctx, c, client.Action{Name: part.action})
		if err != nil {
			return err
		}
		if err := awaitFile(ctx, func() (bool, error) { return part.reaches(ctx, src, tx.SeqNo) }); err != nil {
			return fmt.Errorf("wait for %s: %w", part.file, err)
		}
	}
	return nil
}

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
			return errors.Join(fmt.Errorf("timeout (%v)", rotateTimeout), err)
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

// undoBackupMax bounds the time for removing the files of a canceled backup.
const undoBackupMax = 10 * time.Second
