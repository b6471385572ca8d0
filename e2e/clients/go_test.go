//go:build e2e

package clients

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

func connectGo(t *testing.T, s *service, opts ...client.Option) *client.Service {
	t.Helper()
	c, err := client.Connect(t.Context(), s.URL, append(opts, client.WithNodes(s.urls()[1:]...))...)
	testkit.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

func TestGoWritersAndFeedThroughChangeOfPrimary(t *testing.T) {
	t.Parallel()
	const writers, each = 4, 10
	s := startService(t, counterApp(t, nil), 3)
	policy := filepath.Join(t.TempDir(), "policy.json")
	s.Synod(t, "attest", "policy", s.URL, "--out", policy)
	trust, user := client.WithPolicyFile(policy), s.Users[0]
	signer, err := client.NewKeySigner(readFile(t, user+"_cert.pem"), readFile(t, user+"_privk.pem"))
	testkit.NoError(t, err)
	anonymous := connectGo(t, s, trust)
	callers := map[string]*client.Service{
		"/app/counters/n": anonymous,
		"/app/cert/n":     connectGo(t, s, trust, client.WithClientCertificateFiles(user+"_cert.pem", user+"_privk.pem")),
		"/app/token/n":    connectGo(t, s, trust, client.WithToken(token(t, "alice"))),
		"/app/cose/n":     connectGo(t, s, trust, client.WithSigner(signer)),
	}
	first, err := anonymous.Write(t.Context(), "/app/counters/n", nil, nil, client.ExpectClaims([]byte("n=1")))
	testkit.NoError(t, err)
	primary, total := s.primary(t), len(callers)*writers*each

	var wg sync.WaitGroup
	var mu sync.Mutex
	var written, followed []synod.TxID
	for path, c := range callers {
		for range writers {
			// Goroutine: ends after its writes; the test waits for it.
			wg.Go(func() {
				for range each {
					res, err := c.Write(t.Context(), path, object{}, nil)
					if err != nil {
						t.Errorf("%s: %v", path, err)
						s.kill() // the feed would wait for this write
						return
					}
					mu.Lock()
					if written = append(written, res.TxID); len(written) == total/3 {
						primary.kill()
					}
					mu.Unlock()
				}
			})
		}
	}
	enough := errors.New("enough")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	err = anonymous.Follow(ctx, client.Feed{Path: "/app/changes", Since: first.TxID}, func(e client.Event) error {
		if followed = append(followed, e.ID); len(followed) == total {
			return enough
		}
		return nil
	})
	wg.Wait()
	slices.SortFunc(written, func(a, b synod.TxID) int { return cmp.Compare(a.SeqNo, b.SeqNo) })
	if !errors.Is(err, enough) || !slices.Equal(written, followed) {
		t.Fatalf("%v: wrote %v, but the feed has %v", err, written, followed)
	}
	var counter struct{ Value int }
	res, err := anonymous.Write(t.Context(), "/app/nothing/n", nil, &counter)
	if err != nil || res.Wrote || counter.Value != total+1 {
		t.Errorf("got %d, %+v, %v, want %d without a write", counter.Value, res, err, total+1)
	}
	if _, err := anonymous.Write(t.Context(), "/app/cert/n", nil, nil); client.StageOf(err) != client.StageRequest {
		t.Errorf("without a certificate: %v", err)
	}
}

func TestGoReceiptFromBeforeRecovery(t *testing.T) {
	t.Parallel()
	app := counterApp(t, nil)
	s := startService(t, app, 1)
	policy := filepath.Join(t.TempDir(), "policy.json")
	s.Synod(t, "attest", "policy", s.URL, "--out", policy)
	s.Synod(t, "trust", "write", "--policy", policy, "--out", policy)
	opts := []client.Option{client.WithPolicyFile(policy), client.WithStateFile(filepath.Join(t.TempDir(), "state.json"))}
	key, claims := client.IdempotencyKey("the-same-key-before-and-after"), client.ExpectClaims([]byte("n=1"))
	before := connectGo(t, s, opts...)
	first, err := before.Write(t.Context(), "/app/counters/n", nil, nil, key, claims)
	testkit.NoError(t, err)
	s.kill()

	s = startService(t, app, 1, "--recover", "--ledger-dir", s.Ledger, "--common-dir", filepath.Dir(s.ServiceCert))
	after := connectGo(t, s, opts...)
	if got := after.State().Previous; !slices.Equal(got, []string{before.Fingerprint()}) {
		t.Errorf("earlier identities: %v", got)
	}
	proven, err := after.Receipt(t.Context(), first.TxID, claims)
	testkit.NoError(t, err)
	parsed, err := receipt.Parse(proven.Bytes)
	testkit.NoError(t, err)
	_, err = parsed.Verify(receipt.Options{ServiceCert: readFile(t, s.ServiceCert), TxID: first.TxID})
	testkit.NoError(t, err)
	again, err := after.Write(t.Context(), "/app/counters/n", nil, nil, key, claims)
	if err != nil || !again.Replayed || again.TxID != first.TxID || !again.Wrote {
		t.Errorf("the repeated write: %+v, %v", again, err)
	}
}
