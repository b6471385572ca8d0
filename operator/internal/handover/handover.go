// Package handover sends one file from the operator to a pod that it has started for this.
//
// Both ends have the same key, which serves only this one file, and accept no other. The key is in a ConfigMap, so it
// only keeps the rest of the cluster out. Whoever uses the file must verify it.
package handover

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"synod/internal/base/progress"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

const (
	// name is in the certificate of both ends.
	name = "handover"
	// handshakeMax is how long a caller may keep the pod from accepting the next one.
	handshakeMax = 10 * time.Second
)

// NewKey returns a key with its certificate, PEM.
func NewKey(now time.Time) ([]byte, error) {
	key, err := identity.NewKey(identity.Secp256r1)
	if err != nil {
		return nil, err
	}
	certificate, err := identity.SelfSigned(key, identity.SelfSignedRequest{
		Subject: "CN=" + name, SANs: []string{identity.SANOf(name)}, NotBefore: now.AddDate(0, 0, -1), Days: 2, // the machines' clocks differ
	})
	if err != nil {
		return nil, err
	}
	text, err := identity.KeyPEM(key)
	return []byte(text + identity.CertPEM(certificate)), err
}

func configOf(key []byte) (*tls.Config, error) {
	own, err := tls.X509KeyPair(key, key)
	if err != nil {
		return nil, fmt.Errorf("key of the handover: %w", err)
	}
	only := x509.NewCertPool()
	only.AddCert(own.Leaf)
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		ServerName: name, RootCAs: only, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: only,
	}, nil
}

// Send sends a file, and waits until the other end has stored it. It closes conn.
func Send(ctx context.Context, conn net.Conn, key []byte, path string) error {
	defer conn.Close() //nolint:errcheck // the receipt shows what has arrived
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	config, err := configOf(key)
	if err != nil {
		return err
	}
	f, err := os.Open(path) //nolint:gosec // the operator's own file
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read
	secure := tls.Client(conn, config)
	_, err = io.Copy(secure, progress.Begin(ctx, "sending the file", 0).Reader(f))
	if err != nil {
		return err
	}
	_, err = io.ReadFull(secure, make([]byte, 1))
	return err
}

// Receive stores the file of the first caller that has the key. It closes l.
func Receive(ctx context.Context, l net.Listener, key []byte, path string, size int64) error {
	defer l.Close() //nolint:errcheck // it has no data
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	config, err := configOf(key)
	if err != nil {
		return err
	}
	for {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		secure := tls.Server(conn, config)
		greeting, cancel := context.WithTimeout(ctx, handshakeMax)
		err = secure.HandshakeContext(greeting)
		cancel()
		if err == nil {
			return store(ctx, secure, path, size)
		}
		_ = conn.Close() // a stranger, such as a probe
	}
}

func store(ctx context.Context, conn net.Conn, path string, size int64) error {
	defer conn.Close() //nolint:errcheck // the file is stored by then
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	err := wholefile.WriteFunc(path, 0o600, func(f *os.File) error {
		_, err := io.CopyN(f, progress.Begin(ctx, "receiving the file", size).Reader(conn), size)
		return err
	})
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte{1})
	return err
}
