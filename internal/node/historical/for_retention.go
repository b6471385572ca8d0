package historical

import (
	"context"
	"fmt"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// The methods in this file tell the primary what it records with a horizon. Their errors are those of explain.

// CountKept calls each for the kept ones of the committed transactions from..to, in order. It verifies all entries, so
// the host cannot change the count, and it fails if one is missing. It takes at most half of one core.
func (h *History) CountKept(ctx context.Context, from, to synod.SeqNo, each func(seqno synod.SeqNo)) error {
	for from = max(from, 1); from <= to; {
		began := time.Now()
		entries, err := h.entries(from, to)
		if err == nil {
			err = h.cover(entries)
		}
		if err != nil {
			return h.explain(err)
		}
		for _, e := range entries {
			if e.Kept() {
				each(e.TxID.SeqNo)
			}
		}
		from += synod.SeqNo(len(entries))
		if from <= to {
			err = ctxtime.Sleep(ctx, time.Since(began))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// SignatureTime returns the time of the last signature up to a committed transaction, in seconds since 1970. It is 0 if
// there is no signature, or if that one has no time.
func (h *History) SignatureTime(ctx context.Context, seqno synod.SeqNo) (int64, error) {
	for length := synod.SeqNo(1); seqno > 0; length *= 4 {
		length = min(length, seqno)
		found, err := h.lastSignature(ctx, seqno-length+1, seqno)
		if err != nil {
			return 0, h.explain(err)
		}
		if found != nil {
			return timeOf(found)
		}
		seqno -= length
	}
	return 0, nil
}

// lastSignature returns the last signature from..to, or nil. It verifies the other entries too, or the host could make
// a signature look like one of them.
func (h *History) lastSignature(ctx context.Context, from, to synod.SeqNo) (found *ledger.Entry, _ error) {
	for from <= to && ctx.Err() == nil {
		r, err := h.remaining(from, to)
		if err == nil {
			err = h.cover(r.entries)
		}
		if err != nil {
			return nil, err
		}
		for _, e := range r.entries {
			if e.IsSignature() {
				found = e
			}
		}
		from = r.upTo + 1
	}
	return found, ctx.Err()
}

func timeOf(signature *ledger.Entry) (int64, error) {
	maps, err := kv.DecodeDomain(signature.PublicMaps, true)
	if err != nil {
		return 0, fmt.Errorf("signature %s: %w", signature.TxID, err)
	}
	envelope, ok, err := tables.GetJSON[tables.Bytes](&state{maps: maps}, tables.COSESignatures, tables.UnitKey())
	if err != nil || !ok {
		return 0, err
	}
	sig, _, err := cose.ParseLedgerSignature(envelope)
	if err != nil {
		return 0, fmt.Errorf("signature %s: %w", signature.TxID, err)
	}
	return sig.IssuedAt, nil
}
