package check

import (
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Decoded is an entry with all results of the verification that do not depend on earlier
// entries. Computing them is most of the work.
type Decoded struct {
	Maps []kv.MapWrites // writes to public maps; points into the entry

	entry *ledger.Entry
	leaf  merkle.Hash
	tree  serialisedTree
	fault error // the public domain cannot be decoded
}

// serialisedTree has the values of the serialised tree in a signature transaction.
type serialisedTree struct {
	last  synod.SeqNo
	root  merkle.Hash
	fault error
}

// Decode decodes an entry. It is safe to call from any goroutine.
func Decode(e *ledger.Entry) *Decoded {
	d := &Decoded{entry: e, leaf: e.Leaf()}
	var err error
	if d.Maps, err = kv.DecodeDomain(e.PublicMaps, true); err != nil {
		d.fault = fmt.Errorf("public domain: %w", err)
		return d
	}
	for _, m := range d.Maps {
		if m.Name != tables.Tree || len(m.Writes) != 1 {
			continue
		}
		tree, err := merkle.Deserialise(m.Writes[0].Value)
		if err != nil {
			d.tree.fault = fmt.Errorf("serialised tree: %w", err)
			break
		}
		d.tree.last, d.tree.root = synod.SeqNo(tree.MaxIndex()), tree.Root()
	}
	return d
}

// TxID returns the ID of the entry.
func (d *Decoded) TxID() synod.TxID { return d.entry.TxID }

// Leaf returns the entry's leaf in the Merkle tree.
func (d *Decoded) Leaf() merkle.Hash { return d.leaf }

// ServiceSignature returns the entry's COSE signature by the service's ECDSA key, or nil if it has none
// that can be read. It verifies nothing.
func (d *Decoded) ServiceSignature() []byte {
	at := slices.IndexFunc(d.Maps, func(m kv.MapWrites) bool { return m.Name == tables.COSESignatures })
	if at < 0 {
		return nil
	}
	var writes signatureWrites
	err := writes.take(d.Maps[at])
	if err != nil {
		return nil
	}
	var envelope tables.Bytes
	err = json.Unmarshal(writes.cose, &envelope)
	if err != nil {
		return nil
	}
	return envelope
}
