package secrets

import "golang.org/x/crypto/nacl/secretbox"

// formerShare is a share of CCF before 4.0.9 (CCF 5: src/node/secret_share.h). Synod only reads
// such shares: a recovery replaces them.
//
//	0   x, not zero
//	1   the values at x of 32 polynomials over GF(256), whose values at 0 are a key
//	33  a NaCl secretbox with this key and a nonce of zeros; its text begins with the wrapping key
type formerShare [formerSize]byte

const (
	formerBoxAt = 1 + Size
	formerSize  = formerBoxAt + secretbox.Overhead + 64
)

// formerAt returns the share at x that belongs to these shares. If they do not match each other,
// its key does not open its box.
func formerAt(shares []Share, x byte) formerShare {
	out := formerShare{x}
	copy(out[formerBoxAt:], shares[0].former[formerBoxAt:])
	for i := range shares {
		own := &shares[i].former
		over, under := byte(1), byte(1)
		for j := range shares {
			if other := shares[j].former[0]; i != j {
				over, under = times(over, x^other), times(under, own[0]^other)
			}
		}
		for range 7 { // the inverse of under is its 254th power
			under = times(under, under)
			over = times(over, under)
		}
		for k := 1; k < formerBoxAt; k++ {
			out[k] ^= times(over, own[k])
		}
	}
	return out
}

// times multiplies in the field of AES, in constant time.
func times(a, b byte) (product byte) {
	for range 8 {
		product ^= a & -(b & 1)
		a, b = a<<1^0x1b&-(a>>7), b>>1
	}
	return product
}

// unwrap decrypts a ledger secret with the share at 0. The error wraps ErrAuthentication.
func (s formerShare) unwrap(wrapped []byte) (*Secret, error) {
	text, ok := secretbox.Open(nil, s[formerBoxAt:], new([24]byte), (*[Size]byte)(s[1:]))
	if !ok {
		return nil, ErrAuthentication
	}
	return SecretFrom([Size]byte(text)).Unwrap(wrapped)
}
