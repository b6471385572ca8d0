package host

import (
	"context"
	"fmt"
	"sync/atomic"

	"synod"
	"synod/internal/node/historical"
	"synod/internal/store/keyindex"
	"synod/internal/store/kv"
)

// keyFeed passes the transactions of a map to a key index, each once and in order. An index that waits for
// a shortage to end takes only so many, and commits must not wait for it. The feed then leaves the others
// out, and reads them from the ledger after the pause.
type keyFeed struct {
	past    *historical.History
	mapName string
	keys    *keyindex.Index
	apply   func(synod.TxID, kv.MapWrites)

	pass   atomic.Pointer[pass]
	cancel context.CancelFunc
	done   chan struct{}
}

// pass is one attempt to follow the map.
type pass struct {
	follower *historical.Follower
	after    synod.SeqNo   // earlier passes have passed on all transactions up to here
	refused  chan struct{} // closed when the index has not taken a transaction
	first    synod.SeqNo   // that transaction; set before refused is closed
}

func startKeyFeed(past *historical.History, mapName string, keys *keyindex.Index, apply func(synod.TxID, kv.MapWrites)) *keyFeed {
	ctx, cancel := context.WithCancel(context.Background())
	f := &keyFeed{past: past, mapName: mapName, keys: keys, apply: apply, cancel: cancel, done: make(chan struct{})}
	f.follow(0)
	// Goroutine: begins a new pass after each pause. stop ends it, and waits.
	go f.run(ctx)
	return f
}

// follow begins a pass.
func (f *keyFeed) follow(after synod.SeqNo) {
	p := &pass{after: after, refused: make(chan struct{})}
	p.follower = f.past.FollowAboveHorizon(f.mapName, func(id synod.TxID, w kv.MapWrites) {
		switch {
		case id.SeqNo <= after || p.first != 0:
		case f.keys.Full():
			p.first = id.SeqNo
			close(p.refused)
		default:
			f.apply(id, w)
		}
	})
	f.pass.Store(p)
}

func (f *keyFeed) run(ctx context.Context) {
	defer close(f.done)
	for {
		p := f.pass.Load()
		select {
		case <-ctx.Done():
		case <-p.refused:
		}
		p.follower.Stop()
		if f.keys.AwaitRoom(ctx) != nil {
			return
		}
		f.follow(p.first - 1)
	}
}

// upTo returns the last transaction up to which the index has all, and the reason if it cannot continue.
func (f *keyFeed) upTo() (synod.SeqNo, error) {
	p := f.pass.Load()
	upTo, err := p.follower.UpTo() // read it first, because it also counts the transactions that were left out
	select {
	case <-p.refused:
		if cause := f.keys.Paused(); cause != nil {
			return p.first - 1, fmt.Errorf("it is paused while %w", cause)
		}
		return p.first - 1, nil
	default:
		return max(upTo, p.after), err
	}
}

// stop returns when the index gets no more transactions.
func (f *keyFeed) stop() {
	f.cancel()
	<-f.done
}
