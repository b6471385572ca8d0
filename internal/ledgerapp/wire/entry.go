package wire

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"synod"
	"synod/internal/base/sha256hex"
)

// APIVersion is the newest version of the API, which Synod's own clients send.
const APIVersion = "2026-07-31-preview"

// DefaultCollection is the collection of a request that names none.
const DefaultCollection = "subledger:0"

// WrittenHeader has the ID of the transaction that wrote the entry in a response. The entry's own
// transactionId is the state that was read, as in Azure.
const WrittenHeader = "x-synod-written"

// Azure's bodies have no field for the cause of the state Loading. These headers have it, as a quoted string.
const (
	LoadingHeader = "x-synod-loading"
	// MissingHeader names a ledger file that an operator has to put back. Until then, a retry does not help.
	MissingHeader = "x-synod-missing"
)

// The limits of a ledger.
const (
	ContentsMax     = 1 << 20 // bytes
	CollectionIDMax = 1024    // bytes
	EntryTagsMax    = 16      // tags of one entry
	TagMax          = 256     // bytes
	SourceIDMax     = 256     // bytes
	PageMax         = 1000    // elements

	CollectionsMax = 1_000_000 // without the default one
	TagsMax        = 1_000_000 // a tag counts once for each collection that has it
	SourcesMax     = 1_000_000
)

// The error codes that only a ledger has. The first six are Azure's.
const (
	CodeEntryTooLarge      = "EntrySizeCapacityExceeded"
	CodeTooManyCollections = "CollectionCapacityExceeded"
	CodeCollectionTooLong  = "CollectionIdTooLong"
	CodeTooManyTags        = "TagCapacityExceeded"
	CodeInvalidTransaction = "InvalidTransactionId"
	CodeRolledBack         = "TransactionRolledBack"
	CodeCapacity           = "CapacityExceeded"
	CodeSequence           = "SequenceMismatch"
	CodeNotSetUp           = "LedgerNotSetUp"
	CodeNoUserCode         = "UserDefinedCodeNotSupported"
	CodeConflict           = "Conflict"
)

// The values of the field state.
const (
	Ready     = "Ready"
	Loading   = "Loading"
	Pending   = "Pending"
	Committed = "Committed"
)

// Entry is one record of a ledger.
type Entry struct {
	CollectionID  string   `json:"collectionId"`
	Contents      string   `json:"contents"`
	Tags          []string `json:"tags,omitempty"` // only in lists, and in proofs with Metadata
	TransactionID string   `json:"transactionId"`
	// Like Tags. Entries that a node of 0.3.0 wrote have neither.
	Time   string `json:"time,omitempty"`
	Writer string `json:"writer,omitempty"`
}

// Check returns a 400 error if a ledger refuses the entry, whatever it holds. The error does not quote the contents.
func (e Entry) Check() error {
	switch {
	case len(e.Contents) > ContentsMax:
		return synod.Errorf(400, CodeEntryTooLarge,
			"The contents have %d bytes; the maximum is %d. Store the data elsewhere, and append its digest.", len(e.Contents), ContentsMax)
	case !utf8.ValidString(e.Contents):
		return synod.Errorf(400, synod.CodeInvalidInput, "The contents are not UTF-8 text. Encode binary data, for example as base64.")
	case len(e.Tags) > EntryTagsMax:
		return synod.Errorf(400, synod.CodeInvalidInput, "The entry has %d tags; the maximum is %d.", len(e.Tags), EntryTagsMax)
	}
	for _, tag := range e.Tags {
		if err := CheckTag(tag); err != nil {
			return err
		}
	}
	return CheckCollection(e.CollectionID)
}

// CheckCollection returns a 400 error if id cannot name a collection.
func CheckCollection(id string) error {
	if len(id) > CollectionIDMax {
		return synod.Errorf(400, CodeCollectionTooLong, "The collection ID has %d bytes; the maximum is %d.", len(id), CollectionIDMax)
	}
	return CheckName("collection ID", id, CollectionIDMax)
}

// CheckTag returns a 400 error if tag is not one tag.
func CheckTag(tag string) error {
	if strings.Contains(tag, ",") || tag != strings.TrimSpace(tag) {
		return synod.Errorf(400, synod.CodeInvalidInput, "The tag %.80q has a comma, or a space at its start or end. Name one tag, without them.", tag)
	}
	return CheckName("tag", tag, TagMax)
}

// CheckName returns a 400 error unless name is one line of text with 1 to most bytes.
func CheckName(what, name string, most int) error {
	switch {
	case name == "":
		return synod.Errorf(400, synod.CodeInvalidInput, "The %s is empty.", what)
	case len(name) > most:
		return synod.Errorf(400, synod.CodeInvalidInput, "The %s %.40q… has %d bytes; the maximum is %d.", what, name, len(name), most)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return synod.Errorf(400, synod.CodeInvalidInput, "The %s %.80q is not UTF-8 text without control characters.", what, name)
	}
	return nil
}

// SortTags returns tags as a ledger stores them: sorted, and each once.
func SortTags(tags []string) []string { return slices.Compact(slices.Sorted(slices.Values(tags))) }

// Appended is the response to a write. With waitForCommit, it has the entry's proof.
type Appended struct {
	CollectionID string `json:"collectionId"`
	Proof
}

// Found is the response to the read of one entry. It has no entry while its state is Loading.
type Found struct {
	Entry *Entry `json:"entry,omitempty"`
	State string `json:"state"`
}

// Page is a part of a list of entries. Even an empty page can have a successor.
type Page struct {
	Entries  []Entry `json:"entries"`
	NextLink string  `json:"nextLink,omitempty"`
	State    string  `json:"state"`
}

// Status says whether a transaction is Pending or Committed.
type Status struct {
	State         string `json:"state"`
	TransactionID string `json:"transactionId"`
}

// Collection names a collection.
type Collection struct {
	CollectionID string `json:"collectionId"`
}

// Collections is a part of the list of collections.
type Collections struct {
	Collections []Collection `json:"collections"`
	NextLink    string       `json:"nextLink,omitempty"`
}

// Tags is a part of the list of a collection's tags.
type Tags struct {
	NextLink string   `json:"nextLink,omitempty"`
	Tags     []string `json:"tags"`
}

// Source is how far a numbered series of entries, such as an imported file, has been written.
// The zero value is a source without entries.
type Source struct {
	// Digest is a hash chain over the entries, in hex. With it, a client checks that they were its own.
	Digest   string `json:"digest"`
	Sequence uint64 `json:"sequence"` // the number of entries
}

// SourceState is the response to GET /sources.
type SourceState struct {
	Source
	Writer string `json:"writer,omitempty"` // of the last entry. Releases up to 0.6.0 have not recorded it

	SeqNo synod.SeqNo `json:"seqno,omitempty"` // of its last entry. Nodes of 0.6.0 do not tell it
}

// After returns the source with one more entry.
func (s Source) After(e Entry) Source {
	text := AppendFields(nil, s.Digest, e.CollectionID, e.Contents)
	text = AppendFields(text, SortTags(e.Tags)...)
	return Source{Digest: sha256hex.Sum(text), Sequence: s.Sequence + 1}
}
