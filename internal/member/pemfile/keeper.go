package pemfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/trust/evidence"
)

// KeeperFile is what a member hands to those who run its keeper; see docs/reference/formats/keepers.md.
type KeeperFile struct {
	redact.Struct

	Member        synod.MemberID
	Key           *ecdsa.PrivateKey // the keeper's
	EncryptionKey crypto.Decrypter  // the member's; nil if it has none
	Trust         *evidence.Policy
	TrustText     []byte
}

// OpenKeeperFile reads such a file, and asks for its passphrase.
func (r *Keyring) OpenKeeperFile(file string) (*KeeperFile, error) {
	text, err := r.read(file)
	if err != nil {
		return nil, err
	}
	blocks := blocksOf(text, "SYNOD TRUST FILE")
	if len(blocks) != 1 {
		return nil, hint.Add(fmt.Errorf("%s is not a keeper's file", file), "the member makes one in the portal, with Set up a keeper. For a member's key file, pass --as")
	}
	f := &KeeperFile{TrustText: blocks[0].Bytes}
	f.Trust, err = evidence.ParsePolicy(f.TrustText)
	if err == nil && f.Trust.Consortium == nil {
		err = errors.New("it names no members")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: the trust file: %w", file, err)
	}
	member, err := anykey.Leaf(text)
	if err != nil {
		return nil, textfile.Named(file, err)
	}
	f.Member = identity.MemberIDOf(member.Raw)
	key, err := r.findPrivate(file, func(public crypto.PublicKey) bool {
		_, ok := public.(*ecdsa.PublicKey)
		return ok && !equal(public, member.PublicKey)
	})
	if errors.Is(err, errNotInFile) {
		return nil, fmt.Errorf("%s has no keeper's key: ask the member for a new file", file)
	}
	if err != nil {
		return nil, err
	}
	if !r.isAuthentic(text) {
		return nil, fmt.Errorf("%s is not the file that was made with this passphrase, so somebody may have changed it: ask the member for a new file", file)
	}
	f.Key, _ = key.(*ecdsa.PrivateKey)
	f.EncryptionKey, err = r.Decrypter(file)
	if errors.Is(err, errNotInFile) {
		return f, nil
	}
	return f, err
}

// isAuthentic reports whether the last block is the MAC of all others, under a passphrase that has opened a key.
// The encryption alone would let whoever carries the file exchange the trust file or the certificate.
func (r *Keyring) isAuthentic(text []byte) bool {
	const macType = "SYNOD MAC"
	content, _, _ := bytes.Cut(text, []byte("-----BEGIN "+macType))
	for _, passphrase := range r.passphrases {
		mac := hmac.New(sha256.New, passphrase)
		mac.Write(content)
		want := pem.EncodeToMemory(&pem.Block{Type: macType, Bytes: mac.Sum(nil)})
		if hmac.Equal(text[len(content):], want) {
			return true
		}
	}
	return false
}
