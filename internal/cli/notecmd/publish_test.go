package notecmd

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/consortium/notes"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// refusing returns a client of a node that responds to each request with this error.
func refusing(t *testing.T, status int, code string) *client.Client {
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, `{"error":{"code":"`+code+`","message":"No."}}`)
	}))
	t.Cleanup(node.Close)
	cl := testkit.Must(client.Dial(node.URL, client.WithServiceCertificate([]byte(identity.CertPEM(node.Certificate().Raw)))))
	t.Cleanup(cl.Close)
	return cl
}

func TestOnlyANodeWithoutTheRouteCountsAsOneWithoutNotes(t *testing.T) {
	id := strings.Repeat("a", 64)
	old := refusing(t, 404, "ResourceNotFound")
	found, err := Read(t.Context(), old, id, nil)
	if err != nil || found.Source != notes.Unverified {
		t.Errorf("reading: got %+v, %v, want no notes", found, err)
	}
	err = Publish(t.Context(), old, nil, id, nil, notes.Payload{Comment: "hello"})
	if !errors.Is(err, errUnsupported) {
		t.Errorf("publishing: got %v, want %v", err, errUnsupported)
	}
	_, err = Read(t.Context(), refusing(t, 500, "InternalError"), id, nil)
	if err == nil {
		t.Error("a node's failure reads as no notes, which could hide a difference")
	}
}
