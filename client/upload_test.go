package client

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// lateNode responds after 20 seconds: 12 MB at 10 Mbit/s, and the wait for their commit.
type lateNode struct{}

func (lateNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == pathVersion {
		return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
	}
	err := ctxtime.Sleep(r.Context(), 20*time.Second)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func TestOnlyTheDefaultTimeoutGrowsWithTheBody(t *testing.T) {
	key := testkit.Must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader))
	service := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=service", NotBefore: time.Now(), Days: 1}))
	for _, x := range []struct {
		size    int
		options []Option
		fails   bool
	}{{12e6, nil, false}, {100, nil, true}, {12e6, []Option{WithTimeout(DefaultTimeout)}, true}} {
		synctest.Test(t, func(t *testing.T) {
			c := testkit.Must(Dial("https://node.invalid", append(x.options, WithServiceCertificate([]byte(identity.CertPEM(service))))...))
			c.http.Transport = lateNode{}
			_, err := c.Do(t.Context(), Request{Method: http.MethodPost, Path: "/app/large", Body: make([]byte, x.size)})
			if (err != nil) != x.fails {
				t.Errorf("%d bytes with %d options: got %v, want failure=%t", x.size, len(x.options), err, x.fails)
			}
		})
	}
}
