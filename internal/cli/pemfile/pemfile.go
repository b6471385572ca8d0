package pemfile

import (
	"crypto/elliptic"
	"crypto/rsa"
	"errors"
	"fmt"
	"os"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/store/keyfile"
)

// Read reads a file with keys or certificates, and returns the part that is to be sent.
// Whatever else is in the file, such as a private key beside its certificate, stays here.
func Read(file string, part func([]byte) (string, error)) (string, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return "", err
	}
	out, err := part(text)
	return out, textfile.Named(file, err)
}

// Leaf returns a certificate without its chain.
func Leaf(text []byte) (string, error) {
	cert, err := anykey.Leaf(text)
	if err != nil {
		return "", err
	}
	return identity.CertPEM(cert.Raw), nil
}

// MemberLeaf is Leaf for a member, whose key must be able to sign ballots.
func MemberLeaf(text []byte) (string, error) {
	cert, err := Leaf(text)
	if err != nil {
		return "", err
	}
	_, key, err := client.MemberOf([]byte(cert))
	if err == nil && MemberCurves[key.Params().Name] == nil {
		err = fmt.Errorf("the key is on the curve %s: members need P-256, P-384 or P-521", key.Params().Name)
	}
	return cert, err
}

// MemberCurves are the curves that members' keys may have.
var MemberCurves = map[string]elliptic.Curve{
	"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521(),
}

// EncryptionKey returns the public key for a member's recovery share.
func EncryptionKey(text []byte) (string, error) {
	public, err := anykey.Public(text)
	if err != nil {
		return "", err
	}
	key, _ := identity.ParsePublicKeyPEM(public) // nil for a kind that Go lacks
	if _, ok := key.(*rsa.PublicKey); !ok {
		return "", errors.New("the encryption key is not an RSA key; make one with: openssl genrsa -out key.pem 2048 && openssl pkey -in key.pem -pubout -out public.pem")
	}
	return string(public), nil
}

// Certificates returns all certificates of a text.
func Certificates(text []byte) (string, error) {
	certs := identity.OnlyCerts(text)
	if certs == "" {
		return "", errors.New("no PEM block of type CERTIFICATE")
	}
	return certs, nil
}

// readPair reads the files that --as names.
func readPair(certFile, keyFile string) (cert, key []byte, err error) {
	cert, key, err = keyfile.ReadPair(certFile, keyFile)
	if errors.Is(err, os.ErrNotExist) {
		err = hint.Add(err, "--as is the part of the file names before _cert.pem and _privk.pem, for instance keys/member0")
	}
	return cert, key, err
}

// ReadUser reads the certificate that a person shows as a user, and the key.
func ReadUser(name string) (cert, key []byte, err error) {
	_, keyFile := keyfile.Names(name)
	return readPair(keyfile.UserCertificate(name), keyFile)
}

// ReadSigner reads a member's certificate and key.
func ReadSigner(name string) (*client.KeySigner, error) {
	cert, key, err := readPair(keyfile.Names(name))
	if err != nil {
		return nil, err
	}
	s, err := client.NewKeySigner(cert, key)
	if err != nil {
		return nil, fmt.Errorf("keys of %s: %w", name, err)
	}
	return s, nil
}

// ReadClientCertificate reads the client certificate of a name, if there is one.
func ReadClientCertificate(name string) ([]client.Option, error) {
	if name == "" {
		return nil, nil
	}
	cert, key, err := readPair(keyfile.Names(name))
	if err != nil {
		return nil, err
	}
	return []client.Option{client.WithClientCertificate(cert, key)}, nil
}

// CertificateDigest returns the SHA-256 of a certificate in hex: the ID of a member or a user.
func CertificateDigest(certPEM []byte) (string, error) {
	cert, err := textfile.Certificate(certPEM)
	if err != nil {
		return "", err
	}
	return sha256hex.Sum(cert.Raw), nil
}
