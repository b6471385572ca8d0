package portal_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

// closing closes something when a response begins.
type closing struct {
	http.ResponseWriter
	io.Closer
}

func (c closing) Write(b []byte) (int, error) { return len(b), c.Close() }

// TestDownloadFailsWhenTheIndexIsLost loses the index during an export: the download must fail.
func TestDownloadFailsWhenTheIndexIsLost(t *testing.T) {
	s := newService(t, nil)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/portal/v1/networks/net-1/governance/export?format=json", nil)
	r.Header.Set("Cookie", s.signIn())
	defer func() {
		if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
			t.Errorf("the response ended with %v", err)
		}
	}()
	s.portal.ServeHTTP(closing{httptest.NewRecorder(), s.config.Decisions}, r)
}
