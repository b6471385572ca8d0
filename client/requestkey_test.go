package client

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"synod/internal/lab/fakeledger"
)

// forAnother serves another caller's request in place of this one, and sends that response.
func forAnother(w http.ResponseWriter, r *http.Request, l *fakeledger.Ledger) {
	other := r.Clone(r.Context())
	other.Header.Set(headerKey, "secret-of-another")
	named(w, other, l)
}

// named is the true response of a node that names requests.
func named(w http.ResponseWriter, r *http.Request, l *fakeledger.Ledger) {
	w.Header().Set(headerRequestKey, r.Header.Get(headerKey))
	l.ServeHTTP(w, r)
}

func TestResponseToAnotherRequestCountsAsLost(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	s := n.connect(t)
	n.lieInTurn("/app/write", forAnother, named)
	res := mustWrite(t, s, IdempotencyKey("own"))
	if res.Header.Get(headerRequestKey) != "own" || n.ledger.Calls() != 2 {
		t.Errorf("got %v after %d writes, want the response to the second", res.Header, n.ledger.Calls())
	}

	n.lieInTurn("/app/write", forAnother, refusing(401, "Expired"))
	wantStage(t, tryWrite(t, s), StageCommit)

	n.lieInTurn("/app/read", forAnother, named, forAnother, named)
	if _, err := s.Read(t.Context(), "/app/read", nil); err != nil {
		t.Fatal(err)
	}
	stream, err := s.Stream(t.Context(), "/app/read", nil)
	if err != nil {
		t.Fatal(err)
	}
	_ = stream.Body.Close()
	if got := len(n.seen("/app/read")); got != 4 {
		t.Errorf("%d requests for a read and a stream, want two for each", got)
	}
}

func TestPlainClientRefusesTheResponseToAnotherRequest(t *testing.T) {
	t.Parallel()
	n := newMockNode(t, fakeledger.New())
	c := n.connect(t).Client()
	r := Request{Path: "/app/read", Header: http.Header{"Idempotency-Key": {" own "}}}
	n.lieInTurn("/app/read", named, forAnother, forAnother)
	if _, err := c.Do(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	_, single := c.Do(t.Context(), r)
	_, pipelined := c.Pipeline(t.Context(), []Request{r})
	for _, err := range []error{single, pipelined} {
		if !is[*UnansweredError](err) || !errors.Is(err, errOtherRequest) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v", err)
		}
	}
}
