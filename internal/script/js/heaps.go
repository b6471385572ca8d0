package js

import (
	"container/list"
	"errors"
	"runtime"
	"sync"
	"weak"

	"synod"
	"synod/app"
)

// errNoRoom stops a call for which the node has no memory. The host chooses the node's memory, so
// this never becomes an exception: a script must not catch it, and an ordinary ballot must not fail by it.
var errNoRoom = errors.New("the node's memory for scripts is full")

// LacksRoom reports whether a call has stopped because the node's memory for scripts is full.
func LacksRoom(err error) bool { return errors.Is(err, errNoRoom) }

// Busy returns the error response for a call that has stopped because the node's memory for scripts
// is full. For other errors, it returns nil.
func Busy(c *app.Context, err error) error {
	if !LacksRoom(err) {
		return nil
	}
	c.SetApplyWrites(false)
	c.SetHeader("retry-after", "1")
	return synod.Errorf(503, synod.CodeNodeBusy,
		"The node's memory for scripts is full, and nothing was written. Retry later. If this request always fails, it needs nodes with more memory.")
}

// heaps bounds the memory of all instances together. Idle instances make room for running ones. A call
// that still lacks room stops: if it waited, calls could wait for each other's memory for ever.
type heaps struct {
	share int64        // see Config.MemoryBytes
	spare func() int64 // see Config.SpareBytes

	mu        sync.Mutex
	held      int64     // guarded by mu, like all below; bytes of all instances
	idle      list.List // of *vm, the one that was used last first
	idleBytes int64
}

// heap is one instance's part of heaps. Its fields change under heaps.mu.
type heap struct {
	bytes   *int64        // nil until the memory first grows
	idle    *list.Element // nil while a call has the instance
	evicted bool
	written int64 // see countWrites
}

// moduleBytes is what an instance needs besides its linear memory.
const moduleBytes = 128 << 10

// limit returns the bytes that the instances of applications may have now.
func (h *heaps) limit() int64 {
	if h.spare == nil {
		return h.share
	}
	return h.share + h.spare()
}

// programsLimit returns the bytes that the snapshots of an application's programs may have now.
func (h *heaps) programsLimit() int64 { return h.limit() / 3 }

// grow reports whether v may replace its memory with one of capacity bytes, and counts that.
func (h *heaps) grow(v *vm, capacity int) bool {
	// A realm is built once, and its failure would last.
	if h.share == 0 || v.baseline {
		return true
	}
	bytes := int64(capacity) + moduleBytes
	h.mu.Lock()
	defer h.mu.Unlock()
	// The old memory counts too, because it is copied.
	fits := h.makeRoom(v, bytes)
	if !fits {
		return false
	}
	if v.heap.bytes == nil {
		v.heap.bytes = new(int64)
		h.releaseWhenLost(v)
	}
	h.held += bytes - *v.heap.bytes
	*v.heap.bytes = bytes
	return true
}

// releaseWhenLost stops counting v when it is collected, because a panic can lose it without Close.
// h refers to its idle instances, so a cleanup that held h would keep them, and the engine, for ever.
func (h *heaps) releaseWhenLost(v *vm) {
	owner := weak.Make(h)
	runtime.AddCleanup(v, func(bytes *int64) {
		if alive := owner.Value(); alive != nil {
			alive.release(bytes)
		}
	}, v.heap.bytes)
}

// makeRoom evicts idle instances until v can have more bytes, if that helps. The caller holds mu.
func (h *heaps) makeRoom(v *vm, bytes int64) bool {
	limit := h.limit()
	if v.governs {
		limit += h.share / 2 // so that members can replace an application that takes all
	}
	if h.held-h.idleBytes+bytes > limit {
		return false
	}
	for h.held+bytes > limit {
		h.evict()
	}
	return true
}

// countWrites counts the bytes that v's call has set so far, until protect returns. They lie outside
// its heap. It stops the call if there is no room.
func (v *vm) countWrites(written int) {
	const step, copies = 256 << 10, 2 // in the transaction, and in its ledger entry
	h := &v.eng.heaps
	more := int64(written/step*step*copies) - v.heap.written
	if h.share == 0 || more <= 0 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	fits := h.makeRoom(v, more)
	if !fits {
		panic(errNoRoom)
	}
	h.held += more
	v.heap.written += more
}

// forgetWrites undoes countWrites.
func (v *vm) forgetWrites() {
	if v.heap.written > 0 {
		v.eng.heaps.release(&v.heap.written)
	}
}

// release stops counting bytes that are not idle.
func (h *heaps) release(bytes *int64) {
	if bytes == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.held -= *bytes
	*bytes = 0
}

// park makes v idle. Nobody may use it until wake returns true.
func (h *heaps) park(v *vm) {
	if v.heap.bytes == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	v.heap.idle = h.idle.PushFront(v)
	h.idleBytes += *v.heap.bytes
	// Idle instances keep nothing spare, because the state can need it before the next call comes.
	for h.idleBytes > h.share {
		h.evict()
	}
}

// wake ends the idle time of v. It returns false if v has lost its memory meanwhile.
func (h *heaps) wake(v *vm) bool {
	if v.heap.bytes == nil {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unlist(v)
	return !v.heap.evicted
}

// evict takes the memory of the instance that has been idle longest. The caller holds mu.
func (h *heaps) evict() {
	v := h.idle.Back().Value.(*vm)
	h.unlist(v)
	h.held -= *v.heap.bytes
	*v.heap.bytes = 0
	v.heap.evicted = true
	v.g, v.timer = nil, nil
}

// unlist removes v from the idle instances, if it is one. The caller holds mu.
func (h *heaps) unlist(v *vm) {
	if v.heap.idle == nil {
		return
	}
	h.idle.Remove(v.heap.idle)
	h.idleBytes -= *v.heap.bytes
	v.heap.idle = nil
}

// closeIdle closes an instance that was parked.
func (v *vm) closeIdle() {
	alive := v.eng.heaps.wake(v)
	if alive {
		v.g.Close()
	}
}

// hostBeforeGrow implements hostSide.
func (v *vm) hostBeforeGrow(capacity int) {
	granted := v.eng.heaps.grow(v, capacity)
	if !granted {
		panic(errNoRoom)
	}
}

// hostClosed implements hostSide.
func (v *vm) hostClosed() { v.eng.heaps.release(v.heap.bytes) }
