package seat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/backoff"
	"synod/internal/base/oldest"
	"synod/internal/base/printable"
	"synod/internal/base/progress"
	"synod/internal/store/filelock"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
	"synod/internal/trust/evidence"
)

const (
	// busyPause is the pause between two rounds while the seat's node is being replaced, and calmPause while it votes.
	busyPause = 250 * time.Millisecond
	calmPause = 3 * time.Second
	// failurePauseMax bounds the pause after failures in a row. A node that cannot start must not fill the ledger.
	failurePauseMax = 30 * time.Second
	// stepTimeout is the time limit for a step that needs the service, such as a proposal and its commit.
	// The service goes on with a step that takes longer, and the next round finds the result.
	stepTimeout = 20 * time.Second
)

// host is the state of Run. It belongs to one goroutine.
type host struct {
	Config
	state state
	trust *evidence.Policy // nil until the service is open, or the trust file has come

	node      *node          // nil while none runs
	lostSince time.Time      // zero while the service has a quorum
	surveyed  time.Time      // from when fullSurveyEvery counts
	restart   time.Duration  // the pause after the last node that ended by itself; zero once a node has voted
	failures  map[string]int // by code: nodes that have failed before they voted
	said      string         // the last line of say

	refusedBackup *refusedBackup // nil if there is none
	unapproved    []string       // the keys that warnOfUnapproved has named
}

// outcome is the result of a round.
type outcome struct {
	status string // what the host does or waits for
	pause  time.Duration
}

func busy(format string, a ...any) outcome { return outcome{fmt.Sprintf(format, a...), busyPause} }
func calm(format string, a ...any) outcome { return outcome{fmt.Sprintf(format, a...), calmPause} }

// Run keeps the seat filled until ctx ends, and then stops its node. It returns an error only if it cannot begin:
// it logs all later failures, and tries again.
func Run(ctx context.Context, cfg Config) error {
	cfg.OfferAfter = cmp.Or(cfg.OfferAfter, DefaultOfferAfter)
	cfg.GiveUpAfter = cmp.Or(cfg.GiveUpAfter, DefaultGiveUpAfter)
	lock, err := lockDir(cfg.Dir)
	if err != nil {
		return err
	}
	defer lock.Close() //nolint:errcheck // it is empty
	h := &host{Config: cfg, failures: map[string]int{}}
	err = h.load()
	if err != nil {
		return err
	}
	h.recallAside(ctx)
	defer h.stopNode("the host is stopping")
	var failed time.Duration
	for ctx.Err() == nil {
		out, err := h.round(h.withProgress(ctx))
		switch {
		case ctx.Err() != nil:
		case err != nil:
			failed = backoff.Next(failed, busyPause, calmPause)
			out.pause = failed
			h.say(ctx, slog.LevelWarn, "trying again: "+err.Error())
		default:
			failed = 0
			h.say(ctx, slog.LevelInfo, out.status)
		}
		h.rest(ctx, out.pause)
	}
	return nil
}

// withProgress logs the progress of a round that takes long, as when it copies a ledger.
func (h *host) withProgress(ctx context.Context) context.Context {
	return progress.Log(progress.Unheard(ctx), func(line string) { h.Log.InfoContext(ctx, "seat: "+line) })
}

func lockDir(dir string) (*os.File, error) {
	err := wholefile.MkdirAll(dir, 0o700)
	if err != nil {
		return nil, fmt.Errorf("make the seat's directory: %w", err)
	}
	lock, err := filelock.TryLockUnlinked(filepath.Join(dir, lockFile))
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("another process keeps a seat in %s: stop it, or use another directory", dir)
	}
	return lock, err
}

// round takes the next step.
func (h *host) round(ctx context.Context) (outcome, error) {
	if h.trust == nil {
		return h.withoutTrust(ctx)
	}
	h.state.Commit.note(h.trust.Consortium.Floor.TxID)
	found := h.survey(ctx)
	defer found.close()
	h.warnOfUnapproved(ctx, found)
	out, isBusy, err := h.restore(ctx, found)
	if isBusy {
		return out, err
	}
	if found.serving == nil {
		return h.whileLost(ctx, found)
	}
	h.lostSince = time.Time{}
	if found.serving.tooOld != nil {
		h.stopIfOfAnother(found.serving)
		return outcome{}, fmt.Errorf("%w: %s", found.serving.tooOld, oldest.Advice)
	}
	return h.whileServing(ctx, found.serving)
}

// rest pauses between two rounds. If the node ends meanwhile, the pause grows with each such end.
func (h *host) rest(ctx context.Context, pause time.Duration) {
	var ended <-chan struct{}
	if h.node != nil {
		ended = h.node.Done()
	}
	select {
	case <-ctx.Done():
		return
	case <-time.After(pause):
		return
	case <-ended:
	}
	h.say(ctx, slog.LevelWarn, fmt.Sprintf("the node has ended, and its last lines say why: %v", h.node.Err()))
	if !h.node.voted {
		h.countFailure(ctx, h.node.code)
	}
	h.node.endJobs()
	h.node = nil
	h.restart = backoff.Next(h.restart, busyPause, failurePauseMax)
	h.rest(ctx, h.restart)
}

// say logs a line, unless it is the same as the last one. Other hosts choose parts of the text.
func (h *host) say(ctx context.Context, level slog.Level, text string) {
	if text != h.said {
		h.said = text
		h.Log.Log(ctx, level, "seat: "+printable.OneLine(fmt.Sprintf("%.1000s", text)))
	}
}

func (h *host) id() synod.MemberID { return h.Host.Signer.ID() }

// member binds each message to one service, because a host may have seats in several.
func (h *host) member(cl *client.Client) *client.Member {
	return client.NewBoundMember(cl, h.Host.Signer)
}

// act passes an action alone, and waits for its commit.
func (h *host) act(ctx context.Context, cl *client.Client, name string, args any) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	body, err := client.ProposalBody(client.Action{Name: name, Args: args})
	if err != nil {
		return err
	}
	p, err := h.member(cl).Propose(ctx, body)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if p.State == client.ProposalAccepted {
		return cl.WaitCommitted(ctx, p.TxID)
	}
	refused := fmt.Errorf("the constitution does not let this host pass %s alone: members must use the resolve.js of the constitution seats", name)
	if p.State != client.ProposalOpen {
		return refused
	}
	_, err = h.member(cl).Withdraw(ctx, p.ID)
	return errors.Join(refused, err)
}

// activate makes the host an active member, which it must be to propose. A host has no vote and no share,
// so it has nothing to compare first.
func (h *host) activate(ctx context.Context, cl *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	var own client.MemberInfo
	err := cl.Governance(ctx, "service/members/"+string(h.id()), &own)
	if err != nil {
		return fmt.Errorf("find this host among the members: %w", err)
	}
	if tables.MemberStatus(own.Status) == tables.MemberActive {
		return nil
	}
	tx, err := h.member(cl).ActivateUnchecked(ctx)
	if err != nil {
		return fmt.Errorf("activate the host: %w", err)
	}
	return cl.WaitCommitted(ctx, tx)
}

// publish signs a statement that the host has started a service, for keepers and members.
func (h *host) publish(ctx context.Context, cl *client.Client, statement []byte) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	tx, err := h.member(cl).SubmitSuccession(ctx, statement)
	if err != nil {
		return fmt.Errorf("vouch for the node: %w", err)
	}
	return cl.WaitCommitted(ctx, tx)
}
