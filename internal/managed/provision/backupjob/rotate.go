package backupjob

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/backup/nodefiles"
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
	for n.Status.RunningState == model.RunningActive && r.sourceOf(n).readCommit(ctx).seqno == 0 {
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
	if r.sourceOf(*n).readCommit(ctx).seqno == 0 {
		return
	}
	if isOpen(*n) && r.o.Operator.TLS() != nil { // a pause does not wait for a person's signature
		if err := r.flush(ctx, *n); err != nil {
			r.o.Log.WarnContext(ctx, "backups may lack the last writes before the pause", "network", n.ID.Name, "err", err.Error())
		}
	}
	n.Status.CommittedSeqno = max(n.Status.CommittedSeqno, r.sourceOf(*n).readCommit(ctx).seqno)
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
		reached, err := r.sourceOf(n).rotate(ctx, 0)
		if err == nil && n.Desired.Backup.Continuous {
			err = await(ctx, pauseWait, func() (bool, error) { return r.backupState(n.ID).continuous.record.Seqno >= reached.seqno, nil })
		}
		if err != nil {
			return err
		}
		last := max(reached.seqno, r.sourceOf(n).readCommit(ctx).seqno)
		if complete, err := nodefiles.LedgerReaches(ctx, src, synod.SeqNo(last)); complete || err != nil {
			return err
		}
	}
	return errors.New("clients are still writing")
}
