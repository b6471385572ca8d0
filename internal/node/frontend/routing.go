package frontend

import (
	"sync/atomic"

	"synod/internal/node/httpd"
)

// forwardedInFlightMax is the maximum number of requests from other nodes that are served
// at the same time. Others are refused, and can be sent again.
const forwardedInFlightMax = 4096

const (
	// forwardingMax is the number of requests of applications on their way to the primary. For governance
	// it is twice as high. Config limits their bytes, but one request may have any size. Package peer has
	// the matching limits of the links.
	forwardingMax = 1024
	// othersPart is the divisor for the part of these limits that one caller must leave to others.
	othersPart = 8
)

// forwardedFree is the size of responses to other nodes, in bytes, that does not count in the
// node's budget. So small responses are always possible.
const forwardedFree = 16 << 20

// routing has the counters for requests that concern other nodes.
type routing struct {
	forwarded, unreachable, unanswered, noPrimary atomic.Int64
	redirected, received, serving, distrusted     atomic.Int64
	sessionsLost, linearizable, notConfirmed      atomic.Int64
	onTheWay, onTheWayBytes                       atomic.Int64 // forwarded, without a response yet

	callers httpd.Shares // of the requests on their way, except those of governance
}

// beginForward counts a request as on its way to the primary, until endForward. It returns
// false if the limit is reached.
func (r *routing) beginForward(size int, governs bool, cfg *Config) bool {
	times, most := int64(1), cfg.ForwardingBytes
	if governs {
		times, most = 2, cfg.CallBytes
	}
	n, bytes := r.onTheWay.Add(1), r.onTheWayBytes.Add(int64(size))
	if n <= times*forwardingMax && (bytes <= most || bytes == int64(size)) {
		return true
	}
	r.endForward(size)
	return false
}

func (r *routing) endForward(size int) {
	r.onTheWay.Add(-1)
	r.onTheWayBytes.Add(int64(-size))
}

// RoutingMetrics has the counts since the node started.
type RoutingMetrics struct {
	Forwarded    int64 `json:"forwarded"`     // attempts to send a request to the primary
	NoPrimary    int64 `json:"no_primary"`    // not forwarded: no known primary
	Redirected   int64 `json:"redirected"`    // redirects with status 307
	Unreachable  int64 `json:"unreachable"`   // part of Forwarded: nothing was sent
	Unanswered   int64 `json:"unanswered"`    // part of Forwarded: no response in time
	Received     int64 `json:"received"`      // forwarded by other nodes
	Serving      int64 `json:"serving"`       // part of Received: being served now
	Distrusted   int64 `json:"distrusted"`    // forwarded by nodes that are not trusted, and refused
	SessionsLost int64 `json:"sessions_lost"` // sessions ended by a new view
	Linearizable int64 `json:"linearizable"`  // requests for linearizable reads
	NotConfirmed int64 `json:"not_confirmed"` // part of Linearizable: no majority in time
}

// Routing returns the current counts.
func (s *Server) Routing() RoutingMetrics {
	r := &s.routing
	return RoutingMetrics{
		Forwarded: r.forwarded.Load(), NoPrimary: r.noPrimary.Load(), Redirected: r.redirected.Load(),
		Unreachable: r.unreachable.Load(), Unanswered: r.unanswered.Load(),
		Received: r.received.Load(), Serving: r.serving.Load(), Distrusted: r.distrusted.Load(), SessionsLost: r.sessionsLost.Load(),
		Linearizable: r.linearizable.Load(), NotConfirmed: r.notConfirmed.Load(),
	}
}
