package receipt

import (
	"bytes"
	"slices"

	"synod/internal/crypto/merkle"
)

// headerCase is an addition to the unsigned header of author.coseReceipt, in CBOR.
type headerCase struct {
	name, verdict string
	proofs        string // one more pair in header 396
	header        string // one more header
}

// withHeaders adds the pairs that are not empty to a receipt with a P-384 signature.
func withHeaders(receipt []byte, proofs, header string) []byte {
	start := bytes.Index(receipt, []byte("\xa1\x19\x01\x8c\xa1\x20\x81"))
	end := len(receipt) - len("\xf6\x58\x60") - 96
	changed := slices.Concat(receipt[:end], []byte(proofs+header), receipt[end:])
	if header != "" {
		changed[start]++
	}
	if proofs != "" {
		changed[start+4]++
	}
	return changed
}

// encodedProof returns a consistency proof of CCF's profile as a byte string. Its path has at most 5 steps.
func encodedProof(anchor [32]byte, path ...merkle.Step) string {
	proof := "\xa2\x01\x58\x20" + string(anchor[:]) + "\x02" + string([]byte{0x80 | byte(len(path)&0x0f)})
	for _, step := range path {
		side := "\xf4"
		if step.Left {
			side = "\xf5"
		}
		proof += "\x82" + side + "\x58\x20" + string(step.Hash[:])
	}
	return "\x58" + string([]byte{byte(len(proof) & 0xff)}) + proof
}

func unsignedHeaderCases() []headerCase {
	// The tree of 40 leaves has 32 on its left. For an older tree of 24, the anchor covers the leaves 16 to 23.
	from32, from24 := history{}.proof(32, 40), history{}.proof(24, 40)
	first := encodedProof(from32[0], merkle.Step{Hash: from32[1]})
	second := encodedProof(from24[0], merkle.Step{Hash: from24[1]}, merkle.Step{Hash: from24[2], Left: true}, merkle.Step{Hash: from24[3]})
	zeros := encodedProof([32]byte{}, merkle.Step{})
	return []headerCase{
		{"consistency proof", "ok", "\x21\x81" + first, ""},
		{"two consistency proofs", "ok", "\x21\x82" + first + second, ""},
		{"false consistency proof", "malformed", "\x21\x81" + zeros, ""},
		{"false consistency proof after a true one", "malformed", "\x21\x82" + first + zeros, ""},
		{"consistency proof that begins on the left", "malformed", "\x21\x81" + encodedProof(from32[1], merkle.Step{Hash: from32[0], Left: true}), ""},
		{"consistency proof without a path", "malformed", "\x21\x81" + encodedProof(merkle.Children{from32[0], from32[1]}.Root()), ""},
		{"consistency proof is text", "malformed", "\x21\x61x", ""},
		{"consistency proofs are null", "malformed", "\x21\xf6", ""},
		{"empty list of consistency proofs", "malformed", "\x21\x80", ""},
		{"unknown type of proof", "malformed", "\x22\x81\x41x", ""},
		{"type of proof is text", "malformed", "\x62-2\x81" + first, ""},
		{"countersignature", "malformed", "", "\x0c\x41x"},
		{"receipt of the receipt", "malformed", "", "\x19\x01\x8a\x81\x41x"},
		{"unknown header", "ok", "", "\x64note\x61x"},
	}
}
