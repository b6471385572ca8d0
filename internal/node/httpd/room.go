package httpd

import (
	"context"
	"net"
	"time"

	"synod"
	"synod/app"
	"synod/internal/net/socket"
)

// This file keeps an interface without configured caps open for everybody (Interface.Sessions). Idle
// sessions give way to new ones, and no caller's requests can occupy the last sessions.
//
// A client can invent a Caller for each session. So a request is in progress only when all of it has
// arrived, and a session whose body stalls gives way like an idle one.

const (
	// SessionsMax is the number of sessions of an interface on a node with enough memory and descriptors.
	SessionsMax = 1125
	// sparePart is the divisor for the sessions that are kept for callers with few requests in progress.
	sparePart = 9
	// sessionCost is the approximate memory of a waiting session, in bytes: TLS, buffers and a goroutine.
	sessionCost = 32 << 10
	// idleMin is how long a session must have waited for a request before it can be closed for another.
	// Earlier, the next request is probably on its way.
	idleMin = time.Second
)

// SessionsFor returns Interface.Sessions for each of some interfaces. The sessions of one get half of the
// memory for clients. All together get half of the process's descriptors, because the ledger and peers need some.
func SessionsFor(clientMemory int64, files, interfaces int) int {
	return max(min(SessionsMax, int(clientMemory/2/sessionCost), files/2/interfaces), 2*sparePart)
}

// use is what a session is doing. The Listener's lock guards it.
type use struct {
	caller     Caller    // of the last request
	requests   int       // from the end of their body to the end of their response
	path       string    // of the request that made the session busy, if that has priority
	since      time.Time // the session has waited for a request since then
	expecting  bool      // a body has begun since the last response
	progressed time.Time // of the last call of noteProgress since the last response
	closed     bool      // for another session: it must not begin a request
	refused    bool      // it is about to end, so other streams of HTTP/2 must not run either
}

// caller returns the Caller of a session whose next head is not known yet.
func (c *conn) caller() Caller { return callerOf(c.session.ClientCert, "", c.session.Remote) }

// expectRequest records that a request is about to arrive: a handshake has ended, or a head has begun.
func (c *conn) expectRequest() {
	if c.l.cfg.Sessions == 0 {
		return
	}
	caller := c.caller()
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.use.caller, c.use.since = caller, time.Now()
}

// expectBody records that a head has arrived without its body. Only the first one counts, or a client of
// HTTP/2 could keep its session with ever new streams.
func (c *conn) expectBody(caller Caller) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	if c.use.requests == 0 && !c.use.expecting {
		c.use.caller, c.use.since, c.use.expecting = caller, time.Now(), true
	}
}

// noteProgress records that rateMin more bytes of a body have arrived. That keeps the session for idleMin.
func (c *conn) noteProgress() {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.use.progressed = time.Now()
}

// beginRequest records that a whole request has arrived. The request must not run if there is a refusal,
// or an error. Otherwise call endRequest after the response.
func (c *conn) beginRequest(path string, caller Caller) (refusal *app.Response, err error) {
	l := c.l
	if l.cfg.Sessions == 0 {
		return nil, nil
	}
	if !HasPriority(path) {
		path = ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.use.closed {
		return nil, net.ErrClosed
	}
	if c.use.refused {
		return noSessionResponse(), nil
	}
	if c.use.requests == 0 && c.counted {
		c.use.caller = caller
		if !l.mayOccupy(caller, path) {
			c.use.refused = true
			return noSessionResponse(), nil
		}
		c.use.path = path
		l.busy++
	}
	c.use.requests++
	if c.leaving.Load() {
		c.goAway()
	}
	return nil, nil
}

// endRequest records that a response is complete.
func (c *conn) endRequest() {
	l := c.l
	if l.cfg.Sessions == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	c.use.requests--
	if c.use.requests > 0 || !c.counted {
		return
	}
	l.busy--
	c.use.path, c.use.since = "", time.Now()
	c.use.expecting, c.use.progressed = false, time.Time{}
	if c.leaving.Load() && c.streams.Load() <= 1 { // another stream may stall
		l.uncount(c)
	}
}

// mayOccupy reports whether a request may make one more session busy. path is as in use. Up to the soft
// cap, each may. Half of the other sessions are only for requests with priority. These count by
// their path, because behind a proxy a probe has the address of all other clients. The caller holds mu.
func (l *Listener) mayOccupy(caller Caller, path string) bool {
	if l.busy < l.cfg.SoftCap {
		return true
	}
	spare := l.cfg.HardCap - l.cfg.SoftCap
	if path == "" && l.busy >= l.ordinaryMax() {
		return false
	}
	own := 0
	for c := range l.sessions {
		if c.counted && c.use.requests > 0 && c.use.caller == caller && c.use.path == path {
			own++
		}
	}
	return own <= spare/8
}

// ordinaryMax returns the number of sessions that requests without priority may make busy.
func (l *Listener) ordinaryMax() int { return (l.cfg.SoftCap + l.cfg.HardCap) / 2 }

// noSessionResponse refuses a request that would occupy one of the last sessions.
func noSessionResponse() *app.Response {
	resp := failure(synod.Errorf(503, synod.CodeSessionCapExhausted,
		"Nearly all connections of this node have a request in progress. End some feeds or waits, retry later, or use another node."))
	resp.Header.Set("retry-after", retryAfter)
	return resp
}

// awaitRoom returns when the interface can take another session, or false when it is closed. Later clients
// wait in the kernel's queue meanwhile.
func (l *Listener) awaitRoom(ctx context.Context) bool {
	for l.cfg.Sessions > 0 && l.Metrics().Active >= int64(l.cfg.Sessions) {
		l.makeRoom()
		select {
		case <-ctx.Done():
			return false
		case <-l.freed:
		case <-time.After(roomInterval):
		}
		if err := l.tcp.SetDeadline(time.Time{}); err != nil { // fails only after Close
			return false
		}
	}
	return true
}

// makeRoom ends a session without a request in progress. One that has not waited for idleMin ends with
// its next response, unless a later call finds it still idle.
func (l *Listener) makeRoom() {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.leastNeeded()
	switch {
	case c == nil:
	case time.Since(c.use.since) < l.idleMin:
		c.leaving.Store(true)
	case socket.Unread(c.raw):
		c.use.since = time.Now() // the node is late, not the client
	case c.h2 != nil && c.streams.Load() == 0:
		c.goAway() // a client knows from this whether a request that crosses it has run
		l.uncount(c)
	default:
		c.use.closed = true
		_ = c.raw.SetReadDeadline(past) // fails only if the connection is closed
		l.uncount(c)
	}
}

// leastNeeded returns the longest idle session of the caller that has the most sessions, among the callers
// with an idle one. It is nil if all sessions are busy. One whose body makes progress counts as busy,
// unless that would leave no session for members. The caller holds mu.
func (l *Listener) leastNeeded() (least *conn) {
	held := map[Caller]int{}
	busy, recent := 0, time.Now().Add(-l.idleMin)
	for c := range l.sessions {
		if !c.counted {
			continue
		}
		held[c.use.caller]++
		if c.use.requests > 0 || c.use.progressed.After(recent) {
			busy++
		}
	}
	keepsUploads := busy <= l.ordinaryMax()
	most := 0
	for c := range l.sessions {
		if !c.counted || c.use.requests > 0 || keepsUploads && c.use.progressed.After(recent) {
			continue
		}
		n := held[c.use.caller]
		if n > most || n == most && c.use.since.Before(least.use.since) {
			least, most = c, n
		}
	}
	return least
}
