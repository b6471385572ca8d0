package ask

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// dialSilent returns a client of a node whose feed begins, and has no event.
func dialSilent(t *testing.T) *client.Client {
	t.Helper()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node/changes" {
			_, _ = fmt.Fprint(w, "{}")
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	return c
}

func TestErrorDoesNotNameALimitThatWasNotReached(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err := history(ctx, dialSilent(t), 9)
	if err == nil || !strings.Contains(err.Error(), "did not send its history") || strings.Contains(err.Error(), "1m0s") {
		t.Errorf("got %v, want a timeout that is not the minute", err)
	}
}

// A node that has not listed the transactions of governance yet reads its whole ledger, and sends a position now and then.
func TestReaderGivesUpOnANodeThatWouldNeedHours(t *testing.T) {
	t.Parallel()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node/changes" {
			_, _ = fmt.Fprint(w, "{}")
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		_, _ = fmt.Fprint(w, "id: 2.1\n\n")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	_, err := history(t.Context(), c, 1<<40)
	if !errors.Is(err, errTooSlow) {
		t.Errorf("got %v, want %v", err, errTooSlow)
	}
}
