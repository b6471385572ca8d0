package js

import (
	"encoding"
	"hash"
	"slices"

	"synod/internal/script/js/engine"
)

// pollBytes is how much a host function processes between two looks at the time limit: about a millisecond's worth.
const pollBytes = 1 << 20

// work keeps a long host function within the script's time limit. The engine polls only between
// steps of the script, and the watchdog cannot stop Go's code.
type work struct {
	v     *vm
	bytes int // since the last poll
}

// add counts bytes that are about to be processed, and ends the call if its time is up.
func (w *work) add(n int) {
	w.bytes += n
	if w.bytes < pollBytes {
		return
	}
	w.bytes = 0
	interrupted := w.v.hostInterrupt()
	if interrupted != 0 {
		panic(engine.ErrKilled)
	}
}

// write gives data to a hash. Each piece counts one block more, because a short one costs as much as a block.
func (w *work) write(h hash.Hash, data []byte) {
	for piece := range slices.Chunk(data, pollBytes) {
		w.add(len(piece) + h.BlockSize())
		h.Write(piece)
	}
}

// resumableHash is a hash whose state can be saved, as that of all in Go's library can. HMAC is twice as fast with one.
type resumableHash interface {
	hash.Hash
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// watchedHash counts its input as work. Go's PBKDF2 and HKDF have no other way to be stopped.
type watchedHash struct {
	resumableHash
	work *work
}

func (h *watchedHash) Write(data []byte) (int, error) {
	h.work.write(h.resumableHash, data)
	return len(data), nil
}

// watched returns a constructor of hashes that end the call at its time limit.
func (v *vm) watched(newHash func() hash.Hash) func() hash.Hash {
	w := &work{v: v}
	return func() hash.Hash { return &watchedHash{newHash().(resumableHash), w} } //nolint:errcheck // true for all of symmetricHashes
}
