package historical

import (
	"cmp"
	"context"
	"fmt"
	"slices"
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

// SignatureTime returns when a committed transaction was signed, in seconds since 1970. That is the time of the first
// signature from this transaction on, or 0 if that one has no time.
func (h *History) SignatureTime(ctx context.Context, seqno synod.SeqNo) (int64, error) {
	last := h.cfg.Committed().SeqNo
	for from, length := seqno, synod.SeqNo(1); from <= last && ctx.Err() == nil; length = min(4*length, last) {
		r, err := h.remaining(from, min(from+length-1, last))
		if err == nil {
			err = h.cover(r.entries) // else the host could make a signature look like another entry
		}
		if err != nil {
			return 0, h.explain(err)
		}
		i := slices.IndexFunc(r.entries, (*ledger.Entry).IsSignature)
		if i >= 0 {
			return timeOf(r.entries[i])
		}
		from = r.upTo + 1
	}
	return 0, cmp.Or(ctx.Err(), fmt.Errorf("no committed signature covers transaction %d", seqno))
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
