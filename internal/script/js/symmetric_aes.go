package js

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"

	"synod/internal/crypto/keywrap"
)

// aesInput has the arguments of encrypt or decrypt. The slices are the script's memory, and must not be written.
type aesInput struct {
	block                    cipher.Block
	iv, additionalData, data []byte
}

// aesModes has one direction of each mode, by name.
type aesModes map[string]func(aesInput) ([]byte, error)

var (
	encryptions = aesModes{"AES-GCM": encryptGCM, "AES-CBC": encryptCBC, "AES-KW": encryptKW}
	decryptions = aesModes{"AES-GCM": decryptGCM, "AES-CBC": decryptCBC, "AES-KW": decryptKW}
)

var (
	errDecrypt = errors.New("cannot decrypt: the data were changed, or the key or a parameter is wrong")
	// errUnused keeps a script from relying on a parameter that protects nothing.
	errUnused = errors.New("only AES-GCM has additional data, and AES-KW has no IV: pass an empty ArrayBuffer")
)

// crypt makes one pass over data that fit the script's heap, so it looks at the time limit only at the start.
func (v *vm) crypt(a args, modes aesModes) (value, bool) {
	name, views, ok := v.symmetricArgs(a, 5, 4)
	if !ok {
		return valExc, false
	}
	run, ok := modes[name]
	if !ok {
		return v.throw(rangeError, "unsupported mode, supported: AES-GCM, AES-CBC, AES-KW")
	}
	block, err := aes.NewCipher(views[0])
	if err != nil {
		return v.throw(rangeError, "the key has %d bytes, not 16, 24 or 32", len(views[0]))
	}
	in := aesInput{block: block, iv: views[1], additionalData: views[2], data: views[3]}
	w := work{v: v}
	w.add(len(in.iv) + len(in.additionalData) + len(in.data))
	return v.bufferOrError(run(in))
}

// gcmIVMin is the length of the shortest IV that crypto.subtle accepts on CCF's nodes.
const gcmIVMin = 8

func (in aesInput) gcm() (cipher.AEAD, error) {
	if len(in.iv) < gcmIVMin {
		return nil, fmt.Errorf("the IV has %d bytes, but AES-GCM needs %d or more: use 12", len(in.iv), gcmIVMin)
	}
	return cipher.NewGCMWithNonceSize(in.block, len(in.iv))
}

func encryptGCM(in aesInput) ([]byte, error) {
	gcm, err := in.gcm()
	if err != nil {
		return nil, err
	}
	return gcm.Seal(nil, in.iv, in.data, in.additionalData), nil //nolint:gosec // the script chooses the IV
}

func decryptGCM(in aesInput) ([]byte, error) {
	gcm, err := in.gcm()
	if err != nil {
		return nil, err
	}
	plain, err := gcm.Open(nil, in.iv, in.data, in.additionalData)
	if err != nil {
		return nil, errDecrypt
	}
	return plain, nil
}

func (in aesInput) checkCBC() error {
	if len(in.additionalData) > 0 {
		return errUnused
	}
	if len(in.iv) != aes.BlockSize {
		return fmt.Errorf("the IV has %d bytes, but AES-CBC needs %d", len(in.iv), aes.BlockSize)
	}
	return nil
}

func encryptCBC(in aesInput) ([]byte, error) {
	err := in.checkCBC()
	if err != nil {
		return nil, err
	}
	padding := aes.BlockSize - len(in.data)%aes.BlockSize
	out := slices.Concat(in.data, bytes.Repeat([]byte{byte(padding)}, padding)) //nolint:gosec // 1 to 16
	cipher.NewCBCEncrypter(in.block, in.iv).CryptBlocks(out, out)               //nolint:gosec // the script chooses the IV
	return out, nil
}

func decryptCBC(in aesInput) ([]byte, error) {
	err := in.checkCBC()
	if err != nil {
		return nil, err
	}
	if len(in.data) == 0 || len(in.data)%aes.BlockSize != 0 {
		return nil, fmt.Errorf("the data have %d bytes, but AES-CBC needs one or more blocks of %d", len(in.data), aes.BlockSize)
	}
	out := make([]byte, len(in.data))
	cipher.NewCBCDecrypter(in.block, in.iv).CryptBlocks(out, in.data)
	padding, ok := paddingOf(out[len(out)-aes.BlockSize:])
	if !ok {
		return nil, errDecrypt
	}
	return out[:len(out)-padding], nil
}

// paddingOf checks the padding of the last block (RFC 5652, section 6.3), in a time that does not depend on it.
func paddingOf(block []byte) (int, bool) {
	last := block[len(block)-1]
	length := int(last)
	ok := subtle.ConstantTimeLessOrEq(1, length) & subtle.ConstantTimeLessOrEq(length, len(block))
	for i, b := range block {
		isPadding := subtle.ConstantTimeLessOrEq(len(block)-i, length)
		ok &= subtle.ConstantTimeSelect(isPadding, subtle.ConstantTimeByteEq(b, last), 1)
	}
	return length, ok == 1
}

func encryptKW(in aesInput) ([]byte, error) {
	if len(in.iv)+len(in.additionalData) > 0 {
		return nil, errUnused
	}
	return keywrap.WrapUnpadded(in.block, in.data)
}

func decryptKW(in aesInput) ([]byte, error) {
	if len(in.iv)+len(in.additionalData) > 0 {
		return nil, errUnused
	}
	return keywrap.UnwrapUnpadded(in.block, in.data)
}
