package ledgerapp

import (
	"crypto/sha256"
	"sync"

	"synod/app"
)

// shippersMax bounds the memory for renewed tokens. Then the set begins again, and each shipper returns with its next batch.
const shippersMax = 1 << 14

// shippers has the digests of the credentials with which this node has accepted a batch. Only they tell
// a shipper whose token or role has ended from a stranger. The zero value is ready.
type shippers struct {
	mu       sync.Mutex
	accepted map[[sha256.Size]byte]bool // guarded by mu
}

func (s *shippers) add(req *app.Request) {
	digest := credentialDigest(req)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accepted == nil || len(s.accepted) == shippersMax {
		s.accepted = map[[sha256.Size]byte]bool{}
	}
	s.accepted[digest] = true
}

func (s *shippers) has(req *app.Request) bool {
	digest := credentialDigest(req)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accepted[digest]
}

// credentialDigest prefers the token, as callerOf does. The prefix keeps a header from passing for a certificate, which is public.
func credentialDigest(req *app.Request) [sha256.Size]byte {
	if req.Header.Has("authorization") {
		return sha256.Sum256([]byte("token " + req.Header.Get("authorization")))
	}
	return sha256.Sum256(req.ClientCert)
}
