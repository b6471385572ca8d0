package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"

	"synod"
	"synod/internal/base/jsonwalk"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

// lineMax is the size of a line, in bytes. Most of it is the receipt, which grows with each recovery.
const lineMax = 1 << 20

// Line is the line of an export that has a manifest.
type Line struct {
	Manifest      Manifest        `json:"manifest"`
	Receipt       json.RawMessage `json:"receipt"`
	TransactionID string          `json:"transactionId"`
}

// IsLine reports whether a text begins a JSON object whose first key is "manifest".
func IsLine(text []byte) bool {
	rest, isObject := bytes.CutPrefix(text, []byte("{"))
	return isObject && bytes.HasPrefix(bytes.TrimLeft(rest, " \t"), []byte(`"manifest"`))
}

// IsReorderedLine reports whether a text would be a manifest's line, if "manifest" were its first key.
func IsReorderedLine(text []byte) bool {
	l, err := ParseLine(text)
	return err == nil && l.Manifest != Manifest{} && !IsLine(text)
}

// ParseLine refuses all that encoding/json would drop or replace, or that other parsers could read differently.
func ParseLine(text []byte) (l Line, _ error) {
	if len(text) > lineMax {
		return l, fmt.Errorf("the manifest has %d bytes; the maximum is %d", len(text), lineMax)
	}
	if err := wire.CheckExactJSON(text); err != nil {
		return l, err
	}
	m, q := &l.Manifest, &l.Manifest.Query
	err := fields{
		"manifest": fields{
			"query": fields{"collectionId": &q.CollectionID, "tag": &q.Tag, "writer": &q.Writer, "since": &q.Since, "until": &q.Until, "from": &q.From},
			"first": &m.First, "last": &m.Last, "end": &m.End, "closed": &m.Closed, "horizon": &m.Horizon,
			"entries": &m.Entries, "digest": &m.Digest, "previous": &m.Previous, "salt": &m.Salt,
		},
		"receipt": &l.Receipt, "transactionId": &l.TransactionID,
	}.decode(text)
	return l, err
}

// fields has the keys of an object, each with a pointer to its value, or with the fields of an inner object.
type fields map[string]any

func (f fields) decode(text []byte) error {
	return jsonwalk.Object(text, func(key string, raw json.RawMessage) error {
		switch into := f[key].(type) {
		case nil:
			return fmt.Errorf("unknown field %.40q", key)
		case fields:
			if err := into.decode(raw); err != nil {
				return fmt.Errorf("%s: %w", key, err)
			}
		default:
			err := json.Unmarshal(raw, into)
			if err != nil || string(raw) == "null" {
				return fmt.Errorf("the field %s cannot be %.40s", key, raw)
			}
		}
		return nil
	})
}

// Proof returns the line's receipt with its transaction.
func (l Line) Proof() wire.Proof {
	return wire.Proof{Receipt: l.Receipt, TransactionID: l.TransactionID}
}

// Verify checks that a proof is of a transaction that wrote this manifest, and returns that transaction.
func (m Manifest) Verify(p wire.Proof, o receipt.Options) (synod.TxID, error) {
	return p.VerifyClaims(m.ClaimsDigest(), o)
}
