package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
)

// StreamMax is the maximum number of bytes that one Stream can encrypt. It is the limit of
// GCM's block counter (NIST SP 800-38D, 5.2.1.1).
const StreamMax = 1<<36 - 32

// streamChunk is the number of bytes that a Stream authenticates at once.
const streamChunk = 1 << 16

// Stream encrypts or decrypts a long text piece by piece, in constant memory. The result is
// the same as that of SealInPlace and Open (NIST SP 800-38D). Pass all associated data
// first, then the text. A Stream belongs to one goroutine.
//
// Do not trust decrypted text before Verify has succeeded.
//
// The GCM hash is computed with the standard library's GCM, in chunks. Each chunk is passed
// as associated data, and the hash so far is derived from the resulting tag. It is mixed
// into the first block of the next chunk.
type Stream struct {
	aead  cipher.AEAD
	ctr   cipher.Stream
	iv    [IVSize]byte
	mask  element // the encrypted first counter block, which is added to the hash to make a tag
	h     element // the key of the hash
	hInv  element
	sum   element // the hash of the chunks before buf
	buf   []byte  // data that is not hashed yet
	aad   uint64  // number of bytes
	text  uint64  // number of bytes
	moved bool    // text has begun
}

// Stream starts a new text with an initialisation vector. Never use the same one for two
// texts.
func (s *Secret) Stream(iv [IVSize]byte) *Stream {
	block, err := aes.NewCipher(s.raw[:])
	if err != nil {
		panic(err) // the key size is right
	}
	var zero, first [aes.BlockSize]byte
	copy(first[:], iv[:])
	first[aes.BlockSize-1] = 1
	counter := first
	counter[aes.BlockSize-1] = 2
	st := &Stream{aead: s.aead, ctr: cipher.NewCTR(block, counter[:]), iv: iv, buf: make([]byte, 0, streamChunk)} //nolint:gosec // the IV is the transaction's ID, which is used once
	block.Encrypt(zero[:], zero[:])
	block.Encrypt(first[:], first[:])
	st.h, st.mask = load(zero[:]), load(first[:])
	st.hInv = st.h.inverse()
	return st
}

// AAD adds associated data.
func (s *Stream) AAD(p []byte) {
	s.aad += uint64(len(p))
	s.absorb(p)
}

// Encrypt encrypts the next part of the text in place.
func (s *Stream) Encrypt(text []byte) {
	s.begin(len(text))
	s.ctr.XORKeyStream(text, text)
	s.absorb(text)
}

// Decrypt decrypts the next part of the text in place.
func (s *Stream) Decrypt(text []byte) {
	s.begin(len(text))
	s.absorb(text)
	s.ctr.XORKeyStream(text, text)
}

// Tag ends the text and returns its tag.
func (s *Stream) Tag() (tag [TagSize]byte) {
	s.fold()
	sum := s.sum.add(element{s.aad * 8, s.text * 8}).times(s.h).add(s.mask)
	binary.BigEndian.PutUint64(tag[:], sum.high)
	binary.BigEndian.PutUint64(tag[8:], sum.low)
	return tag
}

// Verify ends the text and checks its tag. The error is ErrAuthentication.
func (s *Stream) Verify(tag [TagSize]byte) error {
	if own := s.Tag(); subtle.ConstantTimeCompare(own[:], tag[:]) != 1 {
		return ErrAuthentication
	}
	return nil
}

func (s *Stream) begin(n int) {
	if !s.moved {
		s.moved = true
		s.fold()
	}
	s.text += uint64(n) //nolint:gosec // a size is not negative
}

func (s *Stream) absorb(p []byte) {
	for len(p) > 0 {
		n := min(len(p), cap(s.buf)-len(s.buf))
		s.buf = append(s.buf, p[:n]...)
		p = p[n:]
		if len(s.buf) == cap(s.buf) {
			s.fold()
		}
	}
}

// fold hashes the data in buf. It adds zeros to complete the last block.
func (s *Stream) fold() {
	if len(s.buf) == 0 {
		return
	}
	for len(s.buf)%aes.BlockSize != 0 {
		s.buf = append(s.buf, 0)
	}
	first := load(s.buf).add(s.sum)
	binary.BigEndian.PutUint64(s.buf, first.high)
	binary.BigEndian.PutUint64(s.buf[8:], first.low)
	var tag [TagSize]byte
	s.aead.Seal(tag[:0], s.iv[:], nil, s.buf)
	// tag = (hash + length) · h + mask
	s.sum = load(tag[:]).add(s.mask).times(s.hInv).add(element{high: uint64(len(s.buf)) * 8})
	s.buf = s.buf[:0]
}

// An element is an element of GF(2^128) in GCM's bit order: the first bit is the
// coefficient of 1. All operations take constant time.
type element struct{ high, low uint64 }

func load(b []byte) element {
	return element{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
}

func (x element) add(y element) element { return element{x.high ^ y.high, x.low ^ y.low} }

func (x element) times(y element) (z element) {
	for i := range 128 {
		bit := x.high << i >> 63
		if i >= 64 {
			bit = x.low << (i - 64) >> 63
		}
		z.high ^= y.high & -bit
		z.low ^= y.low & -bit
		carry := y.low & 1
		y.low = y.low>>1 | y.high<<63
		y.high = y.high>>1 ^ 0xe1<<56&-carry
	}
	return z
}

// inverse returns x to the power of 2^128-2.
func (x element) inverse() element {
	square := x.times(x)
	inv := square
	for range 126 {
		square = square.times(square)
		inv = inv.times(square)
	}
	return inv
}
