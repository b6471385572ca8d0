package governance

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consortium/readers"
	"synod/internal/govwire"
	"synod/internal/node/gov"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// roots returns the Merkle root over the entries up to a recent one.
type roots func(synod.SeqNo) ([32]byte, bool)

// replay has the state of a service's governance at one position in its ledger.
type replay struct {
	ctx       context.Context
	store     *kv.Store // tables of governance and of the service itself
	engine    *js.Engine
	clock     atomic.Int64 // nanoseconds to add to the time, for scripts
	node      *node
	endpoints map[string]*app.Endpoint // by path
	report    *Report
	readers   readers.Record
	list      list
	ages      ages
	keptUpTo  keptCounter

	signed     map[string]bool // roots of signatures, in hex; see forgetRoots
	recent     []string        // the newest of them, oldest first
	lastRoot   string          // the newest of them
	secretFrom synod.SeqNo     // first entry of the current ledger secret
	resumes    bool            // the last created service resumes the previous one
	window     bool            // the service stores recent proposals, as since 4.0
	cose       bool            // members sign with COSE, as since 4.0
	counted    bool            // the service stores final votes; some before 6.0 do not
}

func newReplay(ctx context.Context) (*replay, error) {
	r := &replay{
		ctx: ctx, store: kv.New(), report: &Report{Events: []Event{}, Findings: []Finding{}},
		signed: map[string]bool{}, secretFrom: 1, list: newList(), endpoints: map[string]*app.Endpoint{},
		keptUpTo: func(synod.SeqNo) (uint64, bool) { return 0, false },
	}
	engine, err := js.NewEngine(js.Config{Ahead: func() time.Duration { return time.Duration(r.clock.Load()) }})
	if err != nil {
		return nil, err
	}
	r.engine, r.node = engine, &node{}
	a := gov.New(gov.Config{Engine: engine, Node: r.node, Log: slog.New(slog.DiscardHandler), Wrote: r.node.wrote})
	for _, e := range a.Endpoints() {
		if e.Method == "POST" {
			r.endpoints[e.Path] = e
		}
	}
	return r, nil
}

func (r *replay) close() { r.engine.Close() }

// setTime sets the time that scripts see.
func (r *replay) setTime(at time.Time) { r.clock.Store(int64(time.Until(at))) }

// add checks the next entry and installs it. roots has the roots of the entries before it.
// Invalid entries are ignored here, because the check of integrity reports them.
func (r *replay) add(e *ledger.Entry, roots roots) error {
	if e.TxID.SeqNo != r.store.Tip().SeqNo+1 {
		return nil
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil //nolint:nilerr // as above
	}
	ws := &kv.WriteSet{Maps: governed(maps)}
	if len(ws.Maps) > 0 && !e.IsSignature() {
		t := &transaction{replay: r, id: e.TxID, maps: maps, private: len(e.Cipher) > 0, roots: roots, before: r.store.Begin()}
		r.node.writes = maps
		t.judge()
		t.before.Release()
		if err := r.ctx.Err(); err != nil {
			return err
		}
	}
	if err := r.store.Commit(ws, e.TxID); err != nil {
		return err
	}
	if e.IsSignature() {
		r.signature(e.TxID, roots)
		r.noteTime(e)
	}
	r.newSecret(e.TxID, maps)
	r.list.note(e.TxID.SeqNo, maps)
	r.readers.Apply(e.TxID, flatten(ws.Maps))
	return nil
}

// newSecret records that a rekey has made a new ledger secret. Secrets that a recovery
// restores have versions, and do not count.
func (r *replay) newSecret(id synod.TxID, maps []kv.MapWrites) {
	value, ok := (&transaction{maps: maps}).unitValue(tables.EncryptedLedgerSecrets)
	var secrets tables.LedgerSecretsForNodes
	if !ok || json.Unmarshal(value, &secrets) != nil {
		return
	}
	for _, list := range secrets {
		for _, s := range list {
			if s.Version == nil {
				r.secretFrom = id.SeqNo + 1
			}
		}
	}
}

// governed returns the writes that the replay needs. It leaves out the serialised tree in
// signatures, because nothing reads it.
func governed(maps []kv.MapWrites) []kv.MapWrites {
	var keep []kv.MapWrites
	for _, m := range maps {
		switch {
		case m.Name == tables.Tree || m.Name == tables.COSESignatures:
		case tables.Access(m.Name).Category != tables.Application:
			keep = append(keep, m)
		}
	}
	return keep
}

// signature records the signed root, because members acknowledge such roots.
func (r *replay) signature(id synod.TxID, roots roots) {
	if root, ok := roots(id.SeqNo - 1); ok {
		r.lastRoot = hex.EncodeToString(root[:])
		r.signed[r.lastRoot] = true
		r.recent = append(r.recent, r.lastRoot)
	}
	if len(r.recent) >= 2*recentRoots {
		r.forgetRoots()
	}
	r.store.Compact(r.store.Tip().SeqNo)
}

// recentRoots is the least number of signed roots that a replay remembers.
const recentRoots = 10_000

// forgetRoots keeps the replay's memory and its checkpoint from growing with each signature. A member gets the newest root as
// its state digest, but may acknowledge it years later. So the roots that members have got stay too.
func (r *replay) forgetRoots() {
	r.recent = slices.Clone(r.recent[len(r.recent)-recentRoots:])
	kept := map[string]bool{}
	for _, root := range r.recent {
		kept[root] = true
	}
	tx := r.store.Begin()
	defer tx.Release()
	tx.ForEach(tables.MemberAcks, func(_, row []byte) bool {
		var ack tables.MemberAck
		err := json.Unmarshal(row, &ack)
		if err == nil && r.signed[ack.StateDigest] {
			kept[ack.StateDigest] = true
		}
		return true
	})
	r.signed = kept
}

// node implements the node for the governance handlers. Its responses come from the replayed
// transaction.
type node struct {
	root    [32]byte
	effects func(app.Tx) *js.Effects
	writes  []kv.MapWrites
}

func (n *node) wrote(table string) bool {
	return slices.ContainsFunc(n.writes, func(m kv.MapWrites) bool { return m.Name == table })
}

var errNotHere = errors.New("not part of a replay")

func (n *node) RootAt(synod.SeqNo) ([32]byte, error)             { return n.root, nil }
func (n *node) Committed() synod.TxID                            { return synod.TxID{} }
func (n *node) Status(synod.TxID) synod.TxStatus                 { return "" }
func (n *node) Effects(tx app.Tx) *js.Effects                    { return n.effects(tx) }
func (n *node) OnMemberActive(app.Tx, synod.MemberID) error      { return errNotHere }
func (n *node) OpenShare(synod.MemberID, []byte) ([]byte, error) { return nil, errNotHere }
func (n *node) SubmitShare(app.Tx, synod.MemberID, []byte) (int, bool, error) {
	return 0, false, errNotHere
}
func (n *node) Recover(app.Tx) ([]synod.MemberID, error) { return nil, errNotHere }
func (n *node) ReadsPrivate() bool                       { return false }

// run runs a governance handler for a signed request, on the state before the transaction.
// The returned transaction has the handler's writes. The caller must release it. If there
// is an error, the writes do not count.
func (r *replay) run(ctx context.Context, path string, params []app.Param, caller *app.Caller) (*kv.Tx, error) {
	tx := r.store.Begin()
	e := r.endpoints[path]
	request := &app.Request{Method: "POST", Path: "/gov" + path, Query: govwire.VersionQuery}
	c := app.NewContext(ctx, request, tx, e, params)
	c.Prefix, c.Caller = "/gov", caller
	return tx, e.Handler(c)
}

// firstLine returns the text of a handler's error without the stack trace.
func firstLine(err error) string {
	var shown *synod.Error
	text := err.Error()
	if errors.As(err, &shown) {
		text = shown.Message
	}
	text, _, _ = strings.Cut(text, "\n")
	return text
}
