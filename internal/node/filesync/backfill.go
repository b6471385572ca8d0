package filesync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/join"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// Backfill fetches the ledger files from before the snapshot with which this node began, so that
// every node has the whole history, also after all first nodes were replaced. It begins when the
// node votes, and works in the background. Each file is verified before it gets its final name.
//
// The newest missing file comes first. The snapshot proves the Merkle root over all entries up to
// it, and each verified file proves the root before it. So each file is read once, without keys
// and signatures, and the ledger directory never has a gap.
//
// A pruned file must also agree with the horizon and the counts in this node's state. If its sender is ahead of this
// node, a later attempt succeeds.
type Backfill struct {
	BackfillDeps
	nodes func() []peerAddress // where to ask, in this order
	web   chunkClient
	Space func(dir string) (free, size int64, ok bool) // ledger.Space, unless a test replaces it
	begun chan provenRoot                              // buffer of one: where the missing entries end; replaced by newer ones
	pacer pacer                                        // belongs to run
	last  string                                       // address of the node that provided the last file; belongs to run
	said  map[string]string
	stuck atomic.Pointer[stuck] // nil while it makes progress
	// hasBegun is false unless this node has joined from a snapshot, or caught up from one.
	hasBegun atomic.Bool
	Fetched  struct{ Files, Bytes atomic.Int64 }
}

// BackfillDeps has what the Backfill uses of its node. All fields are required.
type BackfillDeps struct {
	Config  *config.Config
	Log     core.Logger
	Pauses  *shortage.Pauses
	Self    synod.NodeID
	State   *core.State
	Store   *kv.Store
	Ledger  *ledger.Log
	Roster  *core.Roster
	Locator *core.Locator
}

// NewBackfill returns the part that fetches old ledger files from other nodes.
func NewBackfill(client *join.Client, deps BackfillDeps) *Backfill {
	f := &Backfill{BackfillDeps: deps, begun: make(chan provenRoot, 1), Space: ledger.Space}
	f.nodes, f.web = f.otherNodes, f.open(client.TLSConfig())
	return f
}

// stuck has the results of Stuck.
type stuck struct {
	why  string
	lost bool
}

// Stuck returns why several attempts in a row have fetched nothing, or "". Clients may see the text. lost
// means that all other nodes have responded, and none has the file.
func (b *Backfill) Stuck() (why string, lost bool) {
	if !b.hasBegun.Load() {
		return "it has recovered the service without that file", true
	}
	if s := b.stuck.Load(); s != nil {
		return s.why, s.lost
	}
	return "", false
}

// backfillPart is the name of the Backfill in the list of paused parts.
const backfillPart = "fetching of ledger files"

// errNobodyHas means that each other node has said that it lacks a file.
var errNobodyHas = errors.New("no other node has it")

// stuckBy leaves out the paths and addresses in an error.
func stuckBy(err error) *stuck {
	switch {
	case errors.Is(err, errNobodyHas):
		return &stuck{errNobodyHas.Error(), true}
	case errors.Is(err, errDiskFull):
		return &stuck{"its disk is nearly full", false}
	}
	return &stuck{"its log has the reason", false}
}

// provenRoot is the root of the Merkle tree over all entries up to seqno.
type provenRoot struct {
	seqno synod.SeqNo
	root  [32]byte
}

// peerAddress is a client interface of another node.
type peerAddress struct {
	node    synod.NodeID
	address string
}

const (
	// backfillFileMin is the number of bytes that a file counts at least for backfillRateBusy,
	// because each file also needs syncs of the disk.
	backfillFileMin = 512 << 10
	// backfillPauseMin is the first pause after no node could provide a missing ledger file. The
	// pause doubles up to backfillPauseMax. It ends when there is another node to ask.
	backfillPauseMin = time.Second
	backfillPauseMax = time.Minute
	// backfillPauseStuck is the pause from which clients learn of the failure. Before, another node may be
	// about to complete the file.
	backfillPauseStuck = 16 * time.Second
	// backfillAskNext is how long an address may take to respond before the next one is asked too. A new node
	// often replaces a lost one that is still trusted, and each address of that node costs chunkDialTimeout.
	backfillAskNext = time.Second
	// backfillUnsyncedMax is the number of bytes after which a file is synced while it is being
	// received. A sync of more could delay the syncs of new entries.
	backfillUnsyncedMax = 8 << 20
)

// after records that this node's log begins after a verified state. It replaces an earlier
// record. Only one goroutine may call it at a time.
func (b *Backfill) after(seqno synod.SeqNo, root [32]byte) {
	b.hasBegun.Store(true)
	b.begin(provenRoot{seqno, root})
}

func (b *Backfill) begin(at provenRoot) {
	select {
	case <-b.begun:
	default:
	}
	b.begun <- at
}

// Run fetches what is missing, each time that this node has begun after a snapshot.
func (b *Backfill) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case at := <-b.begun:
			if b.Config.Ledger.FetchMissingFiles {
				b.complete(ctx, at)
			} else {
				b.Log.Info(ctx, "This node does not fetch the ledger files from before its snapshot: ledger.fetch_missing_files is false",
					slog.Uint64("snapshot", uint64(at.seqno)))
			}
		}
	}
}

// complete fetches files until none is missing before at, or until this node begins after a newer
// snapshot.
func (b *Backfill) complete(ctx context.Context, at provenRoot) {
	began, pause := time.Now(), backfillPauseMin
	b.said = map[string]string{}
	defer b.stuck.Store(nil)
	defer b.web.CloseIdleConnections()
	for len(b.begun) == 0 && ctx.Err() == nil {
		if !b.State.HasRole() {
			_ = ctxtime.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		from, to := b.Ledger.Missing()
		if to == 0 {
			b.finish(ctx, began)
			return
		}
		asked := b.nodes()
		before, err := b.step(ctx, at, from, to)
		b.Pauses.Record(ctx, backfillPart, err)
		if err == nil {
			at, pause = before, backfillPauseMin
			b.stuck.Store(nil)
			continue
		}
		if pause >= backfillPauseStuck {
			b.stuck.Store(stuckBy(err))
		}
		if ctx.Err() == nil && shortage.Cause(err) == nil {
			b.sayOnce(ctx, "", "earlier ledger files are missing; retrying", err, slog.Uint64("from", uint64(from)), slog.Uint64("to", uint64(to)))
		}
		if b.rest(ctx, pause, asked) {
			pause = backoff.Next(pause, backfillPauseMin, backfillPauseMax)
		} else {
			pause = backfillPauseMin
		}
	}
}

// rest sleeps for a pause. It returns false as soon as there are other nodes to ask than before.
func (b *Backfill) rest(ctx context.Context, pause time.Duration, asked []peerAddress) bool {
	for end := time.Now().Add(pause); ctx.Err() == nil && time.Now().Before(end); {
		_ = ctxtime.Sleep(ctx, min(time.Until(end), backfillPauseMin))
		if !slices.Equal(b.nodes(), asked) {
			return false
		}
	}
	return true
}

func (b *Backfill) finish(ctx context.Context, began time.Time) {
	tidy := func() error {
		err := errors.Join(b.Ledger.Reunite(), b.Ledger.EndReceiving())
		b.Pauses.Record(ctx, backfillPart, err)
		return err
	}
	err := tidy()
	for shortage.Cause(err) != nil && ctx.Err() == nil {
		_ = ctxtime.Sleep(ctx, backfillPauseMin)
		err = tidy()
	}
	if err != nil {
		b.Log.LogAttrs(ctx, slog.LevelWarn, "cannot tidy the ledger directory", slog.String("err", err.Error()))
	}
	if files := b.Fetched.Files.Load(); files > 0 {
		b.Log.Info(ctx, "The ledger is complete: fetched all earlier files from other nodes", slog.Int64("files", files),
			slog.Int64("bytes", b.Fetched.Bytes.Load()), slog.Duration("took", time.Since(began).Round(time.Millisecond)))
	}
}

// step verifies the newest file before at, and returns the root before this file. If the file is
// missing, step fetches it.
func (b *Backfill) step(ctx context.Context, at provenRoot, from, to synod.SeqNo) (provenRoot, error) {
	if at.seqno < to {
		return at, fmt.Errorf("no verified state covers entry %d", to)
	}
	if at.seqno == to {
		return b.fetch(ctx, at, from)
	}
	// There are older files of this node below a missing one. They have to prove its root.
	name, ok := b.Ledger.CommittedChunk(at.seqno)
	if !ok || name.End != at.seqno {
		return at, fmt.Errorf("no committed ledger file ends with entry %d", at.seqno)
	}
	before, err := b.verifyOwn(ctx, name, at)
	if err == nil || ctx.Err() != nil || shortage.Cause(err) != nil {
		return before, err
	}
	b.sayOnce(ctx, name.String(), "a ledger file of this node is damaged; replacing it by the copy of another node", err)
	return b.fetch(ctx, at, name.Start)
}

func (b *Backfill) verifyOwn(ctx context.Context, name ledger.Name, at provenRoot) (provenRoot, error) {
	kept, err := keptIn(b.Store, name)
	if err != nil {
		return at, err
	}
	f, size, err := b.Ledger.OpenCommitted(name)
	if err != nil {
		return at, err
	}
	defer f.Close()
	return proven(name, at)(check.Before(slowReader{f, func(n int) error { return b.pace(ctx, int64(n)) }}, size, name, at.root, kept))
}

// keptIn is check.KeptIn for the committed state.
func keptIn(store *kv.Store, name ledger.Name) (check.Kept, error) {
	tx := store.BeginCompacted()
	defer tx.Release()
	return check.KeptIn(tx, name)
}

// proven turns the result of check.Before into the root before a file.
func proven(name ledger.Name, at provenRoot) func([32]byte, error) (provenRoot, error) {
	return func(root [32]byte, err error) (provenRoot, error) {
		if err != nil {
			return at, err
		}
		return provenRoot{name.Start - 1, root}, nil
	}
}

// fetch asks the other nodes in turn for the file that ends with at. The file must not begin
// before from. The error is that of the last node, or one of this node's disk.
func (b *Backfill) fetch(ctx context.Context, at provenRoot, from synod.SeqNo) (provenRoot, error) {
	failed := errors.New("there is no other node to ask")
	nodes, lacks := b.nodes(), map[synod.NodeID]bool{}
	// Others may not respond at all, which takes long each time.
	if i := slices.IndexFunc(nodes, func(p peerAddress) bool { return p.address == b.last }); i > 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	for o := range b.offers(ctx, nodes, at.seqno) {
		p := o.peer
		before, err := b.fetchFrom(ctx, o, at, from)
		if err == nil {
			b.last = p.address
		}
		if err == nil || ctx.Err() != nil || localFault(err) {
			return before, err
		}
		lacks[p.node] = lacks[p.node] || errors.Is(err, errNoChunk) // one of its interfaces is enough
		failed = fmt.Errorf("%s: %w", p.address, err)
		if unreachable := errors.As(err, new(*url.Error)); !unreachable && !errors.Is(err, errNoChunk) {
			b.sayOnce(ctx, p.address, "a node did not provide an earlier ledger file; asking the next one", err,
				slog.String("node", string(p.node)), slog.String("address", p.address))
		}
	}
	if !slices.ContainsFunc(nodes, func(p peerAddress) bool { return !lacks[p.node] }) {
		failed = fmt.Errorf("%w (%w)", failed, errNobodyHas)
	}
	return at, failed
}

// chunkOffer is the response of a node to the question which of its files has an entry.
type chunkOffer struct {
	peer peerAddress
	name ledger.Name
	err  error
}

// offers asks the nodes in turn for the file with an entry, and yields one result for each as it arrives.
func (b *Backfill) offers(ctx context.Context, nodes []peerAddress, seqno synod.SeqNo) iter.Seq[chunkOffer] {
	return func(yield func(chunkOffer) bool) {
		var asking sync.WaitGroup
		defer asking.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		results := make(chan chunkOffer, len(nodes))
		for asked, yielded := 0, 0; yielded < len(nodes); {
			var late <-chan time.Time
			if asked < len(nodes) {
				p := nodes[asked]
				// Goroutine: asks one address. A response, its timeout or ctx ends it, and this function waits.
				asking.Go(func() {
					name, err := b.web.find(ctx, p.address, seqno)
					results <- chunkOffer{p, name, err}
				})
				asked++
				late = time.After(backfillAskNext)
			}
			select {
			case <-late:
			case o := <-results:
				yielded++
				if !yield(o) {
					return
				}
			}
		}
	}
}

// fetchFrom fetches, verifies and keeps the file that a node offers.
func (b *Backfill) fetchFrom(ctx context.Context, o chunkOffer, at provenRoot, from synod.SeqNo) (provenRoot, error) {
	p, name := o.peer, o.name
	switch {
	case o.err != nil:
		return at, o.err
	case name.End != at.seqno || name.Start < from:
		return at, fmt.Errorf("%w: %s, which does not fit between this node's files: want entries from %d to %d", errWrongChunk, name, from, at.seqno)
	}
	for {
		before, resumed, err := b.receive(ctx, p, name, at)
		if resumed && errors.Is(err, errWrongChunk) {
			continue // the earlier part can be another node's, or damaged by a crash
		}
		return before, err
	}
}

// receive fetches what this node does not have yet of a file. resumed reports that an earlier
// attempt had fetched a part of it.
func (b *Backfill) receive(ctx context.Context, p peerAddress, name ledger.Name, at provenRoot) (before provenRoot, resumed bool, err error) {
	kept, err := keptIn(b.Store, name)
	if err != nil {
		return at, false, err
	}
	in, err := b.Ledger.Receive(name)
	if err != nil {
		return at, false, err
	}
	have, err := in.Size()
	if err != nil {
		return at, false, errors.Join(err, in.Discard())
	}
	unsynced := int64(0)
	size, err := b.web.fill(ctx, p.address, name, in, have, func(got, left int64) error {
		if err := b.spare(left); err != nil {
			return err
		}
		unsynced += got
		if unsynced >= backfillUnsyncedMax {
			unsynced = 0
			if err := in.Sync(); err != nil {
				return err
			}
		}
		return b.pace(ctx, got)
	})
	if err == nil {
		before, err = proven(name, at)(check.Before(in, size, name, at.root, kept))
		if err != nil {
			err = fmt.Errorf("%w: %w", errWrongChunk, err)
		}
	}
	if errors.Is(err, errWrongChunk) || localFault(err) {
		return at, have > 0, errors.Join(err, in.Discard())
	}
	if err != nil { // the next attempt continues
		return at, have > 0, errors.Join(err, in.Close())
	}
	if err := in.Keep(); err != nil {
		return at, have > 0, errors.Join(err, in.Discard())
	}
	b.Fetched.Files.Add(1)
	b.Fetched.Bytes.Add(size)
	return before, have > 0, b.pace(ctx, max(backfillFileMin-(size-have), 0))
}

// errDiskFull means that the disk needs its free space for new entries.
var errDiskFull = fmt.Errorf("%w: make room, or set ledger.fetch_missing_files to false", shortage.ErrDisk)

// localFault reports whether an error has its cause on this node's machine.
func localFault(err error) bool {
	return errors.As(err, new(*ledger.IOError)) || shortage.Cause(err) != nil
}

// backfillReserve is what remains free on the disk for new entries.
var backfillReserve = ledger.Reserve{Divisor: 20, BytesMax: 10 << 30}

// spare returns errDiskFull if the disk would have too little free space after more bytes.
func (b *Backfill) spare(more int64) error {
	if !backfillReserve.Allows(b.Space, b.Config.Ledger.Directory, more) {
		return errDiskFull
	}
	return nil
}

// pace waits after some bytes were read, if the node is busy.
func (b *Backfill) pace(ctx context.Context, bytes int64) error {
	_ = ctxtime.Sleep(ctx, b.pacer.pause(time.Now(), b.Ledger.Last(), bytes))
	return ctx.Err()
}

// sayOnce logs a warning, unless the last one about the same subject had the same reason.
func (b *Backfill) sayOnce(ctx context.Context, subject, msg string, err error, attrs ...slog.Attr) {
	if b.said[subject] == err.Error() {
		return
	}
	b.said[subject] = err.Error()
	b.Log.LogAs(ctx, slog.LevelWarn, msg, append(attrs, slog.String("err", err.Error())))
}

// slowReader calls pace after each read.
type slowReader struct {
	io.ReaderAt
	pace func(bytes int) error
}

// ReadAt implements io.ReaderAt.
func (r slowReader) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(p, off)
	return n, errors.Join(err, r.pace(n))
}

// otherNodes returns the client interfaces of the other nodes. Followers come first, because the
// primary has the most to do. Nodes that are being retired come last: they can have files that no
// other node has.
func (b *Backfill) otherNodes() []peerAddress {
	primary, _ := b.Locator.Primary()
	trusted := slices.DeleteFunc(b.Roster.Trusted(), func(id synod.NodeID) bool { return id == primary })
	var list []peerAddress
	for _, id := range slices.Concat(trusted, []synod.NodeID{primary}, b.Roster.Retiring()) {
		if id == b.Self {
			continue
		}
		for _, address := range b.Roster.TLSAddresses(id) {
			list = append(list, peerAddress{id, address})
		}
	}
	return list
}
