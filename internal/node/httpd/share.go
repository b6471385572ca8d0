package httpd

import (
	"hash/maphash"
	"net/netip"
	"sync"

	"synod/app"
)

// Caller is who a client claims to be, before any authentication: a hash of its certificate, or else of
// its authorization header, or else of its address. A client that invents callers gains shares, but no rights.
type Caller uint64

// callerSeed keeps clients from choosing another caller's hash.
var callerSeed = maphash.MakeSeed()

// CallerOf returns the Caller of a request.
func CallerOf(r *app.Request) Caller {
	return callerOf(r.ClientCert, r.Header.Get("authorization"), r.Remote)
}

func callerOf(cert []byte, authorization string, remote netip.AddrPort) Caller {
	switch {
	case cert != nil:
		return Caller(maphash.Bytes(callerSeed, cert))
	case authorization != "":
		return Caller(maphash.String(callerSeed, authorization))
	}
	return Caller(maphash.Comparable(callerSeed, remote.Addr()))
}

// Shares counts how much of something each caller holds, so that none takes all of it. The zero value is
// ready to use. It is safe for concurrent use.
type Shares struct {
	mu   sync.Mutex
	held map[Caller]int64 // guarded by mu: only those who hold something
}

// Take counts n more for a request that already has own, unless its caller would then hold more than most.
// A caller's only request may have any size.
func (s *Shares) Take(caller Caller, n, own, most int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	held := s.held[caller]
	if held > own && held+n > most {
		return false
	}
	if s.held == nil {
		s.held = map[Caller]int64{}
	}
	s.held[caller] = held + n
	return true
}

// Release undoes Take.
func (s *Shares) Release(caller Caller, n int64) {
	if n == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[caller] -= n
	if s.held[caller] == 0 {
		delete(s.held, caller)
	}
}
