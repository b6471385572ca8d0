package forward

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestBufferBodyReadsBodiesOfModerateLength(t *testing.T) {
	for length, wantLeft := range map[int64]int{4: 0, bufferedMax + 1: 4, -1: 4} {
		source := strings.NewReader("body")
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", source)
		r.ContentLength = length
		BufferBody(r)
		if source.Len() != wantLeft {
			t.Errorf("length %d: %d bytes are unread, want %d", length, source.Len(), wantLeft)
		}
		if body, err := io.ReadAll(r.Body); err != nil || string(body) != "body" {
			t.Errorf("length %d: got %q, %v, want the body", length, body, err)
		}
	}
}
