package pemfile

import (
	"crypto"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/store/keyfile"
)

// Key is a member's or a user's certificate, with the way to its private keys. The methods that need
// a private key may ask for a passphrase, or run a key helper.
type Key struct {
	redact.Struct

	Name        string // as in --as
	Certificate *x509.Certificate

	ring     *Keyring
	files    keyfile.Files
	certFile string
	chain    []byte  // the content of certFile
	helper   *helper // nil until one is needed
}

// ID returns the ID of the member.
func (k *Key) ID() synod.MemberID { return identity.MemberIDOf(k.Certificate.Raw) }

// CertificatePEM returns the certificate, and nothing else of its file.
func (k *Key) CertificatePEM() string { return identity.CertPEM(k.Certificate.Raw) }

func equal(a, b crypto.PublicKey) bool {
	key, ok := a.(interface{ Equal(crypto.PublicKey) bool })
	return ok && key.Equal(b)
}

// lacks reports whether one of the key's files is missing. If there is only one file, it reports whether
// that has no block of a kind.
func (k *Key) lacks(file, kind string) bool {
	text, err := k.ring.read(file)
	return errors.Is(err, fs.ErrNotExist) || (file == k.files.Certificate && len(blocksOf(text, kind)) == 0)
}

// Private returns the private key of the certificate: from its file, or else from its key helper.
func (k *Key) Private() (crypto.Signer, error) {
	missing := k.lacks(k.files.Key, "PRIVATE KEY")
	if missing {
		err := k.findHelper()
		if err != nil {
			return nil, err
		}
		if k.helper != nil {
			return k.helperSigner()
		}
	}
	key, err := k.ring.findPrivate(k.files.Key, func(public crypto.PublicKey) bool { return equal(public, k.Certificate.PublicKey) })
	switch {
	case missing:
		return nil, hint.Add(fmt.Errorf("read private key: %w", err),
			"if the key is in an HSM or a KMS, name its helper on this machine: synod member check-key --as "+hint.Quote(k.Name)+" --key-helper COMMAND")
	case errors.Is(err, errNotInFile):
		return nil, fmt.Errorf("read certificate of %s: %s: the private key does not belong to the certificate: pass the files that were made together", k.files.Key, k.certFile)
	case err != nil:
		return nil, fmt.Errorf("read private key: %w", err)
	}
	return key, nil
}

// IsInTheClear reports whether Private needs neither a passphrase nor a key helper.
func (k *Key) IsInTheClear() bool {
	text, _ := k.ring.read(k.files.Key) // a missing file has no key
	_, err := anykey.Private(text)
	return err == nil
}

// ClientCertificate returns the option with which a client shows the certificate in TLS.
func (k *Key) ClientCertificate() (client.Option, error) {
	private, err := k.Private()
	if err != nil {
		return nil, err
	}
	return client.WithClientKey(k.chain, private), nil
}

// Signer returns the signer of governance messages and of signed requests.
func (k *Key) Signer() (client.Signer, error) {
	id, public, err := client.MemberOf([]byte(k.CertificatePEM()))
	if err != nil {
		return nil, fmt.Errorf("keys of %s: %w", k.Name, err)
	}
	private, err := k.Private()
	if err != nil {
		return nil, err
	}
	return &signer{id: id, curve: public.Curve, key: private}, nil
}

type signer struct {
	redact.Struct

	id    synod.MemberID
	curve elliptic.Curve
	key   crypto.Signer
}

func (s *signer) ID() synod.MemberID    { return s.id }
func (s *signer) Curve() elliptic.Curve { return s.curve }

func (s *signer) SignDigest(digest []byte) ([]byte, error) {
	return s.key.Sign(rand.Reader, digest, nil)
}
