package candidate

import (
	"encoding/json"
	"slices"
	"sync"

	"synod/internal/crypto/identity"
)

// deadOpenings has the proposals that do not open the recovery which has listed them, and so can open no later one.
// A node that lies about one only makes the member submit a proposal of its own.
var deadOpenings idSet

// idsMax bounds the memory that a node can take with invented proposals.
const idsMax = 10_000

type idSet struct {
	mu  sync.Mutex
	ids map[string]bool
}

// has takes nil as the empty set.
func (s *idSet) has(id string) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ids[id]
}

func (s *idSet) add(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ids == nil || len(s.ids) >= idsMax {
		s.ids = map[string]bool{}
	}
	s.ids[id] = true
}

// opens reports whether a proposal names a certificate's key as the next identity.
func opens(proposal, certificate []byte) bool {
	type action struct{ Args Opening }
	var body struct{ Actions []action }
	_ = json.Unmarshal(proposal, &body) // other actions have other arguments
	return slices.ContainsFunc(body.Actions, func(a action) bool { return identity.SameKey(a.Args.Next, string(certificate)) })
}
