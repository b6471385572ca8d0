package manifest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"strconv"

	"synod"
	"synod/internal/ledgerapp/wire"
)

// A manifest ends with the entry that reaches one of these limits.
const (
	EntriesMax = 10_000
	BytesMax   = 8 << 20 // see Digest.Size
)

const label = "synod export manifest v1"

// Query selects entries. An empty field selects all.
type Query struct {
	CollectionID string      `json:"collectionId,omitempty"`
	Tag          string      `json:"tag,omitempty"`
	Writer       string      `json:"writer,omitempty"`
	Since        string      `json:"since,omitempty"`
	Until        string      `json:"until,omitempty"`
	From         synod.SeqNo `json:"from,omitempty"` // no transaction ID, because its view would select nothing
}

// Manifest says which entries of a range of transactions match a query. It is the claim of its own transaction.
type Manifest struct {
	Query Query `json:"query"`
	// First and Last are the range. It is empty if the query begins after Last.
	First synod.SeqNo `json:"first"`
	Last  synod.TxID  `json:"last"`
	// Horizon says that the export began when the members had let the entries up to here go. It proves nothing about those.
	Horizon synod.SeqNo `json:"horizon,omitempty"`
	// End is where the export ends. While Last is before it, another manifest must follow.
	End synod.TxID `json:"end"`
	// Closed says that no entry after End can match, because the ledger's time has reached Query.Until.
	Closed   bool   `json:"closed"`
	Entries  int    `json:"entries"`
	Digest   string `json:"digest"`             // of the entries
	Previous string `json:"previous,omitempty"` // the ID of the manifest before this one
	// Salt is random. The claims digest is public, and would otherwise confirm a guess of the query and its result.
	Salt string `json:"salt"`
}

// Count is the response with the number of entries in a part of a list.
type Count struct {
	Count    int64  `json:"count"`
	NextLink string `json:"nextLink,omitempty"`
}

// ClaimsDigest returns the claims digest of the manifest's transaction. That of an entry is a hash of 36 bytes,
// and this one of more, so neither can pass for the other.
func (m Manifest) ClaimsDigest() [32]byte {
	q := m.Query
	fields := wire.AppendFields(nil,
		label, m.Salt, q.CollectionID, q.Tag, q.Writer, q.Since, q.Until, fmt.Sprint(uint64(q.From)),
		fmt.Sprint(uint64(m.First)), m.Last.String(), m.End.String(), strconv.FormatBool(m.Closed),
		strconv.Itoa(m.Entries), m.Digest, m.Previous)
	if m.Horizon != 0 { // so a verifier that does not know the field cannot take the export for the whole ledger
		fields = wire.AppendFields(fields, fmt.Sprint(uint64(m.Horizon)))
	}
	return sha256.Sum256(fields)
}

// ID returns the claims digest in hex.
func (m Manifest) ID() string { return fmt.Sprintf("%x", m.ClaimsDigest()) }

// EndsExport reports whether an export may end with this manifest.
func (m Manifest) EndsExport() bool { return m.Last == m.End }

// Digest is the digest of a sequence of entries. The zero value has none.
type Digest struct {
	Entries int
	Size    int // the bytes that were hashed
	hash    hash.Hash
	encoded []byte
}

// Add appends an entry.
func (d *Digest) Add(e wire.Entry) {
	if d.hash == nil {
		d.hash = sha256.New()
	}
	d.encoded = wire.AppendFields(d.encoded[:0], e.TransactionID, e.CollectionID, e.Contents, e.Writer, e.Time, strconv.Itoa(len(e.Tags)))
	d.encoded = wire.AppendFields(d.encoded, e.Tags...)
	d.hash.Write(d.encoded)
	d.Entries++
	d.Size += len(d.encoded)
}

// Full reports whether a manifest has no room for another entry.
func (d *Digest) Full() bool { return d.Entries >= EntriesMax || d.Size >= BytesMax }

// Sum returns the digest in hex.
func (d *Digest) Sum() string {
	if d.hash == nil {
		d.hash = sha256.New()
	}
	return hex.EncodeToString(d.hash.Sum(nil))
}
