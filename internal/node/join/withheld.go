package join

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"

	"synod/internal/store/ledger"
)

// The headers with which a node describes a snapshot that it refuses to send.
const (
	DigestHeader = "x-synod-snapshot-digest" // the digest in its receipt, in hex
	SizeHeader   = "x-synod-snapshot-size"   // in bytes
)

// WithheldError describes a snapshot that this node gets only once the service trusts it. Evidence is no credential,
// because anybody can run the allowed binary. But a node must choose its snapshot before it asks to join: the node that
// gives it the keys knows all key holders only up to that request. The digest makes that choice without the content.
type WithheldError struct {
	URL    string // of the file
	Name   ledger.SnapshotName
	Digest [sha256.Size]byte // never zero, which would match every snapshot
}

// Error implements error.
func (w *WithheldError) Error() string {
	return w.URL + ": that node does not know this one as trusted"
}

// withheld returns the *WithheldError that a refusal describes, or another error if the snapshot is unusable.
func withheld(url string, header http.Header, limit FetchLimit) error {
	name, ok := ledger.ParseSnapshotName(header.Get(nameHeader))
	digest, digestErr := hex.DecodeString(header.Get(DigestHeader))
	size, sizeErr := strconv.ParseInt(header.Get(SizeHeader), 10, 64)
	hasDigest := digestErr == nil && len(digest) == sha256.Size && [sha256.Size]byte(digest) != [sha256.Size]byte{}
	switch {
	case !ok || !name.Committed || name.SeqNo == 0 || !hasDigest || sizeErr != nil:
		return fmt.Errorf("%s: the response describes no committed snapshot", url)
	case size > limit.Bytes:
		return fmt.Errorf("%s: the snapshot has %d bytes, and %s allows %d", url, size, limit.Key, limit.Bytes)
	}
	return &WithheldError{URL: url, Name: name, Digest: [sha256.Size]byte(digest)}
}
