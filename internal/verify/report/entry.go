package report

import (
	"encoding/hex"
	"encoding/json"
	"unicode/utf8"

	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// Entry is one entry of a ledger, as `synod ledger show -o json` prints it.
type Entry struct {
	TransactionID string `json:"transaction_id"`
	File          string `json:"file"`
	Offset        int64  `json:"offset"` // bytes
	SizeBytes     int    `json:"size_bytes"`
	Flags         byte   `json:"flags"`
	Type          byte   `json:"type"`
	Signature     bool   `json:"signature"`
	PrivateBytes  int    `json:"private_bytes"`
	ClaimsDigest  string `json:"claims_digest"`
	WriteSet      string `json:"write_set_digest"`
	Leaf          string `json:"leaf"`
	Tables        []Map  `json:"tables"`
}

// Map has the writes of an entry to a public table.
type Map struct {
	Name    string   `json:"name"` // in the form of Printable
	Writes  []Write  `json:"writes"`
	Removes []string `json:"removes"`
}

// Write is one written key with its value.
type Write struct {
	Key   string `json:"key"`
	Value any    `json:"value"` // as JSON if it is JSON, else as text, else as hex:…
	raw   []byte
}

// Text returns the value as text, or as hex:….
func (w Write) Text() string { return Printable(w.raw) }

// ShowEntry decodes the writes of an entry to public tables. The error is a
// *ledger.CorruptError.
func ShowEntry(e *ledger.Entry, file string, offset int64) (*Entry, error) {
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil, &ledger.CorruptError{File: file, Offset: offset, SeqNo: e.TxID.SeqNo, Reason: err.Error()}
	}
	digest, leaf := e.WriteSetDigest(), e.Leaf()
	out := &Entry{
		TransactionID: e.TxID.String(), File: file, Offset: offset, SizeBytes: len(e.Raw), Flags: e.Flags,
		Type: byte(e.Type), Signature: e.IsSignature(), PrivateBytes: len(e.Cipher),
		ClaimsDigest: hex.EncodeToString(e.Claims[:]), WriteSet: hex.EncodeToString(digest[:]), Leaf: hex.EncodeToString(leaf[:]),
		Tables: []Map{},
	}
	for _, m := range maps {
		shown := Map{Name: Printable([]byte(m.Name)), Writes: []Write{}, Removes: []string{}}
		for _, w := range m.Writes {
			shown.Writes = append(shown.Writes, Write{Printable(w.Key), value(w.Value), w.Value})
		}
		for _, k := range m.Removes {
			shown.Removes = append(shown.Removes, Printable(k))
		}
		out.Tables = append(out.Tables, shown)
	}
	return out, nil
}

func value(b []byte) any {
	if json.Valid(b) {
		return json.RawMessage(b)
	}
	return Printable(b)
}

// Printable returns text unchanged, and anything else as hex:….
func Printable(b []byte) string {
	if !utf8.Valid(b) {
		return "hex:" + hex.EncodeToString(b)
	}
	for _, r := range string(b) {
		if r < ' ' && r != '\n' && r != '\t' && r != '\r' || r == 0x7f {
			return "hex:" + hex.EncodeToString(b)
		}
	}
	return string(b)
}
