package keeper

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"synod/client"
	"synod/internal/base/textfile"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/member/candidate"
	"synod/internal/store/wholefile"
)

// helperTestEvery is the time between two tests of a key helper. A KMS logs and bills each.
const helperTestEvery = time.Hour

// isInHelper reports whether an encryption key is in an HSM or a KMS.
func isInHelper(key crypto.Decrypter) bool {
	_, inMemory := key.(*rsa.PrivateKey)
	return key != nil && !inMemory
}

// writeEncryptionKey saves only the public half of a helper's key. The directory never names the
// helper: whoever can write to it could otherwise make the member run a command.
func (s *setup) writeEncryptionKey() error {
	key := s.plan.EncryptionKey
	if key == nil {
		return nil
	}
	private, inMemory := key.(*rsa.PrivateKey)
	if inMemory {
		text, err := anykey.PrivatePEM(private)
		if err != nil {
			return err
		}
		return s.writeIfAny(encryptionFile, text)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return err
	}
	err = s.writeIfAny(helperKeyFile, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	if err != nil {
		return err
	}
	err = wholefile.Remove(s.path(encryptionFile)) // the copy of an earlier set-up would be used instead
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// readEncryptionKey returns nil for a member without a share.
func (o Options) readEncryptionKey() (crypto.Decrypter, error) {
	file := o.path(encryptionFile)
	text, err := textfile.ReadPEM(file)
	if errors.Is(err, fs.ErrNotExist) {
		return o.readHelperKey()
	}
	if err != nil {
		return nil, err
	}
	key, err := anykey.Private(text)
	decrypter, _ := key.(crypto.Decrypter) // checkEncryptionKey reports a key of another kind
	return decrypter, textfile.Named(file, err)
}

func (o Options) readHelperKey() (crypto.Decrypter, error) {
	file := o.path(helperKeyFile)
	text, err := textfile.ReadPEM(file)
	if errors.Is(err, fs.ErrNotExist) || o.KeyHelper == nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	key, _ := identity.ParsePublicKeyPEM(text)
	public, ok := key.(*rsa.PublicKey)
	if !ok {
		return nil, fmt.Errorf("%s is not a public RSA key: run synod keeper setup again", file)
	}
	return o.KeyHelper(public)
}

// testHelper decrypts the member's share. Unlike a file, a helper can stop working unnoticed: a token is
// unplugged, a credential expires, or the members bind the shares.
func (k *Keeper) testHelper(ctx context.Context, cl *client.Client) error {
	if !isInHelper(k.encryptionKey) || time.Since(k.helperTested) < helperTestEvery {
		return nil
	}
	_, err := candidate.TryShare(ctx, cl, k.signer.ID(), k.encryptionKey)
	if errors.Is(err, candidate.ErrUnusableShare) {
		return refuse(delegation.RemedyHelper, "the key helper cannot decrypt the member's recovery share")
	}
	if err == nil {
		k.helperTested = time.Now()
	}
	return err
}
