package pemfile

import (
	"crypto"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
)

// privateKeysMax is the number of private keys that one file may have. Each costs a run of the KDF.
const privateKeysMax = 4

// readPEM is textfile.ReadPEM for a person's key, whose conversion should keep its passphrase.
func readPEM(file string) ([]byte, error) {
	content, err := textfile.ReadBytes(file, textfile.SizeMax)
	if err != nil {
		return nil, err
	}
	text, err := textfile.PEM(content)
	format, ok := errors.AsType[*textfile.FormatError](err)
	if ok { // servers need -nodes, but a person's key can keep its passphrase
		err = &textfile.FormatError{Cause: format.Cause, Command: strings.ReplaceAll(format.Command, " -nodes", "")}
	}
	return text, textfile.Named(file, err)
}

// blocksOf returns the blocks whose type ends with kind.
func blocksOf(text []byte, kind string) []*pem.Block {
	var blocks []*pem.Block
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if strings.HasSuffix(block.Type, kind) {
			blocks = append(blocks, block)
		}
	}
	return blocks
}

// errNotInFile says that a file has private keys, but not the wanted one.
var errNotInFile = errors.New("the file has other keys")

// findPrivate returns the first private key of a file that is wanted.
func (r *Keyring) findPrivate(file string, wanted func(crypto.PublicKey) bool) (crypto.Signer, error) {
	text, err := r.read(file)
	if err != nil {
		return nil, err
	}
	blocks := blocksOf(text, "PRIVATE KEY")
	if len(blocks) == 0 {
		_, err = anykey.Private(text) // says what the file is instead
		return nil, textfile.Named(file, err)
	}
	for i, block := range blocks {
		if i == privateKeysMax {
			return nil, fmt.Errorf("%s has %d private keys: keep only those of one member or user", file, len(blocks))
		}
		key, err := r.openBlock(file, block)
		if err != nil {
			return nil, err
		}
		if wanted(key.Public()) {
			return key, nil
		}
	}
	return nil, errNotInFile
}

func (r *Keyring) openBlock(file string, block *pem.Block) (crypto.Signer, error) {
	switch {
	case strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
		return nil, textfile.Named(file, reencrypt("the key has OpenSSL's traditional encryption, which is weak"))
	case block.Type != encryptedType:
		key, err := anykey.Private(pem.EncodeToMemory(block))
		return key, textfile.Named(file, err)
	}
	return r.unlocked.get(string(block.Bytes), func() (crypto.Signer, error) {
		err := checkEncrypted(block.Bytes)
		if err != nil {
			return nil, textfile.Named(file, err)
		}
		return r.unlock(file, block.Bytes)
	})
}
