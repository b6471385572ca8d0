package client

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestIdentityIsNotFetchedThroughARedirect(t *testing.T) {
	s := newService(t)
	other := s.only("http/1.1", func(http.ResponseWriter, *http.Request) { t.Error("the redirect was followed") })
	for _, target := range []string{other.URL, strings.Replace(other.URL, "https", "http", 1)} {
		srv := s.only("http/1.1", http.RedirectHandler(target, http.StatusTemporaryRedirect).ServeHTTP)
		_, err := FetchIdentity(t.Context(), srv.URL, time.Minute)
		if err == nil || !strings.Contains(err.Error(), "the server redirects") {
			t.Errorf("got %v, want a refusal of the redirect to %s", err, target)
		}
	}
}
