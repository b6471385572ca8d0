package caller

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"synod/internal/crypto/trusted"
	"synod/internal/net/transport"
)

// responseMax bounds the body of a response in bytes. As JSON, a ledger's largest entry can take 6 MiB.
const responseMax = 7 << 20

// request is one call of an application.
type request struct {
	Service     []byte      `json:"service"`     // its certificate, DER
	Pin         string      `json:"pin"`         // SHA-256 of the service's key, in hex
	Certificate []byte      `json:"certificate"` // the user's, DER; empty for none
	Method      string      `json:"method"`
	URL         string      `json:"url"`
	Headers     [][2]string `json:"headers"`
	Body        []byte      `json:"body"`
}

type response struct {
	Status  int         `json:"status"`
	Headers http.Header `json:"headers"`
	Body    []byte      `json:"body"`
	Cut     bool        `json:"cut"` // the body is incomplete
}

// pageFunc is a function of the page.
type pageFunc func([]byte) ([]byte, error)

// call sends a request. exchange sends bytes to the node and returns the next ones from it. sign returns
// the user's signature of a message, in DER.
func call(ctx context.Context, r *request, exchange, sign pageFunc) (*response, error) {
	out, err := http.NewRequestWithContext(ctx, r.Method, r.URL, bytes.NewReader(r.Body))
	if err != nil {
		return nil, fmt.Errorf("nothing was sent: %w", err)
	}
	for _, h := range r.Headers {
		out.Header.Set(h[0], h[1])
	}
	conn, err := connect(ctx, r, exchange, sign)
	if err == nil {
		err = out.Write(conn)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was sent: %w", err)
	}
	in, err := http.ReadResponse(bufio.NewReader(conn), out) //nolint:bodyclose // Close would read an endless body; the page closes the tunnel
	if err != nil {
		return nil, fmt.Errorf("no response, but the application may have run the request: %w", err)
	}
	body, err := io.ReadAll(io.LimitReader(in.Body, responseMax+1))
	return &response{in.StatusCode, in.Header, body[:min(len(body), responseMax)], err != nil || len(body) > responseMax}, nil //nolint:nilerr // the page shows what has arrived, as incomplete
}

func connect(ctx context.Context, r *request, exchange, sign pageFunc) (*tls.Conn, error) {
	// The certificate came from the managed service. Only its key is pinned.
	service, err := x509.ParseCertificate(r.Service)
	if err != nil || trusted.Fingerprint(service) != r.Pin {
		return nil, errors.New("this browser has not pinned the service's identity")
	}
	roots := transport.ServiceRoots(service)
	config := &tls.Config{
		MinVersion:         tls.VersionTLS13, // earlier versions send the user's certificate unencrypted
		InsecureSkipVerify: true,             //nolint:gosec // verified below, except for the name: any node of the service will do
		VerifyConnection: func(s tls.ConnectionState) error {
			_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots})
			if err == nil {
				err = transport.CheckPinned(s.PeerCertificates[0], service)
			}
			if err != nil {
				return fmt.Errorf("the other side is no valid node of the pinned service: %w", err)
			}
			return nil
		},
	}
	if len(r.Certificate) > 0 {
		cert, err := x509.ParseCertificate(r.Certificate)
		if err != nil {
			return nil, fmt.Errorf("the user's certificate: %w", err)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: pageKey{cert.PublicKey, sign}}, nil
		}
	}
	conn := tls.Client(&tunnel{exchange: exchange}, config)
	return conn, conn.HandshakeContext(context.WithoutCancel(ctx))
}

// pageKey is a key of WebCrypto, which signs messages but no digests.
type pageKey struct {
	public crypto.PublicKey
	sign   pageFunc
}

// Public implements crypto.Signer.
func (k pageKey) Public() crypto.PublicKey { return k.public }

// Sign implements crypto.Signer. TLS 1.3 does not call it.
func (pageKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.ErrUnsupported
}

// SignMessage implements crypto.MessageSigner. In TLS 1.3, the curve determines the hash.
func (k pageKey) SignMessage(_ io.Reader, message []byte, _ crypto.SignerOpts) ([]byte, error) {
	return k.sign(message)
}

// tunnel is a connection that sends what was written when somebody reads.
type tunnel struct {
	net.Conn // nil: TLS only reads and writes, unless it is closed or cancelled
	exchange pageFunc
	in, out  []byte
}

// Write implements io.Writer.
func (t *tunnel) Write(b []byte) (int, error) {
	t.out = append(t.out, b...)
	return len(b), nil
}

// Read implements io.Reader.
func (t *tunnel) Read(b []byte) (n int, err error) {
	for len(t.in) == 0 && err == nil {
		t.in, err = t.exchange(t.out)
		t.out = nil
	}
	n = copy(b, t.in)
	t.in = t.in[n:]
	return n, err
}
