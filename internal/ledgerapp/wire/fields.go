package wire

import "encoding/binary"

// AppendFields appends each text after its size, so that no two sequences of texts give the same bytes. The
// digests of sources, metadata and manifests are stored, so this encoding must never change.
func AppendFields(to []byte, fields ...string) []byte {
	for _, field := range fields {
		to = binary.BigEndian.AppendUint64(to, uint64(len(field)))
		to = append(to, field...)
	}
	return to
}
