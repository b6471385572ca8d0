package model

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"

	"synod/internal/store/wholefile"
)

// sealKeySize is the size of the key that encrypts columns of the store, in bytes: AES-256.
const sealKeySize = 32

// OpenKey reads the key in the file at path. If the file does not exist, it creates a key with mode
// 0600, and returns it only when it is completely on disk: without its key, encrypted data would be
// lost.
func OpenKey(path string) ([sealKeySize]byte, error) {
	var key [sealKeySize]byte
	text, err := wholefile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		rand.Read(key[:]) //nolint:errcheck // never fails
		text, err = key[:], wholefile.Write(path, key[:], 0o600)
	}
	if err != nil {
		return key, fmt.Errorf("key file: %w", err)
	}
	if len(text) != sealKeySize {
		return key, fmt.Errorf("key file has the wrong size: %s: %d bytes instead of %d. Restore the original file", path, len(text), sealKeySize)
	}
	copy(key[:], text)
	return key, nil
}

func openSeal(path string) (cipher.AEAD, error) {
	key, err := OpenKey(path)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// keepPrivate creates the file of a store before SQLite opens it, so that only its owner can read
// it. SQLite gives its additional files the same mode. keepPrivate also removes the permissions of
// other users from existing files.
func keepPrivate(path string) error {
	err := wholefile.InPlace(path, os.O_RDWR, 0o600, func(*os.File) error { return nil })
	if err != nil {
		return err
	}
	for _, name := range []string{path, path + "-wal", path + "-shm", path + ".key"} {
		info, err := os.Stat(name)
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			err = os.Chmod(name, info.Mode().Perm()&0o700)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// seal encrypts plain for one place in the store, which where names. unseal rejects the result in
// any other place.
func (s *Store) seal(where string, plain []byte) []byte {
	return s.aead.Seal(nil, nil, plain, []byte(where)) //nolint:gosec // the cipher chooses a random nonce
}

func (s *Store) unseal(where string, sealed []byte) ([]byte, error) {
	plain, err := s.aead.Open(nil, nil, sealed, []byte(where))
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt %s: the key file belongs to another store, or the store was changed: %w", where, err)
	}
	return plain, nil
}

// Redact removes the parts of an address that may be secret: user, password, query and fragment.
func Redact(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	if u.User != nil {
		u.User = url.User("redacted")
	}
	if u.RawQuery != "" {
		u.RawQuery = "redacted"
	}
	u.Fragment = ""
	return u.String()
}
