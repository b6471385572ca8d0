package member

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/base/redact"
	"synod/internal/consortium/genesis"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/wholefile"
)

// Operator is the operator member, as which this server acts in every network. It may do only what is
// needed to run nodes: see constitutions/managed.
type Operator struct {
	redact.Struct

	cert              string // PEM
	encryptionPub     string // PEM, for networks whose members have no encryption keys
	encryptionKeyFile string
	signer            client.Signer
	// tls is the certificate for connections to nodes. It is nil if people sign by hand-off: no node
	// waits for them.
	tls *tls.Certificate
	// polling has the certificate with which nodes know this server's own reads. It is empty without tls,
	// and with pollingErr.
	polling    []client.Option
	pollingErr error
	dial       func(ctx context.Context, network, address string) (net.Conn, error)
}

// Options select the operator's key.
type Options struct {
	// Dir has the files cert.pem, key.pem, enc_key.pem and enc_pubk.pem. Load creates
	// missing files. With Command or HandOff, key.pem is not used, and cert.pem must exist.
	Dir string
	// Command is the command line that signs digests.
	Command []string
	// HandOff is a directory for digests that somebody signs by other means.
	HandOff string
	// Dial connects to nodes; nil is the network of this process.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Load reads the operator's certificate and keys. It returns an error if other users can
// read key.pem.
func Load(o Options, now func() time.Time) (*Operator, error) {
	if err := wholefile.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("directory of the operator: %w", err)
	}
	path := func(name string) string { return filepath.Join(o.Dir, name) }
	elsewhere := len(o.Command) > 0 || o.HandOff != ""
	if err := makeOperator(path, elsewhere, now); err != nil {
		return nil, err
	}
	op := &Operator{encryptionKeyFile: path("enc_key.pem"), dial: o.Dial}
	cert, err := wholefile.Read(path("cert.pem"))
	if err != nil {
		return nil, fmt.Errorf("operator's certificate: %w", err)
	}
	leaf, err := anykey.Leaf(cert)
	if err != nil {
		return nil, fmt.Errorf("operator's certificate: %s: %w", path("cert.pem"), err)
	}
	cert = []byte(identity.CertPEM(leaf.Raw))
	pub, err := wholefile.Read(path("enc_pubk.pem"))
	if err != nil {
		return nil, fmt.Errorf("operator's encryption key: %w", err)
	}
	op.cert, op.encryptionPub = string(cert), string(pub)
	key, err := publicKeyOf(cert)
	if err != nil {
		return nil, err
	}
	switch {
	case len(o.Command) > 0:
		op.signer = &commandSigner{key, o.Command}
	case o.HandOff != "":
		op.signer = &handOffSigner{key, o.HandOff, handOffMax}
	default:
		private, err := readPrivate(path("key.pem"))
		if err != nil {
			return nil, err
		}
		if op.signer, err = client.NewKeySigner(cert, private); err != nil {
			return nil, fmt.Errorf("operator: %w", err)
		}
	}
	if _, byHand := op.signer.(*handOffSigner); !byHand {
		if op.tls, err = tlsCertificate(cert, op.signer); err != nil {
			return nil, err
		}
		op.polling, op.pollingErr = pollingOf(op.signer, cert, now())
	}
	return op, nil
}

// pollingOf makes a poller. Reads with the operator's own certificate would have its rights, also those
// that the portal passes on.
func pollingOf(signer client.Signer, certPEM []byte, now time.Time) ([]client.Option, error) {
	id, public, err := client.MemberOf(certPEM)
	if err != nil {
		return nil, err
	}
	cert, key, err := identity.NewPoller(id, &tlsKey{public, signer}, now)
	if err != nil {
		return nil, err
	}
	return []client.Option{client.WithClientCertificate([]byte(cert), []byte(key))}, nil
}

// Polling returns the options for a client that watches a network. Nodes leave its reads out of their logs
// and metrics. It has no rights.
func (op *Operator) Polling() []client.Option { return slices.Clip(op.polling) }

// Dial returns a client that watches the service with a certificate. It accepts expired certificates,
// because the server must still be able to renew them.
func (op *Operator) Dial(address, certificate string, more ...client.Option) (*client.Client, error) {
	own := []client.Option{client.WithServiceCertificate([]byte(certificate)), client.WithExpiredCertificates(), client.WithoutProxy(), client.WithDialer(op.dial)}
	return client.Dial("https://"+address, slices.Concat(own, op.polling, more)...)
}

// WarnUnlessPolling logs a warning if the certificate for Polling could not be made.
func (op *Operator) WarnUnlessPolling(log *slog.Logger) {
	if op.pollingErr != nil {
		log.Warn("the nodes' logs and metrics will show this server's own reads until its next start", "err", op.pollingErr.Error())
	}
}

// TLS returns the certificate with which the operator member authenticates to nodes by mTLS. It is nil if
// people sign by hand-off.
func (op *Operator) TLS() *tls.Certificate { return op.tls }

// MAC returns the HMAC-SHA-256 of a record that this server keeps in a place that others can write. Each
// purpose has its own key. It derives from the encryption key, because the signing key may be elsewhere.
func (op *Operator) MAC(purpose string, record []byte) ([]byte, error) {
	secret, err := readPrivate(op.encryptionKeyFile)
	if err != nil {
		return nil, err
	}
	if len(secret) < sha256.Size {
		return nil, fmt.Errorf("%s has only %d bytes: restore the operator's keys", op.encryptionKeyFile, len(secret))
	}
	key, err := hkdf.Key(sha256.New, secret, nil, purpose, sha256.Size)
	if err != nil {
		return nil, err
	}
	h := hmac.New(sha256.New, key)
	h.Write(record)
	return h.Sum(nil), nil
}

// makeOperator creates missing files. It writes the certificate last: without a certificate, the
// next start creates a new key too.
func makeOperator(path func(string) string, elsewhere bool, now func() time.Time) error {
	if _, err := os.Stat(path("enc_pubk.pem")); errors.Is(err, fs.ErrNotExist) {
		key, pub, err := identity.NewEncryptionKey()
		if err != nil {
			return fmt.Errorf("make the operator's encryption key: %w", err)
		}
		if err := wholefile.Write(path("enc_key.pem"), []byte(key), 0o600); err != nil {
			return err
		}
		if err := wholefile.Write(path("enc_pubk.pem"), []byte(pub), 0o644); err != nil {
			return err
		}
	}
	_, err := os.Stat(path("cert.pem"))
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if elsewhere {
		return fmt.Errorf("operator certificate missing: %s. Copy it there from where the operator's key is", path("cert.pem"))
	}
	p, err := identity.NewMember(genesis.OperatorName, identity.Secp384r1, now())
	if err != nil {
		return fmt.Errorf("make the operator's key: %w", err)
	}
	if err := wholefile.Write(path("key.pem"), []byte(p.KeyPEM), 0o600); err != nil {
		return err
	}
	return wholefile.Write(path("cert.pem"), []byte(p.CertPEM), 0o644)
}

func readPrivate(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("private key: %w", err)
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("private key %s can be read by others (%04o): set its mode to 0600", name, info.Mode().Perm())
	}
	return wholefile.Read(name)
}

// ID returns the operator's member ID.
func (op *Operator) ID() synod.MemberID { return op.signer.ID() }

// GenesisMember returns the operator as an initial member. It gets a recovery share only if no
// other member can have one.
func (op *Operator) GenesisMember(withShare bool) driver.GenesisMember {
	m := driver.GenesisMember{Certificate: op.cert, Data: json.RawMessage(genesis.OperatorData)}
	if withShare {
		m.EncryptionKey = op.encryptionPub
	}
	return m
}
