package ask

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

// dialHistory returns a client of a node whose history has some constitutions, and then does not go on.
func dialHistory(t *testing.T, firstSeqNo int, constitutions ...string) *client.Client {
	t.Helper()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node/changes" {
			_, _ = fmt.Fprint(w, "{}")
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		for i, text := range constitutions {
			write := readers.Write{Map: tables.Constitution, Key: tables.UnitKey(), Value: testkit.Must(json.Marshal(text))}
			data := testkit.Must(json.Marshal(map[string]any{"writes": []readers.Write{write}}))
			_, _ = fmt.Fprintf(w, "id: 2.%d\ndata: %s\n\n", firstSeqNo+i, data)
		}
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	return c
}

func TestFirstConstitutionIsThatOfTheFirstTransaction(t *testing.T) {
	t.Parallel()
	for seqno, want := range map[int]string{1: "first", 7: ""} {
		got := FirstConstitution(t.Context(), dialHistory(t, seqno, "first", "later"))
		if got != want {
			t.Errorf("history from %d: got %q, want %q", seqno, got, want)
		}
	}
}

func TestErrorDoesNotNameALimitThatWasNotReached(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err := history(ctx, dialHistory(t, 1), 9)
	if err == nil || !strings.Contains(err.Error(), "did not send its history") || strings.Contains(err.Error(), "1m0s") {
		t.Errorf("got %v, want a timeout that is not the minute", err)
	}
}

// A node of release 0.5.0 reads its whole ledger, and sends a position now and then.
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

func TestFeedOfAnEarlierReleaseEndsWithASignature(t *testing.T) {
	t.Parallel()
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Query().Get("maps"), tables.COSESignatures) {
			http.Error(w, `{"error":{"code":"ResourceNotFound","message":"unknown"}}`, http.StatusNotFound)
			return
		}
		w.Header().Set("content-type", "text/event-stream")
		_, _ = fmt.Fprint(w, "id: 2.1\ndata: {}\n\nid: 2.50001\ndata: {}\n\n")
	}))
	t.Cleanup(node.Close)
	c := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(func() { c.Close() })
	_, err := history(t.Context(), c, 50_000)
	testkit.NoError(t, err)
}
