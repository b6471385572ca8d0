package httpd

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
)

const (
	// sessionFree is the memory of a session that does not count in the budget, in bytes.
	// So small requests are always served.
	sessionFree = 64 << 10
	// workFree is the maximum size of a body whose copies do not count, in bytes.
	workFree = 16 << 10
	// workCopies is the number of copies of a body that exist while the request runs,
	// besides the body itself: as JSON, in a script, in the transaction, in the ledger
	// entry and in the messages that replicate it.
	workCopies = 7
	// turnMax is how long a request waits to run if the budget is full.
	turnMax = 3 * time.Second
	// roomInterval is the time between two checks for free memory.
	roomInterval = 20 * time.Millisecond
	// quickMax is how long a party may hold memory for a priority request before its
	// connection can be closed for others. pushMax is how long a request tries to get
	// memory in this way.
	quickMax = 5 * time.Second
	pushMax  = time.Second
	// priorityPart is the divisor for the part of the budget that is reserved for governance
	// and the node's own endpoints.
	priorityPart = 4
	// callerPart is the divisor for the part of the application's memory that one caller's large
	// bodies may have. Their copies may have as much again.
	callerPart = 3
)

// Budget limits the memory that a node uses for its clients, over all interfaces: arriving
// requests, requests in progress, and responses being sent. A nil Budget has no limit. It is
// safe for concurrent use.
type Budget struct {
	limit    int64
	held     atomic.Int64
	working  atomic.Int64 // the part of held that belongs to requests in progress
	refused  atomic.Int64
	sessions atomic.Int64 // the memory of sessions themselves, which lowers the limit
	// turns has two channels with a buffer of one, for ordinary and for priority requests. A
	// request with a turn may exceed the limit. So even the largest allowed request can
	// run.
	turns   [2]chan struct{}
	turnMax time.Duration
	quick   time.Duration // quickMax, except in tests

	// bodies and copies have the bytes of each caller's large requests. Those with priority do not
	// count: behind a proxy, anybody could use up the members' share. For them there is pushOut.
	bodies, copies Shares
	freed          chan struct{} // unbuffered: wakes a request that waits for its caller's share

	mu       sync.Mutex
	priority map[*Account]time.Time // guarded by mu: parties that hold memory for priority requests, and since when
}

// NewBudget returns a Budget of limit bytes.
func NewBudget(limit int64) *Budget {
	return &Budget{
		limit: limit, turns: [2]chan struct{}{make(chan struct{}, 1), make(chan struct{}, 1)}, turnMax: turnMax, quick: quickMax,
		freed: make(chan struct{}), priority: map[*Account]time.Time{},
	}
}

// Read returns the reserved bytes, the limit, and the number of requests that were refused
// because the budget was full.
func (b *Budget) Read() (held, limit, refused int64) {
	if b == nil {
		return 0, 0, 0
	}
	return b.held.Load(), b.limit, b.refused.Load()
}

// isShort reports whether memory is short, so that slow clients are disconnected.
func (b *Budget) isShort() bool { return b != nil && b.held.Load() > b.limitFor(true)/2 }

// reserve reserves n bytes if there is room. own is the size that the request already has.
// If no other party holds memory, the request may exceed the limit.
func (b *Budget) reserve(n, own int64, priority bool) bool {
	limit := b.limitFor(priority)
	for {
		held := b.held.Load()
		if held+n > limit && held > own {
			return false
		}
		if b.held.CompareAndSwap(held, held+n) {
			return true
		}
	}
}

// limitFor returns the limit for a request.
func (b *Budget) limitFor(priority bool) int64 {
	limit := max(b.limit-b.sessions.Load(), b.limit/4) // several interfaces can be full
	if priority {
		return limit
	}
	return limit - limit/priorityPart
}

// callerMax returns the limit of one caller in bodies, and in copies.
func (b *Budget) callerMax() int64 { return b.limitFor(false) / callerPart }

// reserveSome reserves as many of n bytes as possible, and returns their number. It does
// not use the part for priority requests.
func (b *Budget) reserveSome(n int64, priority bool) int64 {
	for {
		held := b.held.Load()
		room := min(n, max(b.limitFor(priority)-held, 0))
		if b.held.CompareAndSwap(held, held+room) {
			return room
		}
	}
}

// HasPriority reports whether a path belongs to governance or to the node itself. A part of the
// budget is kept for such requests: members must be able to replace an application that
// fills the budget, nodes must be able to join, and probes need responses.
func HasPriority(path string) bool {
	return strings.HasPrefix(path, "/gov/") || strings.HasPrefix(path, "/node/")
}

// retryAfter is the number of seconds after which a refused client should retry.
const retryAfter = "3"

// NoMemoryResponse returns the response to a request that did not run because the budget is full.
func NoMemoryResponse() *app.Response {
	resp := failure(synod.Errorf(503, synod.CodeNodeBusy,
		"The memory for clients is full (client_memory_limit). Retry later, or use another node."))
	resp.Close = false
	resp.Header.Set("retry-after", retryAfter)
	return resp
}

// DroppedResponse returns the replacement for a response that does not fit into the budget. It
// says that the request was executed, because the request may have changed something.
func DroppedResponse(method string, resp *app.Response) *app.Response {
	if method == "GET" || method == "HEAD" {
		return NoMemoryResponse()
	}
	instead := failure(synod.Errorf(500, synod.CodeInternalError,
		"The request was executed. Its response of %d bytes was dropped: the memory for clients is full (client_memory_limit).", len(resp.Body)))
	instead.Close = resp.Close
	for _, name := range []string{"x-ms-ccf-transaction-id", "x-synod-status", "x-synod-wrote", "x-synod-replayed"} {
		if value := resp.Header.Get(name); value != "" {
			instead.Header.Set(name, value)
		}
	}
	return instead
}
