package ledgerapp

import (
	"crypto/sha256"
	"iter"
	"slices"
	"strconv"
	"strings"

	"synod/app"
	"synod/internal/base/sha256hex"
	"synod/internal/ledgerapp/wire"
)

// The node's headers for a request that must run once.
const (
	keyHeader      = "idempotency-key"
	retryHeader    = "x-synod-retry"
	sinceHeader    = "x-synod-since"
	replayedHeader = "x-synod-replayed"
)

// entries yields the contents of a batch's entries, each after the number of its lines.
type entries = iter.Seq2[int, []byte]

// entriesOf fills each pack before it begins the next, so equal lines always give equal entries. A line that no pack
// can hold becomes an entry of its own, in its place.
func entriesOf(all lines, packed bool) entries {
	return func(yield func(int, []byte) bool) {
		var pack wire.Pack
		flush := func() bool {
			defer pack.Reset()
			return pack.Len() == 0 || yield(pack.Len(), pack.Contents())
		}
		for _, line := range all {
			if packed && pack.Add(line) {
				continue
			}
			if !flush() {
				return
			}
			if packed && pack.Add(line) {
				continue
			}
			if !yield(1, line) {
				return
			}
		}
		flush()
	}
}

// batchKey makes a packed batch safe to retry. A key of the node covers one transaction, so each entry gets its own,
// from the client's key and the entry's number. A retry then finds the entries that exist, and writes the others.
//
// The node refuses a key that comes with another body. So each step's body begins with the digest of the whole
// batch, and another batch is refused at its first entry, even if it differs only in its last one.
type batchKey struct {
	text   string
	digest []byte
	client app.Header
}

// keyOf returns the key of a batch with this unpacked body, or nil.
func keyOf(req *app.Request, body []byte) *batchKey {
	text := req.Header.Get(keyHeader)
	if text == "" || text == `""` { // as for the node
		return nil
	}
	hash := sha256.New()
	hash.Write(wire.AppendFields(nil, formatOf(req)))
	hash.Write(body)
	return &batchKey{text: text, digest: hash.Sum(nil), client: req.Header}
}

// addTo gives the step for an entry its key. Entry 0 has the client's own, so that its use on another route is noticed.
func (k *batchKey) addTo(step *app.Request, entry int) {
	key := k.text
	if entry > 0 {
		key = sha256hex.Sum(wire.AppendFields(nil, batchPath, strings.Trim(k.text, `"`), strconv.Itoa(entry)))
	}
	step.Header.Set(stepHeader, stepKeyed)
	step.Header.Set(keyHeader, key)
	for _, name := range []string{retryHeader, sinceHeader} {
		if k.client.Has(name) {
			step.Header.Set(name, k.client.Get(name))
		}
	}
	step.Body = slices.Concat(k.digest, step.Body)
}

// withoutDigest returns the contents in the body of a step with a key.
func withoutDigest(body []byte) []byte { return body[min(sha256.Size, len(body)):] }
