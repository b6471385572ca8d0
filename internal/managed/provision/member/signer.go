package member

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"encoding/asn1"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"synod"
	"synod/client"
	"synod/internal/crypto/anykey"
	"synod/internal/store/wholefile"
)

const (
	// signCommandMax bounds the time in which a command must return a signature.
	signCommandMax = time.Minute
	// handOffMax is how long to wait for a signature in the HandOff directory. After that, the step
	// is retried with a new digest.
	handOffMax = 10 * time.Minute
	// signatureMax bounds a signature, in bytes: the largest is 139 as DER.
	signatureMax = 1024
	handOffPoll  = 200 * time.Millisecond
)

// publicKey has the methods that all signers share.
type publicKey struct {
	id    synod.MemberID
	curve elliptic.Curve
}

// ID implements client.Signer.
func (k publicKey) ID() synod.MemberID { return k.id }

// Curve implements client.Signer.
func (k publicKey) Curve() elliptic.Curve { return k.curve }

func publicKeyOf(certPEM []byte) (publicKey, error) {
	id, key, err := client.MemberOf(certPEM)
	if err != nil {
		return publicKey{}, fmt.Errorf("operator: %w", err)
	}
	return publicKey{id, key.Curve}, nil
}

// tlsCertificate returns a certificate for TLS connections whose key is used by a signer.
func tlsCertificate(certPEM []byte, signer client.Signer) (*tls.Certificate, error) {
	_, key, err := client.MemberOf(certPEM)
	if err != nil {
		return nil, fmt.Errorf("operator: %w", err)
	}
	leaf, err := anykey.Leaf(certPEM) // the one whose key MemberOf returns
	if err != nil {
		return nil, fmt.Errorf("operator: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: &tlsKey{key, signer}}, nil
}

// tlsKey is a crypto.Signer that signs with a client.Signer.
type tlsKey struct {
	key    *ecdsa.PublicKey
	signer client.Signer
}

// Public implements crypto.Signer.
func (k *tlsKey) Public() crypto.PublicKey { return k.key }

// Sign implements crypto.Signer. The signature is ASN.1 DER.
func (k *tlsKey) Sign(_ io.Reader, digest []byte, _ crypto.SignerOpts) ([]byte, error) {
	signature, err := k.signer.SignDigest(digest)
	if err != nil || ecdsa.VerifyASN1(k.key, digest, signature) {
		return signature, err
	}
	half := len(signature) / 2 // of r‖s
	der, err := asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(signature[:half]), new(big.Int).SetBytes(signature[half:])})
	if err != nil || !ecdsa.VerifyASN1(k.key, digest, der) {
		return nil, errors.New("the operator's signature does not match its certificate")
	}
	return der, nil
}

// commandSigner signs with a command, for example one that uses a key store. The command reads the
// digest from its standard input, and writes the signature to its standard output. Both are raw
// bytes; the signature is ASN.1 DER, or r followed by s.
type commandSigner struct {
	publicKey
	command []string
}

// SignDigest implements client.Signer.
func (s *commandSigner) SignDigest(digest []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), signCommandMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.command[0], s.command[1:]...) //nolint:gosec // from the server's configuration
	var errs bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(digest), &errs
	signature, err := cmd.Output()
	if err != nil {
		const shown = 200 // bytes
		return nil, fmt.Errorf("the operator's signing command: %w: %s", err, bytes.TrimSpace(errs.Bytes()[:min(errs.Len(), shown)]))
	}
	if len(signature) == 0 || len(signature) > signatureMax {
		return nil, fmt.Errorf("the operator's signing command returned %d bytes instead of a signature", len(signature))
	}
	return signature, nil
}

// handOffSigner writes digests to a directory, and waits for signatures there. <digest>.digest has
// the digest as bytes. Its signature must be written to <digest>.signature.
type handOffSigner struct {
	publicKey
	dir  string
	wait time.Duration
}

// SignDigest implements client.Signer.
func (s *handOffSigner) SignDigest(digest []byte) ([]byte, error) {
	if err := wholefile.MkdirAll(s.dir, 0o700); err != nil {
		return nil, fmt.Errorf("write digest for the operator's signature: %w", err)
	}
	name := filepath.Join(s.dir, hex.EncodeToString(digest))
	if err := wholefile.Write(name+".digest", digest, 0o600); err != nil {
		return nil, err
	}
	defer func() {
		_ = os.Remove(name + ".digest") // a file that stays does no harm
		_ = os.Remove(name + ".signature")
	}()
	for deadline := time.Now().Add(s.wait); time.Now().Before(deadline); time.Sleep(handOffPoll) {
		signature, err := os.ReadFile(name + ".signature") //nolint:gosec // a file in the server's own directories
		if err == nil && len(signature) > 0 && len(signature) <= signatureMax {
			return signature, nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the operator's signature: %w", err)
		}
	}
	return nil, fmt.Errorf("%s.digest was not signed within %v: write its signature to %s.signature", name, s.wait, name)
}
