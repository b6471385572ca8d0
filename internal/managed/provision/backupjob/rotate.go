package backupjob

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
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
	// electionWait is how long a backup waits for a primary, and pauseWait how long a pause waits for the backups.
	electionWait = 15 * time.Second
	pauseWait    = 10 * time.Second
)

// commitPoint says that a network had committed no entry after seqno at a time. It is zero if that is not known.
type commitPoint struct {
	seqno uint64
	at    time.Time
}

func primaryOf(n model.Network) (model.NodeStatus, bool) {
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool { return s.Role == model.RolePrimary })
	if i < 0 {
		return model.NodeStatus{}, false
	}
	return n.Status.Nodes[i], true
}

// isRecovering reports whether members still have to open a recovered service. Until then, it completes no file.
func isRecovering(n model.Network) bool {
	status := tables.ServiceStatus(n.Status.ServiceStatus)
	return status == tables.ServiceRecovering || status == tables.ServiceWaitingForRecoveryShares
}

// readCommit asks the primary for its last commit. The network's status has it too, but does not say how old it is.
func (r *Runner) readCommit(ctx context.Context, n model.Network) commitPoint {
	if n.IsAttached() {
		return r.readAttachedCommit(ctx, n)
	}
	primary, ok := primaryOf(n)
	if !ok {
		return commitPoint{}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	at := r.o.Now()
	c, err := r.o.Operator.Dial(primary.Address, n.Status.ServiceCertificate)
	if err != nil {
		return commitPoint{}
	}
	defer c.Close()
	commit, err := nodewire.ReadCommit(ctx, c.Get)
	if err != nil {
		return commitPoint{}
	}
	return commitPoint{uint64(commit.SeqNo), at}
}

// rotate makes a running network end its ledger file, waits until the file is committed, and returns the commit that it
// reaches. Unless snapshotWait is zero, it first asks for a snapshot, and waits that long for it. It does nothing for
// a network without a primary, or one that is recovering.
func (r *Runner) rotate(ctx context.Context, n model.Network, snapshotWait time.Duration) (commitPoint, error) {
	if n.IsAttached() {
		return r.awaitAttachedCommit(ctx, n)
	}
	primary, ok := primaryOf(n)
	if !ok || isRecovering(n) {
		return commitPoint{}, nil
	}
	c, err := r.o.Operator.Dial(primary.Address, n.Status.ServiceCertificate)
	if err != nil {
		return commitPoint{}, err
	}
	defer c.Close()
	src, err := r.Files(ctx, n)
	if err != nil {
		return commitPoint{}, err
	}
	trigger := func(action string, wait time.Duration, reaches func(context.Context, nodefiles.Source, synod.SeqNo) (bool, error)) (commitPoint, error) {
		acting, cancel := context.WithTimeout(ctx, rotateTimeout)
		defer cancel()
		at := r.o.Now()
		tx, err := r.o.Operator.ActAndReport(acting, c, client.Action{Name: action})
		if err != nil {
			return commitPoint{}, err
		}
		// The list of a long ledger may take longer to arrive, so it has ctx.
		return commitPoint{uint64(tx.SeqNo), at}, await(acting, wait, func() (bool, error) { return reaches(ctx, src, tx.SeqNo) })
	}
	if snapshotWait > 0 {
		// A large state takes longer. The ledger has all data, so a snapshot only shortens a restore.
		_, err := trigger("trigger_snapshot", snapshotWait, nodefiles.SnapshotReaches)
		if errors.Is(err, errNotReady) && ctx.Err() == nil {
			r.o.Log.InfoContext(ctx, "the snapshot is not ready; the backup continues without it", "network", n.ID.Name, "err", err.Error())
		} else if err != nil {
			return commitPoint{}, err
		}
	}
	return trigger("trigger_ledger_chunk", rotateTimeout, nodefiles.LedgerReaches)
}

var errNotReady = errors.New("the file is not ready")

// await waits until ready reports true, for at most limit. After an error it retries, because the network may be
// choosing another primary.
func await(ctx context.Context, limit time.Duration, ready func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for next := rotatePauseMin; ; next = backoff.Next(next, rotatePauseMin, rotatePauseMax) {
		found, err := ready()
		if found && err == nil {
			return nil
		}
		if ctxtime.Sleep(ctx, next) != nil {
			return errors.Join(fmt.Errorf("%w after %v", errNotReady, limit), err)
		}
	}
}

// awaitPrimary returns the network once it has a primary that responds, or as it is after electionWait.
func (r *Runner) awaitPrimary(ctx context.Context, n model.Network) model.Network {
	ctx, cancel := context.WithTimeout(ctx, electionWait)
	defer cancel()
	for n.Status.RunningState == model.RunningActive && r.readCommit(ctx, n).seqno == 0 {
		if ctxtime.Sleep(ctx, rotatePauseMax) != nil {
			break
		}
		if now, _, err := r.o.Store.NetworkAndOperation(ctx, n.ID); err == nil {
			n = now
		}
	}
	return n
}

// BeforePause makes a network end its ledger file, and waits for its continuous backup. Otherwise no backup could
// get the last writes until the network is resumed. A failure does not prevent the pause: the status of n gets the last
// commit, which shows what the backups lack.
func (r *Runner) BeforePause(ctx context.Context, n *model.Network) {
	if r.readCommit(ctx, *n).seqno == 0 {
		return
	}
	if isOpen(*n) && r.o.Operator.TLS() != nil { // a pause does not wait for a person's signature
		if err := r.flush(ctx, *n); err != nil {
			r.o.Log.WarnContext(ctx, "backups may lack the last writes before the pause", "network", n.ID.Name, "err", err.Error())
		}
	}
	n.Status.CommittedSeqno = max(n.Status.CommittedSeqno, r.readCommit(ctx, *n).seqno)
}

// flush ends the ledger file until the complete files have the last commit. The evidence of a snapshot, or a client's
// write, may follow the first end.
func (r *Runner) flush(ctx context.Context, n model.Network) error {
	const attempts = 3
	ctx, cancel := context.WithTimeout(ctx, pauseWait)
	defer cancel()
	src, err := r.Files(ctx, n)
	if err != nil {
		return err
	}
	for range attempts {
		reached, err := r.rotate(ctx, n, 0)
		if err == nil && n.Desired.Backup.Continuous {
			err = await(ctx, pauseWait, func() (bool, error) { return r.backupState(n.ID).continuous.record.Seqno >= reached.seqno, nil })
		}
		if err != nil {
			return err
		}
		last := max(reached.seqno, r.readCommit(ctx, n).seqno)
		if complete, err := nodefiles.LedgerReaches(ctx, src, synod.SeqNo(last)); complete || err != nil {
			return err
		}
	}
	return errors.New("clients are still writing")
}
