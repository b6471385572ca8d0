package filesync

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"synod/internal/node/join"
)

func TestWaitingNodeEndsOnlyIfItsSnapshotIsGone(t *testing.T) {
	for status, ends := range map[int]bool{http.StatusOK: false, http.StatusServiceUnavailable: false, http.StatusNotFound: true} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		s := &StartSnapshot{withheld: &join.WithheldError{URL: node.URL}}
		err := s.KeepWithheld(t.Context(), node.Client())
		node.Close()
		if (err != nil) != ends {
			t.Errorf("status %d: got %v, want an error: %t", status, err, ends)
		}
	}
}
