package historical

import (
	"bytes"
	"errors"

	"synod"
	"synod/internal/store/kv"
)

// The methods in this file implement indexing.Ledger. Their errors are those of explain.

// Scan verifies at least one of the committed transactions from..to, passes on their writes to the wanted maps, and
// returns the last one. It decrypts them only if private is true. Up to the horizon, it has only the writes to kept maps.
func (h *History) Scan(from, to synod.SeqNo, private bool, want func(mapName string) bool, visit func(synod.TxID, kv.MapWrites)) (synod.SeqNo, error) {
	r, err := h.remaining(from, to)
	if err == nil {
		err = h.cover(r.entries)
	}
	if err != nil {
		return 0, h.explain(err)
	}
	for _, e := range r.entries {
		maps, err := h.writes(e, private, want)
		if err != nil {
			return 0, h.explain(h.notBelieved(e.TxID.SeqNo, err))
		}
		if r.isBelow {
			maps = onlyKept(maps)
		}
		for _, m := range maps {
			if len(m.Writes)+len(m.Removes) > 0 {
				visit(e.TxID, m)
			}
		}
	}
	return r.upTo, nil
}

// IndexBlock returns the block of an index that a transaction has stored in a table. check has to authenticate the block:
// this function reads no signature, so a former node could have written it.
func (h *History) IndexBlock(table string, seqno synod.SeqNo, check func([]byte) error) ([]byte, error) {
	entries, err := h.entries(seqno, seqno)
	if err != nil {
		return nil, h.explain(err)
	}
	maps, err := kv.DecodeDomain(entries[0].PublicMaps, true)
	if !kv.IsPublic(table) {
		maps, err = h.private(entries[0])
	}
	var block []byte
	if err == nil {
		block, err = blockIn(maps, table)
	}
	if err == nil {
		err = check(block)
	}
	if err != nil {
		return nil, h.explain(h.notBelieved(seqno, err))
	}
	return block, nil
}

func blockIn(maps []kv.MapWrites, table string) ([]byte, error) {
	for _, m := range maps {
		if m.Name == table && len(m.Writes) == 1 {
			return bytes.Clone(m.Writes[0].Value), nil // it is kept, but the rest of the entry is not
		}
	}
	return nil, errors.New("it has no block of an index")
}

// Holds returns an error if the node lacks the file with a committed transaction.
func (h *History) Holds(seqno synod.SeqNo) error {
	_, err := h.entries(seqno, seqno)
	return h.explain(err)
}

// Skipped returns the snapshot of the last catch-up, or 0.
func (h *History) Skipped() synod.SeqNo { return synod.SeqNo(h.skipped.Load()) }

// Hidden reports whether the store lacks the private maps, because the service is being recovered.
func (h *History) Hidden() bool { return h.cfg.Hidden() }

// upTo returns the ID of a committed transaction.
func (h *History) upTo(seqno synod.SeqNo) synod.TxID {
	view, _ := h.cfg.ViewOf(seqno)
	return synod.TxID{View: view, SeqNo: seqno}
}
