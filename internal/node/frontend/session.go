package frontend

import (
	"hash/maphash"
	"strings"
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/node/auth"
)

// session is the front end's data for one connection. All responses of a session come from
// the view of its first request, because in another view, transactions that the session has
// seen may be missing (CCF: src/node/rpc/frontend.h, check_session_consistency).
type session struct {
	cache *auth.Cache
	view  synod.View // view of the first request; 0 before it
	// led reports that the session has seen transactions that this node ordered as primary
	// of view. When it stops being primary, it drops uncommitted transactions. The view can
	// stay the same.
	led bool
	// forwarding reports that a request was sent to the primary. After that, all requests
	// that may be forwarded go there, so that the session sees its own writes.
	forwarding bool
	seen       synod.TxID // newest transaction that the session has seen
	ran        synod.View // view of the last request that ran here; 0 if it ran elsewhere
}

// noteRole records the role in which a request is about to run.
func (s *session) noteRole(role consensus.Role) {
	if s.view == 0 {
		s.view = role.View
	}
	if role.Leading && role.View == s.view {
		s.led = true
	}
	s.ran = role.View
}

// isConsistent reports whether this node's state includes everything that the session has
// seen.
func (s *session) isConsistent(role consensus.Role) bool {
	return role.View == s.view && (role.Leading || !s.led)
}

// noteSeen records the transaction of a response.
func (s *session) noteSeen(id synod.TxID) {
	if id.SeqNo > s.seen.SeqNo {
		s.seen = id
	}
}

// endLostSession ends the session if this node's view or role no longer matches the
// session. Otherwise it returns nil.
func (x *execution) endLostSession() *app.Response {
	role := x.server.cfg.Replica.Role()
	if x.sess.view == 0 {
		x.sess.noteRole(role)
	}
	if x.sess.isConsistent(role) {
		return nil
	}
	return x.inconsistentResponse(role.View)
}

// inconsistentResponse returns the last response of a session whose next responses could lack
// earlier transactions.
func (x *execution) inconsistentResponse(now synod.View) *app.Response {
	x.server.routing.sessionsLost.Add(1)
	resp := failure(synod.Errorf(500, synod.CodeSessionConsistencyLost,
		"Potential loss of session consistency on session %d. Started in view %d, now in view %d. Closing session.",
		x.session.ID, x.sess.view, now))
	resp.Close = true
	return resp
}

// forwardedCaches has the results of checks for some sessions of other nodes, so that their
// certificates and tokens are not checked again. A session can replace another one in its
// slot. Results are used only for equal bytes, so a wrong slot does no harm.
type forwardedCaches struct {
	slots [forwardedCachesMax]atomic.Pointer[forwardedCache]
}

// forwardedCachesMax is the number of slots for sessions of other nodes.
const forwardedCachesMax = 1024

type forwardedCache struct {
	of   remoteSession
	auth auth.Cache
}

// remoteSession identifies a session of another node.
type remoteSession struct {
	from  synod.NodeID
	iface string
	id    uint64
}

var forwardedSeed = maphash.MakeSeed()

func (f *forwardedCaches) of(from synod.NodeID, r *forwardedRequest, unknownKey func(iss string)) *auth.Cache {
	id := remoteSession{from, r.iface, r.sessionID}
	slot := &f.slots[maphash.Comparable(forwardedSeed, id)%forwardedCachesMax]
	if c := slot.Load(); c != nil && c.of == id {
		return &c.auth
	}
	id.iface = strings.Clone(id.iface) // a copy, so that the text of the whole request is not kept in memory
	c := &forwardedCache{of: id, auth: auth.Cache{UnknownKey: unknownKey}}
	slot.Store(c)
	return &c.auth
}
