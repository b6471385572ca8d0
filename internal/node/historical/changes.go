package historical

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/ledger"
)

const (
	// behindBy is the number of missing transactions from which a feed counts as far
	// behind.
	behindBy = 1 << 12
	// aliveEvery is the time after which a feed reports its position again.
	aliveEvery = 10 * time.Second
)

func (h *History) farBehind(seqno synod.SeqNo) bool {
	return seqno+behindBy < h.cfg.Committed().SeqNo
}

// Admits returns an error if too many feeds are open, or if the feed begins too early. See app.History.
func (h *History) Admits(q app.FeedQuery) error {
	err := h.refuseFeed(q.Maps, q.After+1)
	if err != nil {
		return err
	}
	if !h.feeds.Admits(q.Caller, h.farBehind(q.After)) {
		return app.ErrTooManyFeeds
	}
	return nil
}

// Changes passes committed transactions to tell as they are committed. See app.History.
func (h *History) Changes(ctx context.Context, q app.FeedQuery, tell func(*app.State) error, alive func(upTo synod.TxID) error) error {
	behind := h.farBehind(q.After)
	if !h.feeds.Enter(q.Caller, behind) {
		return app.ErrTooManyFeeds
	}
	defer func() { h.feeds.Leave(q.Caller, behind) }()
	f := feed{h: h, caller: q.Caller, next: q.After + 1, maps: q.Maps}
	f.private = !q.MapsOnly || slices.ContainsFunc(q.Maps, func(m string) bool { return !isPublic(m) })
	due := time.NewTicker(aliveEvery)
	defer due.Stop()
	f.tell = func(s *app.State) error {
		if err := tell(s); err != nil {
			return err
		}
		select {
		case <-due.C: // a slow function may find no event in a whole read
			return alive(s.ID())
		default:
			return nil
		}
	}
	// A reader of the whole history of governance needs a position to know that it has all. It may also wait for a
	// transaction that was not committed when it began. So such a feed reports each commit until its first tick.
	eager := h.listFor(q.Maps) != nil && q.After < h.cfg.Committed().SeqNo
	for {
		moved := h.cfg.Moved() // read it first, so that no commit is missed
		if last := h.cfg.Committed().SeqNo; f.next <= last {
			var err error
			moved, err = f.read(ctx, last)
			if err != nil {
				return err
			}
			if behind && !h.farBehind(f.next) {
				behind = false
				h.feeds.CaughtUp(q.Caller)
			}
			if eager && f.next > last {
				err = alive(h.upTo(last))
			}
			if err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-moved:
		case <-due.C: // also between reads: a client gives up on a long stretch without events, and would never pass it
			eager = eager && behind
			if err := alive(h.upTo(f.next - 1)); err != nil {
				return err
			}
		}
	}
}

// atOnce is a closed channel.
var atOnce = func() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

func isPublic(mapName string) bool { return strings.HasPrefix(mapName, "public:") }

// upTo returns the ID of a committed transaction.
func (h *History) upTo(seqno synod.SeqNo) synod.TxID {
	view, _ := h.cfg.ViewOf(seqno)
	return synod.TxID{View: view, SeqNo: seqno}
}

// feed is one reader of committed transactions. It keeps only the data of one read in
// memory. A slow client gets its events later.
type feed struct {
	h      *History
	caller string
	next   synod.SeqNo // next transaction to read
	maps   []string
	tell   func(*app.State) error
	// private is false if the reader sees only public maps. Nothing is decrypted then.
	private bool
	// listed has the transactions that the list has named and the feed has not read. No other is missing up to listedTo.
	listed   []synod.SeqNo
	listedTo synod.SeqNo
}

// read reads some of the transactions up to last. It calls tell for those that wrote to the
// maps. The channel is closed when the feed may read again.
func (f *feed) read(ctx context.Context, last synod.SeqNo) (<-chan struct{}, error) {
	var read changes
	var wait <-chan struct{}
	var err error
	reads := true
	list := f.h.listFor(f.maps)
	if list != nil {
		last, reads, err = f.skip(ctx, list, last)
	}
	if reads {
		read, wait, err = f.fetch(ctx, last)
	}
	if err != nil {
		return nil, f.h.feedError(f.next, err)
	}
	if wait != nil {
		return wait, nil
	}
	defer f.h.feedMemory.Add(f.caller, -weightOf(read.states))
	err = f.tellAll(ctx, read.states)
	f.next = max(f.next, read.upTo+1)
	return atOnce, err
}

func (f *feed) tellAll(ctx context.Context, states []*state) error {
	for _, s := range states {
		if err := ctx.Err(); err != nil {
			return err
		}
		if slices.ContainsFunc(f.maps, func(name string) bool { m := s.find(name); return len(m.Writes)+len(m.Removes) > 0 }) {
			if err := f.tell(s.shown); err != nil {
				return err
			}
		}
	}
	return nil
}

// feedError returns the error with which a feed ends before a transaction. Clients see only the text of a *synod.Error.
func (h *History) feedError(next synod.SeqNo, err error) error {
	fault, isOfFile := errors.AsType[*FileError](h.explain(err))
	if isOfFile {
		next = max(next, fault.file.Start)
	}
	switch {
	case errors.Is(err, ledger.ErrNotFound) && !isPruned(err):
		return h.missing(next)
	case isOfFile:
		text := fmt.Sprintf("The feed cannot continue with transaction %d: %s.", next, fault)
		return &synod.Error{Status: 500, Code: synod.CodeInternalError, Message: text, Cause: err}
	}
	return err
}

// missing returns the error for a transaction that the node's ledger does not have.
func (h *History) missing(seqno synod.SeqNo) error {
	lost, why := h.stillFetching(seqno)
	if lost {
		return synod.Errorf(404, synod.CodeResourceNotFound, "The feed cannot continue with transaction %d: %s. Or begin the feed after that file.", seqno, why)
	}
	if why != nil {
		return synod.Errorf(503, synod.CodeHistoryNotReady,
			"The feed cannot continue with transaction %d yet: %s. Retry later, or use another node.", seqno, why)
	}
	chunk := "the chunk"
	if h.cfg.Files != nil {
		gap := h.cfg.Files.GapAround(seqno)
		chunk = fmt.Sprintf("the files with the transactions %d to %d", gap.First, gap.Last)
	}
	return synod.Errorf(404, synod.CodeResourceNotFound,
		"The feed cannot continue with transaction %s: this node's ledger does not have it. Use another node, or copy %s into one of the directories in ledger.read_only_directories.", h.upTo(seqno), chunk)
}

// stillFetching returns how far the node is, if it has yet to fetch the file of a transaction. Otherwise it returns nil.
// lost means that waiting does not help.
func (h *History) stillFetching(seqno synod.SeqNo) (lost bool, err error) {
	if h.cfg.Fetched == nil {
		return false, nil
	}
	oldest := h.cfg.Fetched()
	if seqno >= oldest {
		return false, nil
	}
	if h.cfg.Stuck != nil {
		if why, lost := h.cfg.Stuck(); why != "" {
			return lost, fmt.Errorf("this node cannot fetch the ledger file with transaction %d (%s). "+
				"An operator can copy it from a backup into one of ledger.read_only_directories", oldest-1, why)
		}
	}
	return false, fmt.Errorf("this node is fetching earlier ledger files, and has those from transaction %d on", oldest)
}

// Resumable returns an error if a feed cannot resume after a transaction, or begin with the
// first one if id is zero. The transaction must be committed, and the ledger must have the
// transactions after it. See app.History.
func (h *History) Resumable(id synod.TxID) error {
	if id.IsZero() {
		return h.checkHeld(1)
	}
	switch status := h.cfg.Status(id); status {
	case synod.TxCommitted:
		return h.checkHeld(id.SeqNo + 1)
	case synod.TxInvalid:
		return synod.Errorf(404, synod.CodeTransactionInvalid,
			"The feed cannot resume after transaction %s: it was never committed. Resume after a committed transaction.", id)
	default:
		return synod.Errorf(404, synod.CodeTransactionPendingOrUnknown,
			"The feed cannot resume after transaction %s: this node has committed up to %s. Retry later.", id, h.cfg.Committed())
	}
}

// checkHeld returns nil if the ledger has the file of an entry, or if the entry does not exist yet.
func (h *History) checkHeld(seqno synod.SeqNo) error {
	if seqno > h.cfg.Committed().SeqNo {
		return nil
	}
	_, err := h.cfg.Entries(seqno, seqno, 1)
	if errors.Is(err, ledger.ErrNotFound) && !isPruned(err) {
		return h.missing(seqno)
	}
	return nil
}
