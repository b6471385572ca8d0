package backupjob

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

const (
	// scheduleEvery is the time between two checks for due backups.
	scheduleEvery = 2 * time.Second
	// For a continuous backup, the server makes the network end its ledger file at most once in
	// liveEvery, and only after more than liveEntries new entries. Ending the file itself adds a
	// few entries.
	liveEvery   = time.Minute
	liveEntries = 20
	// snapshotGrace is how long a replaced snapshot stays at least. A restore may begin with an earlier
	// manifest: that of a pod is renewed each hour.
	snapshotGrace = 2 * time.Hour
	// scheduler is the caller in the records of scheduled backups. retryAfter is the longest pause
	// after a failed one. operationsSeen is the number of operations that are searched for it.
	scheduler      = "schedule"
	retryAfter     = 15 * time.Minute
	operationsSeen = 50
)

// Run makes the backups of all networks' policies until the context ends. Each continuous
// backup has its own goroutine, so that a store that does not respond delays only one network.
func (r *Runner) Run(ctx context.Context) {
	var copying sync.WaitGroup
	defer copying.Wait()
	for ctxtime.Sleep(ctx, scheduleEvery) == nil {
		networks, err := r.o.Store.Networks(ctx, model.Filter{})
		if err != nil {
			r.o.Log.ErrorContext(ctx, "failed to read networks", "err", err.Error())
			continue
		}
		for _, n := range networks {
			if n.Desired.Deleted || n.Status.MadeAt.IsZero() {
				continue
			}
			if n.Desired.Backup.Continuous && r.setCopying(n.ID, true) {
				// Goroutine: copies this network's new ledger files once. It ends early with the context, or if the
				// copy stalls. The caller waits.
				copying.Go(func() {
					defer r.setCopying(n.ID, false)
					r.copyLive(ctx, n)
				})
			}
			if r.due(ctx, n) {
				r.startScheduled(ctx, n)
			}
		}
	}
}

// due reports whether the next scheduled backup is due.
func (r *Runner) due(ctx context.Context, n model.Network) bool {
	every := n.Desired.Backup.Every
	if every == 0 || n.Status.RunningState != model.RunningActive {
		return false
	}
	last := n.Status.MadeAt
	if whole := n.Status.LastWholeBackup; whole.After(last) {
		last = whole
	}
	if r.o.Now().Sub(last) < every {
		return false
	}
	// Wait before a retry, too.
	operations, err := r.o.Store.Operations(ctx, n.ID, operationsSeen)
	if err != nil {
		r.o.Log.ErrorContext(ctx, "failed to read operations", "network", n.ID.Name, "err", err.Error())
		return false
	}
	return !slices.ContainsFunc(operations, func(op model.Operation) bool {
		return op.Kind == model.KindBackup && op.RequestedBy == scheduler && r.o.Now().Sub(op.StartedAt) < min(every, retryAfter)
	})
}

func (r *Runner) startScheduled(ctx context.Context, n model.Network) {
	input, err := json.Marshal(model.BackupInput{Scheduled: true})
	if err != nil {
		return
	}
	op := model.Operation{Network: n.ID, Kind: model.KindBackup, Input: input, RequestedBy: scheduler}
	err = r.o.Store.StartOperation(ctx, &op)
	if err != nil && !errors.As(err, new(*model.Error)) { // while another operation runs, the backup stays due
		r.o.Log.ErrorContext(ctx, "failed to start scheduled backup", "network", n.ID.Name, "err", err.Error())
	}
}

// setCopying records whether a continuous backup of a network is running. It reports whether this
// is a change.
func (r *Runner) setCopying(id model.NetworkID, now bool) (news bool) {
	r.changeState(id, func(s *backupState) { news, s.copying = s.copying != now, now })
	return news
}

// copyLive adds the new committed files to the continuous backup of a network.
func (r *Runner) copyLive(ctx context.Context, n model.Network) {
	guarded, cancel := progress.Watch(ctx, StalledAfter)
	defer cancel()
	err := r.appendLive(guarded, n)
	if ctx.Err() != nil || errors.Is(err, backup.ErrNothing) {
		return
	}
	if refused := (*model.Error)(nil); n.Desired.RunningState == model.RunningPaused && errors.As(err, &refused) && refused.Code == model.CodeNoNodeRuns {
		return // the backup continues when the network is resumed
	}
	if err != nil {
		if cause := context.Cause(guarded); cause != nil {
			err = cause
		}
		r.o.Log.WarnContext(ctx, "continuous backup failed; retrying", "network", n.ID.Name, "err", err.Error())
		r.changeState(n.ID, func(s *backupState) { s.why, s.chain = err.Error(), chain{} })
	}
}

func (r *Runner) appendLive(ctx context.Context, n model.Network) error {
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err != nil {
		return err
	}
	name, err := r.liveChain(ctx, n, st)
	if err != nil {
		return err
	}
	state, last := r.backupState(n.ID), lastSeqno(n)
	switch due := time.Since(state.rotated) >= liveEvery && last > state.last.Seqno+liveEntries; {
	case !due && last != 0 && last == state.idleAt && time.Since(state.idleSince) < liveEvery:
		return backup.ErrNothing
	case due:
		m, err := backup.Read(ctx, st, name)
		if err != nil && !errors.Is(err, backup.ErrNotFound) {
			return err
		}
		if err := r.rotate(ctx, n, m == nil || m.SnapshotDue()); err != nil {
			return err
		}
		r.changeState(n.ID, func(s *backupState) { s.rotated = time.Now() })
	}
	src, err := r.Files(ctx, n)
	if err != nil {
		return err
	}
	about := r.describeBackup(n)
	about.Continual = true
	manifest, err := backup.Append(ctx, st, name, src, about)
	if err != nil {
		return err
	}
	record := recordOf(manifest, n.Desired.Backup.Target)
	if record.Seqno == state.last.Seqno {
		// The backup has all committed files. Until last changes, the nodes are asked less often.
		r.changeState(n.ID, func(s *backupState) { s.idleAt, s.idleSince = last, time.Now() })
	}
	err = r.tendLive(ctx, n.ID, st, manifest)
	r.changeState(n.ID, func(s *backupState) {
		if s.last = record; err == nil {
			s.why = ""
		}
	})
	return err
}

// tended is the version of a continuous backup that tendLive has last seen.
type tended struct {
	store, name      string
	created, updated time.Time
	locked           backup.Locked
	aging            *backup.Manifest // the snapshots that it has replaced go after snapshotGrace
}

// tendLive removes the old snapshots of a continuous backup that has changed, and extends the retention of its files.
func (r *Runner) tendLive(ctx context.Context, id model.NetworkID, st backup.Store, m *backup.Manifest) (err error) {
	was := r.backupState(id).tended
	if was.store != st.String() || was.name != m.Name || !was.created.Equal(m.CreatedAt) {
		was = tended{store: st.String(), name: m.Name, created: m.CreatedAt, aging: m}
	}
	if was.updated.Equal(m.UpdatedAt) {
		return nil
	}
	if m.UpdatedAt.Sub(was.aging.UpdatedAt) >= snapshotGrace {
		if err := backup.DropSnapshots(ctx, st, was.aging); err != nil {
			r.o.Log.WarnContext(ctx, "failed to delete old snapshots", "network", id.Name, "err", err.Error())
		}
		was.aging = m
	}
	r.changeState(id, func(s *backupState) { s.tended = was }) // also if Lock fails
	if was.locked, err = backup.Lock(ctx, st, m, was.locked); err != nil {
		return err
	}
	was.updated = m.UpdatedAt
	r.changeState(id, func(s *backupState) { s.tended = was })
	return nil
}

// lastSeqno returns the last known sequence number of a network's primary.
func lastSeqno(n model.Network) uint64 {
	for _, node := range n.Status.Nodes {
		if node.Role == model.RolePrimary {
			return node.Seqno
		}
	}
	return 0
}

// liveName returns the name of a network's continuous backup. A recovered service gets a new
// backup, because the old one may have entries that the recovery dropped.
func liveName(n model.Network) (string, error) {
	block, _ := pem.Decode([]byte(n.Status.ServiceCertificate))
	if block == nil {
		return "", errors.New("the service has no certificate yet")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", fmt.Errorf("service certificate: %w", err)
	}
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return strings.ToLower(n.ID.Name) + "-live-" + hex.EncodeToString(sum[:4]), nil
}

// recordBackup stores a successful backup for the worker, which adds it to the network's status.
func (r *Runner) recordBackup(id model.NetworkID, record model.BackupRecord) {
	r.changeState(id, func(s *backupState) {
		s.last, s.why = record, ""
		if !record.Continual {
			s.whole = record.At
		}
	})
}

func (r *Runner) changeState(id model.NetworkID, change func(*backupState)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	state := r.backups[id.Key()]
	change(&state)
	r.backups[id.Key()] = state
}

// Forget removes the records of a deleted network. Another network may get its name.
func (r *Runner) Forget(ctx context.Context, id model.NetworkID) {
	r.removeBases(ctx, id, r.baseDir(id))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.backups[id.Key()] = backupState{copying: r.backups[id.Key()].copying}
	if known := r.files[id.Key()]; known.nodes != nil {
		known.nodes.Close()
		delete(r.files, id.Key())
	}
}

func (r *Runner) backupState(id model.NetworkID) backupState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.backups[id.Key()]
}

// backupState is the state of a network's backups in this process.
type backupState struct {
	last  model.BackupRecord
	whole time.Time // time of the last backup that is not continuous
	why   string    // why the last backup failed; "" if it succeeded

	rotated time.Time // when the network last ended its ledger file for the continuous backup
	copying bool      // a continuous backup is running
	tended  tended
	chain   chain

	idleAt    uint64    // the network's last sequence number when there was nothing new to copy
	idleSince time.Time // when this was
}

// Report adds new backups to the status of n, and sets the condition BackupRecent according to
// the policy.
func (r *Runner) Report(n *model.Network) {
	state := r.backupState(n.ID)
	s, policy := &n.Status, n.Desired.Backup
	if state.last.Share != "" && (s.LastBackup == nil || state.last.At.After(s.LastBackup.At)) {
		s.LastBackup = new(state.last)
	}
	if state.whole.After(s.LastWholeBackup) {
		s.LastWholeBackup = state.whole
	}
	if s.MadeAt.IsZero() || policy.Every == 0 && !policy.Continuous {
		return
	}
	cond := model.Condition{Type: model.ConditionBackupRecent, Status: "True", Reason: "Recent"}
	since := s.MadeAt
	if s.LastBackup != nil {
		since = s.LastBackup.At
		cond.Message = "last backup: " + s.LastBackup.Share
	}
	switch limit := 2 * policy.Every; {
	case state.why != "":
		cond.Status, cond.Reason, cond.Message = "False", "BackupFailed", state.why
	case limit > 0 && r.o.Now().Sub(since) > limit+time.Minute:
		cond.Status, cond.Reason, cond.Message = "False", "BackupOverdue", "no backup since "+since.UTC().Format(time.RFC3339)
	}
	s.Conditions = replaceCondition(s.Conditions, cond, r.o.Now())
}

// replaceCondition sets a condition. It keeps Since if status and reason have not changed.
func replaceCondition(all []model.Condition, c model.Condition, now time.Time) []model.Condition {
	c.Since = now.UTC()
	for i, old := range all {
		if old.Type != c.Type {
			continue
		}
		if old.Status == c.Status && old.Reason == c.Reason {
			c.Since = old.Since
		}
		all[i] = c
		return all
	}
	return append(all, c)
}
