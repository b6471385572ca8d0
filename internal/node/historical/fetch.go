package historical

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tables"
)

// runBytes is the number of bytes that are read from the ledger at once.
const runBytes = 1 << 20

// ErrNotBelieved means that the ledger on disk differs from the one that the service wrote.
var ErrNotBelieved = errors.New("the ledger on this node's disk was changed: replace the chunk with a copy from another node or a backup")

// notBelieved returns ErrNotBelieved with a reason, and suspects the file. If only a ledger secret
// is missing, as during a recovery, the ledger is not at fault, and the error is another one.
func (h *History) notBelieved(id synod.SeqNo, reason error) error {
	if errors.Is(reason, secrets.ErrNoSecret) {
		return fmt.Errorf("entry %d: %w", id, reason)
	}
	h.Suspect(id)
	return &entryError{id, fmt.Errorf("%w (entry %d: %w)", ErrNotBelieved, id, reason)}
}

// fetch reads the transactions with ascending numbers, verifies them, and passes each to
// pass, in order. It stops at the first error, including an error of pass.
func (h *History) fetch(ctx context.Context, seqnos []synod.SeqNo, pass func(*state) error) error {
	for len(seqnos) > 0 {
		if err := ctx.Err(); err != nil {
			return err
		}
		run := 1
		for run < len(seqnos) && seqnos[run] == seqnos[run-1]+1 {
			run++
		}
		n, err := h.fetchRun(seqnos[0], seqnos[run-1], pass)
		if err != nil {
			return err
		}
		seqnos = seqnos[n:]
	}
	return nil
}

// errEnough ends a fetch early.
var errEnough = errors.New("enough was read")

// Read reads transactions on the caller's goroutine, and keeps none. See app.Context.ReadHistory.
func (h *History) Read(ctx context.Context, seqnos []synod.SeqNo, maxBytes int) ([]*app.State, error) {
	if err := h.check(seqnos); err != nil {
		return nil, err
	}
	states, left := make([]*app.State, 0, len(seqnos)), int64(maxBytes)
	err := h.fetch(ctx, seqnos, func(s *state) error {
		states = append(states, s.shown)
		if left -= s.size; left < 0 {
			return errEnough
		}
		return nil
	})
	if err == nil || errors.Is(err, errEnough) {
		return states, nil
	}
	h.logMissing(ctx, seqnos[len(states)], err)
	err = h.explain(err)
	if errors.Is(err, ledger.ErrNotFound) && !errors.Is(err, app.ErrNotYet) {
		err = notHeld(err)
	}
	return nil, err
}

// fetchRun reads at least one of the adjacent transactions from..to, and returns their
// number.
func (h *History) fetchRun(from, to synod.SeqNo, pass func(*state) error) (int, error) {
	entries, horizon, err := h.readable(from, to)
	if err != nil {
		return 0, err
	}
	states := make([]*state, len(entries))
	for i, e := range entries {
		if states[i], err = h.open(e); err != nil {
			return 0, h.notBelieved(e.TxID.SeqNo, err)
		}
	}
	if err := h.findSignatures(states); err != nil {
		return 0, err
	}
	for _, s := range states {
		if s.id.SeqNo <= horizon {
			s.maps = onlyKept(s.maps)
		}
		if err := pass(s.finish(h)); err != nil {
			return 0, err
		}
	}
	return len(states), nil
}

// entries reads and parses at least one of the adjacent entries from..to. Their views must
// match those in consensus.
func (h *History) entries(from, to synod.SeqNo) ([]*ledger.Entry, error) {
	raw, err := h.cfg.Entries(from, to, runBytes)
	if err != nil {
		return nil, &entryError{from, fmt.Errorf("read ledger entry %d: %w", from, err)}
	}
	entries := make([]*ledger.Entry, len(raw))
	for i, b := range raw {
		seqno := from + synod.SeqNo(i)
		e, err := ledger.ParseEntry(b)
		if err != nil {
			return nil, h.notBelieved(seqno, err)
		}
		if view, ok := h.cfg.ViewOf(seqno); !ok || e.TxID != (synod.TxID{View: view, SeqNo: seqno}) {
			return nil, h.notBelieved(seqno, fmt.Errorf("its ID is %s, but the service has %d.%d", e.TxID, view, seqno))
		}
		entries[i] = e
	}
	return entries, nil
}

// open decrypts an entry and decodes its writes. The tag and the commit evidence prove that
// a node with the ledger secret made it.
func (h *History) open(e *ledger.Entry) (*state, error) {
	secret, err := h.secretAt(e.TxID.SeqNo)
	if err != nil {
		return nil, err
	}
	return openWith(secret, e)
}

func openWith(secret *secrets.Secret, e *ledger.Entry) (*state, error) {
	s := &state{id: e.TxID, signature: e.IsSignature(), size: stateSize(e)}
	if s.signature {
		s.raw = e.Raw
	}
	s.components.WriteSetDigest, s.leaf = e.Digests()
	s.components.ClaimsDigest = e.Claims
	s.components.WithoutClaims = !e.Type.HasClaims()
	if e.Type.HasEvidence() {
		evidence := secret.CommitEvidence(nil, e.TxID)
		if sha256.Sum256(evidence) != e.Evidence {
			return nil, errors.New("its commit evidence belongs to another service")
		}
		s.components.CommitEvidence = string(evidence)
	}
	written, err := apply.Open(e, secret)
	if err != nil {
		return nil, err
	}
	s.maps = forApplications(written.Maps)
	return s, nil
}

// forApplications removes the maps that no query, feed or index may show.
func forApplications(maps []kv.MapWrites) []kv.MapWrites {
	return slices.DeleteFunc(maps, func(m kv.MapWrites) bool { return tables.IsOnlyForNodes(m.Name) })
}

// findSignatures finds the signature that covers each of the adjacent transactions, and
// verifies this.
func (h *History) findSignatures(states []*state) error {
	var sig *signed
	for i := len(states) - 1; i >= 0; i-- {
		s := states[i]
		if s.signature {
			var err error
			if sig, err = h.confirmed(h.signed(s)); err != nil {
				return err
			}
			s.signed = sig.verifiedSignature
			continue
		}
		if sig == nil || !sig.covers(s.id.SeqNo) {
			var err error
			if sig, err = h.confirmed(h.signedAfter(s.id.SeqNo)); err != nil {
				return err
			}
		}
		path, err := sig.path(s.id.SeqNo, s.leaf)
		if err != nil {
			return h.notBelieved(s.id.SeqNo, err)
		}
		s.signed, s.path = sig.verifiedSignature, path
	}
	return nil
}

// readOne reads a single transaction at once, for this package's own needs.
func (h *History) readOne(seqno synod.SeqNo) (*state, error) {
	var found *state
	err := h.fetch(context.Background(), []synod.SeqNo{seqno}, func(s *state) error { found = s; return nil })
	return found, err
}
