package httpd

import (
	"context"
	"hash/maphash"
	"net"
	"time"

	"synod"
	"synod/app"
	"synod/internal/net/socket"
)

// This file keeps an interface without configured caps open for everybody (Interface.Sessions). Idle
// sessions give way to new ones, and no caller's requests can occupy the last sessions.
//
// It tells callers apart by what they claim to be, before any authentication. That protects them from each
// other's mistakes. A client that invents callers gains sessions, but no rights.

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

// callerSeed keeps clients from choosing another caller's hash.
var callerSeed = maphash.MakeSeed()

// use is what a session is doing. The Listener's lock guards it.
type use struct {
	caller   uint64    // hash of the certificate, or else the last authorization header, or else the address
	requests int       // from the end of their head to the end of their response
	path     string    // of the request that made the session busy, if that has priority
	since    time.Time // the session has waited for a request since then
	closed   bool      // for another session: it must not begin a request
	refused  bool      // it no longer counts, so other streams of HTTP/2 must not run either
}

// callerOf returns use.caller for a request with an authorization header, which may be empty.
func (c *conn) callerOf(authorization string) uint64 {
	switch {
	case c.session.ClientCert != nil:
		return maphash.Bytes(callerSeed, c.session.ClientCert)
	case authorization != "":
		return maphash.String(callerSeed, authorization)
	}
	return maphash.Comparable(callerSeed, c.session.Remote.Addr())
}

// expectRequest records that a request is about to arrive: a handshake has ended, or a head has begun.
func (c *conn) expectRequest() {
	if c.l.cfg.Sessions == 0 {
		return
	}
	caller := c.callerOf("")
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.use.caller, c.use.since = caller, time.Now()
}

// beginRequest records that the head of a request has arrived. The request must not run if there is a refusal,
// or an error. Otherwise call endRequest after the response.
func (c *conn) beginRequest(path, authorization string) (refusal *app.Response, err error) {
	l := c.l
	if l.cfg.Sessions == 0 {
		return nil, nil
	}
	if !HasPriority(path) {
		path = ""
	}
	caller := c.callerOf(authorization)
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
	if c.leaving.Load() {
		l.uncount(c)
	}
}

// mayOccupy reports whether a request may make one more session busy. path is as in use. Up to the soft
// cap, each may. Half of the other sessions are only for requests with priority. These count by
// their path, because behind a proxy a probe has the address of all other clients. The caller holds mu.
func (l *Listener) mayOccupy(caller uint64, path string) bool {
	if l.busy < l.cfg.SoftCap {
		return true
	}
	spare := l.cfg.HardCap - l.cfg.SoftCap
	if path == "" && l.busy >= l.cfg.SoftCap+spare/2 {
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
	case c.h2 != nil:
		c.goAway() // a client knows from this whether a request that crosses it has run
		l.uncount(c)
	default:
		c.use.closed = true
		_ = c.raw.SetReadDeadline(past) // fails only if the connection is closed
		l.uncount(c)
	}
}

// leastNeeded returns the longest idle session of the caller that has the most sessions, among the callers
// with an idle one. It is nil if all sessions are busy. The caller holds mu.
func (l *Listener) leastNeeded() (least *conn) {
	held := map[uint64]int{}
	for c := range l.sessions {
		if c.counted {
			held[c.use.caller]++
		}
	}
	most := 0
	for c := range l.sessions {
		if !c.counted || c.use.requests > 0 {
			continue
		}
		n := held[c.use.caller]
		if n > most || n == most && c.use.since.Before(least.use.since) {
			least, most = c, n
		}
	}
	return least
}
