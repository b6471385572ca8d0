package keywrap

import (
	"crypto/cipher"
	"crypto/subtle"
	"fmt"
	"slices"
)

// defaultInitial is the initial value of RFC 3394, section 2.2.3.1.
const defaultInitial = "\xa6\xa6\xa6\xa6\xa6\xa6\xa6\xa6"

// WrapUnpadded encrypts target with AES-KW (RFC 3394). block is AES with the wrapping key.
func WrapUnpadded(block cipher.Block, target []byte) ([]byte, error) {
	if !fitsUnpadded(len(target)) {
		return nil, fmt.Errorf("the key to be wrapped has %d bytes, not a multiple of 8 from 16 to %d", len(target), TargetMax)
	}
	out := slices.Concat([]byte(defaultInitial), target)
	wrapBlocks(block, out)
	return out, nil
}

// UnwrapUnpadded decrypts a result of WrapUnpadded.
func UnwrapUnpadded(block cipher.Block, wrapped []byte) ([]byte, error) {
	if !fitsUnpadded(len(wrapped) - semiblock) {
		return nil, fmt.Errorf("the wrapped key has %d bytes, not a multiple of 8 from 24 to %d", len(wrapped), TargetMax+semiblock)
	}
	out := slices.Clone(wrapped)
	unwrapBlocks(block, out)
	if subtle.ConstantTimeCompare(out[:semiblock], []byte(defaultInitial)) != 1 {
		clear(out)
		return nil, errIntegrity
	}
	return out[semiblock:], nil
}

func fitsUnpadded(size int) bool {
	return size >= 2*semiblock && size <= TargetMax && size%semiblock == 0
}
