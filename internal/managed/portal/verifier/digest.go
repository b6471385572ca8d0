//go:build js && wasm

package main

import (
	"encoding/hex"
	"syscall/js"

	"synod/internal/ledgerapp/wire"
)

// startDigest hashes a file piece by piece, which WebCrypto cannot do. Its argument is the salt, or undefined.
func startDigest(_ js.Value, args []js.Value) any {
	var salt []byte
	if given := args[0]; !given.IsUndefined() {
		salt = make([]byte, given.Length())
		js.CopyBytesToGo(salt, given)
	}
	hasher := wire.NewFileHasher(salt)
	// The caller passes the same array with each piece. Go keeps any array that it has seen until its own garbage
	// collector runs, which is almost never here: new arrays would add up to the whole file.
	var buffer []byte
	write := js.FuncOf(func(_ js.Value, piece []js.Value) any {
		array, size := piece[0], piece[1].Int()
		if size > len(buffer) {
			buffer = make([]byte, size)
		}
		copied := js.CopyBytesToGo(buffer[:size], array)
		_, _ = hasher.Write(buffer[:copied]) // never fails
		return nil
	})
	finish := js.FuncOf(func(js.Value, []js.Value) any {
		digest := hasher.Digest()
		return encode(map[string]string{"hex": hex.EncodeToString(digest.Value[:]), "contents": digest.Contents()})
	})
	return map[string]any{"write": write, "finish": finish}
}

// notarized says how an entry records a file.
type notarized struct {
	Salted bool `json:"salted"`
}

// notarizedBy returns nil unless the entry has the digest of a file.
func notarizedBy(e *wire.Entry) *notarized {
	if e == nil {
		return nil
	}
	digest, ok := wire.FileDigestIn(e.Contents)
	if !ok {
		return nil
	}
	return &notarized{Salted: digest.Kind == wire.SaltedDigest}
}
