package ledgerapp

import (
	"crypto/rand"
	"encoding/binary"
	"slices"

	"synod/app"
	"synod/internal/ledgerapp/wire"
)

// metadataMap has one key. It is apart from recordsMap, in whose value any addition would be a tag.
const metadataMap = "private:synod.metadata"

// metadata is a value of metadataMap.
type metadata struct {
	salt           []byte
	time, previous seconds // of this entry, and of the one before it
	fileDigest     []byte  // empty unless the entry notarizes a file
	writer         string
}

// newMetadata returns the metadata of an entry that the caller appends.
func newMetadata(c *app.Context, e wire.Entry, now, previous seconds) metadata {
	m := metadata{salt: make([]byte, wire.SaltSize), time: now, previous: previous, writer: c.Caller.ID}
	_, _ = rand.Read(m.salt) // it never fails
	if d, ok := wire.FileDigestIn(e.Contents); ok {
		m.fileDigest = d.Value[:]
	}
	return m
}

func (m metadata) encode() []byte {
	numbers := binary.BigEndian.AppendUint64(m.time.encode(), uint64(m.previous))
	numbers = append(numbers, byte(len(m.fileDigest))) //nolint:gosec // 0 or 32
	return slices.Concat(m.salt, numbers, m.fileDigest, []byte(m.writer))
}

func decodeMetadata(value []byte) metadata {
	numbers := value[wire.SaltSize:]
	digestSize := numbers[16]
	rest := numbers[17:]
	return metadata{
		salt:       value[:wire.SaltSize],
		time:       decodeSeconds(numbers),
		previous:   decodeSeconds(numbers[8:]),
		fileDigest: rest[:digestSize],
		writer:     string(rest[digestSize:]),
	}
}

// withTags returns what a proof shows of an entry with these tags.
func (m metadata) withTags(tags []string) *wire.Metadata {
	return &wire.Metadata{Salt: m.salt, Tags: tags, Time: m.time.String(), Writer: m.writer}
}

func writerKey(id string) []byte { return []byte("w" + id) }

func fileKey(digest []byte) []byte { return append([]byte("f"), digest...) }

// metadataKeysOf returns the keys by which the second index finds an entry.
func metadataKeysOf(w app.Write) [][]byte {
	m := decodeMetadata(w.Value)
	keys := [][]byte{timedKey, writerKey(m.writer)}
	if m.time < m.previous {
		keys = append(keys, resetKey)
	}
	if len(m.fileDigest) > 0 {
		keys = append(keys, fileKey(m.fileDigest))
	}
	return keys
}
