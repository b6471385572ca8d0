package caller

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// TestTunnelCannotReadOrChangeCalls: who carries the bytes can neither read nor change them, nor lead them to another service.
func TestTunnelCannotReadOrChangeCalls(t *testing.T) {
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "secret for %d", len(r.TLS.PeerCertificates)) //nolint:gosec // the test's own server
	}))
	node.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	node.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)
	node.StartTLS()
	defer node.Close()
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"secret"}}
	user, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		service        []byte
		pinned         crypto.PublicKey
		changes, signs bool
		want           string
	}{
		{node.Certificate().Raw, node.Certificate().PublicKey, false, true, "secret for 1"},
		{node.Certificate().Raw, node.Certificate().PublicKey, true, true, "no response"},
		{user, key.Public(), false, false, "nothing was sent: the other side is no valid node"},
		{node.Certificate().Raw, key.Public(), false, false, "nothing was sent: this browser has not pinned"},
	} {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", node.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		var carried []byte
		signed := false
		spki, _ := x509.MarshalPKIXPublicKey(c.pinned)
		resp, err := call(t.Context(), &request{Service: c.service, Pin: fmt.Sprintf("%x", sha256.Sum256(spki)), Certificate: user, Method: "POST", URL: "https://node/app/secret", Body: []byte("secret")},
			func(out []byte) ([]byte, error) {
				if c.changes && signed && len(out) > 0 {
					out[len(out)-1] ^= 1
				}
				_, _ = conn.Write(out)
				in := make([]byte, 500)
				n, err := conn.Read(in)
				carried = append(append(carried, out...), in[:n]...)
				return in[:n], err
			},
			func(message []byte) ([]byte, error) {
				signed = true
				return crypto.SignMessage(key, rand.Reader, message, crypto.SHA384)
			})
		_ = conn.Close()
		got := fmt.Sprint(err)
		if err == nil {
			got = string(resp.Body)
		}
		if read := bytes.Contains(carried, []byte("secret")); !strings.HasPrefix(got, c.want) || signed != c.signs || read {
			t.Errorf("got %q, want %q; signed: %v, readable: %v", got, c.want, signed, read)
		}
	}
}
