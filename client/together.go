package client

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"synod"
	"synod/receipt"
)

const (
	// alsoMax is the number of further sizes that nodes take in one request for proofs.
	alsoMax = 64
	// provenMax is the number of roots that a proofQueue remembers.
	provenMax = 256
)

// proofQueue lets concurrent calls share one request for their consistency proofs.
type proofQueue struct {
	turn chan struct{} // a lock that a context can end the wait for

	mu      sync.Mutex
	waiting []queuedRoot
	proven  []queuedRoot // the known root extends these, and so will each later one
}

// queuedRoot is a root whose signature is verified.
type queuedRoot struct {
	*receipt.SignedRoot
	signer string // fingerprint
}

func (r queuedRoot) is(other queuedRoot) bool {
	return r.TxID == other.TxID && r.Root == other.Root && r.signer == other.signer
}

// extendTogether is extend for the root of a receipt. The call whose turn it is proves the roots of all
// that wait. A root that this leaves unproven gets a proof of its own, so its call meets any fork itself.
func (s *Service) extendTogether(ctx context.Context, l link, seen offer) error {
	// Only the node's own proof for an old root shows that it still has the known one.
	if seen.root.TxID.SeqNo <= cmp.Or(seen.since, s.known.Load().size()) {
		return s.extend(ctx, l, seen)
	}
	// At a silent node, each call before this one would otherwise add the time of one attempt.
	ctx, cancel := context.WithTimeout(ctx, l.timeout)
	defer cancel()
	own := queuedRoot{seen.root, l.id.fingerprint}
	s.queue.add(own)
	if !s.queue.isProven(own) {
		err := s.takeTurn(ctx, l, seen, own)
		if err != nil {
			return err
		}
	}
	refused := s.refused.Load()
	switch {
	case refused != nil:
		return refused
	case s.queue.isProven(own) && s.known.Load().id.fingerprint == own.signer:
		return nil
	}
	return s.extend(ctx, l, seen)
}

// takeTurn waits for the calls before this one. Unless one of them has taken its root, it proves that and others.
func (s *Service) takeTurn(ctx context.Context, l link, seen offer, own queuedRoot) error {
	select {
	case s.queue.turn <- struct{}{}:
		defer func() { <-s.queue.turn }()
	case <-ctx.Done():
		return &ConnectionError{ctx.Err()}
	}
	known := s.known.Load().root
	count := alsoMax
	if len(seen.proof) > 0 && seen.since == known.TxID.SeqNo {
		count = 1 // it needs no request
	}
	roots := s.queue.take(own, count)
	if len(roots) == 0 || s.refused.Load() != nil {
		return nil
	}
	if len(roots) > 1 {
		return s.proveAll(ctx, l, known, roots)
	}
	err := s.extend(ctx, l, seen)
	if err == nil {
		s.queue.setProven(own)
	}
	return err
}

// proveAll asks for the proofs from the known root and from all others to the largest one.
func (s *Service) proveAll(ctx context.Context, l link, known *receipt.SignedRoot, roots []queuedRoot) error {
	largest := known
	sizes := []synod.SeqNo{known.TxID.SeqNo}
	for _, r := range roots {
		sizes = append(sizes, r.TxID.SeqNo)
		if r.TxID.SeqNo > largest.TxID.SeqNo {
			largest = r.SignedRoot
		}
	}
	sizes = slices.DeleteFunc(sizes, func(size synod.SeqNo) bool { return size == largest.TxID.SeqNo })
	proofs, err := l.consistencies(ctx, sizes, largest.TxID.SeqNo)
	if err == nil && largest != known {
		err = s.extend(ctx, l, offer{largest, known.TxID.SeqNo, proofs[known.TxID.SeqNo]})
	}
	if err != nil {
		return err
	}
	for _, r := range roots {
		if receipt.Consistent(r.SignedRoot, largest, proofs[r.TxID.SeqNo]) == nil {
			s.queue.setProven(r)
		}
	}
	return nil
}

// consistencies fetches the proofs from several sizes to a larger one. What cannot be read is left out.
func (l link) consistencies(ctx context.Context, from []synod.SeqNo, to synod.SeqNo) (map[synod.SeqNo]receipt.ConsistencyProof, error) {
	if len(from) == 0 {
		return nil, nil
	}
	var also []string
	for _, size := range from[1:] {
		also = append(also, formatSeqNo(size))
	}
	path := fmt.Sprintf("/node/consistency?from=%d&to=%d", from[0], to)
	if len(also) > 0 {
		path += "&also=" + strings.Join(also, ",")
	}
	body, err := l.fetchProof(ctx, path)
	if err != nil {
		return nil, err
	}
	var out struct {
		Proof receipt.ConsistencyProof   `json:"proof"`
		Also  []receipt.ConsistencyProof `json:"also"`
	}
	_ = json.Unmarshal(body, &out) // each proof is verified before it counts
	proofs := map[synod.SeqNo]receipt.ConsistencyProof{from[0]: out.Proof}
	for i := range min(len(also), len(out.Also)) {
		proofs[from[1+i]] = out.Also[i]
	}
	return proofs, nil
}

func (q *proofQueue) add(r queuedRoot) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !slices.ContainsFunc(q.waiting, r.is) && !slices.ContainsFunc(q.proven, r.is) {
		q.waiting = append(q.waiting, r)
	}
}

// take removes up to count roots of one signer, beginning with own. It returns none if own no longer waits.
func (q *proofQueue) take(own queuedRoot, count int) []queuedRoot {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !slices.ContainsFunc(q.waiting, own.is) {
		return nil
	}
	taken := []queuedRoot{own}
	var left []queuedRoot
	for _, r := range q.waiting {
		switch {
		case r.is(own), r.signer != own.signer: // a call from before a recovery checks its root alone
		case len(taken) < count:
			taken = append(taken, r)
		default:
			left = append(left, r)
		}
	}
	q.waiting = left
	return taken
}

func (q *proofQueue) setProven(r queuedRoot) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, r.is)
	q.proven = append(q.proven[max(0, len(q.proven)+1-provenMax):], r)
}

func (q *proofQueue) isProven(r queuedRoot) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.ContainsFunc(q.proven, r.is)
}
