package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"synod"
	"synod/receipt"
)

// offer is a root whose signature is verified, and the proof that came with it.
type offer struct {
	root  *receipt.SignedRoot
	since synod.SeqNo              // the size that proof connects root to
	proof receipt.ConsistencyProof // empty if there was none
}

// Sync fetches the service's newest signed root, checks that it extends the known one, and returns
// the newer of both. It usually takes one request, and verifies a signature only if it is new.
func (s *Service) Sync(ctx context.Context) (*receipt.SignedRoot, error) {
	s.doubts.Add(1)
	if err := s.persist(ctx, 0, nil); err != nil {
		return nil, err
	}
	return cloneRoot(s.known.Load().root), nil
}

// size returns the number of leaves below the known root.
func (k *knowledge) size() synod.SeqNo { return sizeOf(k.root) }

func sizeOf(root *receipt.SignedRoot) synod.SeqNo {
	if root == nil {
		return 0
	}
	return root.TxID.SeqNo
}

func (s *Service) sync(ctx context.Context, l link) error {
	// Only a root that was known before the request says what the node must have.
	least := s.known.Load().root
	if sizeOf(l.floor) > sizeOf(least) {
		least = l.floor
	}
	size := sizeOf(least)
	seen, err := l.newestRoot(ctx, size, nil)
	if err == nil && seen.root.TxID.SeqNo < size {
		// A follower may be behind. A linearizable read is not.
		seen, err = l.newestRoot(ctx, size, http.Header{"X-Synod-Consistency": {"linearizable"}})
		if err == nil && seen.root.TxID.SeqNo < size {
			return s.refuse(l, Rollback, least, seen.root, nil)
		}
	}
	if err == nil && l.floor != nil {
		err = s.compare(ctx, l, l.floor, seen, false)
	}
	if err != nil {
		return err
	}
	if err := s.extend(ctx, l, seen); err != nil {
		return err
	}
	return s.save()
}

func (l link) newestRoot(ctx context.Context, since synod.SeqNo, header http.Header) (offer, error) {
	path := "/node/root"
	if since != 0 {
		path += fmt.Sprintf("?since=%d", since)
	}
	body, err := l.fetch(ctx, Request{Path: path, Header: header})
	if wire, ok := errors.AsType[*synod.Error](err); ok && !is[*ConnectionError](err) {
		if wire.Status == http.StatusNotFound && wire.Code != synod.CodeFrontendNotOpen {
			return offer{}, fmt.Errorf("%w (%w)", ErrNoRoots, &ConnectionError{err})
		}
		err = &ConnectionError{err}
	}
	if err != nil {
		return offer{}, err
	}
	var out struct {
		Root  *receipt.SignedRoot      `json:"root"`
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	if err = json.Unmarshal(body, &out); err == nil && out.Root == nil {
		err = fmt.Errorf("%w: the response has no root", receipt.ErrMalformed)
	}
	if err == nil {
		err = l.id.verify(out.Root)
	}
	if errors.Is(err, errEarlierKey) {
		return offer{}, &ConnectionError{&ReceiptError{Err: err}} // a recovered service may have signed nothing yet
	}
	if err != nil {
		return offer{}, &ReceiptError{Err: err}
	}
	return offer{out.Root, since, out.Proof}, nil
}

// extend checks that a root and the known one are of one history, and keeps the newer. If another
// call changes the known root meanwhile, it checks against that one too. This ends, because the
// known root only grows, and once it has passed the offered one, nothing is to be kept.
func (s *Service) extend(ctx context.Context, l link, seen offer) error {
	for {
		now := s.known.Load()
		recovered := now.id != nil && now.id.fingerprint != l.id.fingerprint
		if recovered && !l.fresh {
			return &ConnectionError{errors.New("the service was recovered during the request")}
		}
		if now.root != nil {
			if err := s.compare(ctx, l, now.root, seen, recovered); err != nil {
				return err
			}
		}
		if refused := s.refused.Load(); refused != nil {
			return refused
		}
		next := *now
		if l.fresh {
			next.id = l.id
		}
		if seen.root.TxID.SeqNo > now.size() {
			next.root = seen.root
		}
		if next == *now || s.known.CompareAndSwap(now, &next) {
			return nil
		}
	}
}

// compare checks that two roots are of one history. recovered means that their keys differ.
func (s *Service) compare(ctx context.Context, l link, known *receipt.SignedRoot, seen offer, recovered bool) error {
	older, newer := known, seen.root
	behind := newer.TxID.SeqNo < older.TxID.SeqNo
	if behind {
		older, newer = newer, older
	}
	if recovered && seen.root.TxID.SeqNo <= known.TxID.SeqNo {
		return s.refuse(l, Rollback, known, seen.root, nil)
	}
	proof := seen.proof
	if len(proof) == 0 || seen.since != known.TxID.SeqNo || older.TxID.SeqNo == newer.TxID.SeqNo {
		var err error
		if proof, err = l.consistency(ctx, older, newer); errors.Is(err, receipt.ErrMalformed) {
			return s.refuse(l, BadProof, known, seen.root, nil)
		} else if err != nil {
			return err
		}
	}
	err := receipt.Consistent(older, newer, proof)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, receipt.ErrFork) && recovered:
		return s.refuse(l, Rollback, known, seen.root, nil)
	case errors.Is(err, receipt.ErrFork):
		return s.refuse(l, Fork, known, seen.root, &receipt.Fork{Older: cloneRoot(older), Newer: cloneRoot(newer), Proof: proof})
	case behind:
		// A node on another branch cannot prove anything about the known root. Its own newest
		// root gives evidence of the fork, which refuse then keeps.
		if newest, err := l.newestRoot(ctx, known.TxID.SeqNo, nil); err == nil && newest.root.TxID.SeqNo >= known.TxID.SeqNo {
			_ = s.compare(ctx, l, known, newest, false)
		}
	}
	return s.refuse(l, BadProof, known, seen.root, nil)
}

// consistency fetches the proof between two roots.
func (l link) consistency(ctx context.Context, older, newer *receipt.SignedRoot) (receipt.ConsistencyProof, error) {
	if older.TxID.SeqNo == newer.TxID.SeqNo {
		return nil, nil
	}
	body, err := l.fetchProof(ctx, fmt.Sprintf("/node/consistency?from=%d&to=%d", older.TxID.SeqNo, newer.TxID.SeqNo))
	if err != nil {
		return nil, err
	}
	var out struct {
		Proof receipt.ConsistencyProof `json:"proof"`
	}
	if err := json.Unmarshal(body, &out); err != nil {
		return nil, fmt.Errorf("%w: %w", receipt.ErrMalformed, err)
	}
	return out.Proof, nil
}

// fetchProof is fetch for /node/consistency, where no refusal is final.
func (l link) fetchProof(ctx context.Context, path string) ([]byte, error) {
	body, err := l.fetch(ctx, Request{Path: path})
	if err != nil && !is[*ConnectionError](err) {
		err = &ConnectionError{err} // the sync before the next attempt tells whether the node is only behind
	}
	return body, err
}

// refuse ends the use of the service, and returns the first reason for that.
func (s *Service) refuse(l link, kind HistoryKind, known, seen *receipt.SignedRoot, fork *receipt.Fork) error {
	s.refused.CompareAndSwap(nil, &HistoryError{
		Kind: kind, Known: cloneRoot(known), Seen: cloneRoot(seen), Certificate: bytes.Clone(l.id.pem), Fork: fork,
	})
	return s.refused.Load()
}

// fetch makes one attempt to read from the node's own API. The error is a *ConnectionError if
// another attempt may succeed.
func (l link) fetch(ctx context.Context, r Request) ([]byte, error) {
	resp, err := l.follow(ctx, r)
	switch {
	case errors.Is(err, errToken):
		return nil, err
	case err != nil:
		return nil, &ConnectionError{err}
	case resp.Status == http.StatusOK:
		return resp.Body, nil
	case resp.Status < http.StatusBadRequest:
		return nil, &ConnectionError{notReady(resp)}
	}
	return nil, retriable(errorOf(resp))
}

func notReady(resp *Response) error {
	return synod.Errorf(resp.Status, fmt.Sprintf("HTTP %d", resp.Status), "the node cannot respond yet: %.200q", resp.Body)
}

// retriable makes a *ConnectionError of a refusal that another node, or a later time, may not repeat.
func retriable(err error) error {
	wire, ok := errors.AsType[*synod.Error](err)
	if ok && (wire.Status == http.StatusServiceUnavailable || wire.Status == http.StatusGatewayTimeout ||
		wire.Code == synod.CodeSessionConsistencyLost || wire.Code == synod.CodeTransactionPendingOrUnknown) {
		return &ConnectionError{err}
	}
	return err
}
