package portal_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestBodyWithAKeyTwiceIsRefused(t *testing.T) {
	s := newService(t, nil)
	headers := []string{"Cookie", s.signIn(), "Origin", s.url, "Content-Type", "application/json"}
	for path, body := range map[string]string{
		"session":    `{"token":"hidden","Token":"` + token + `"}`,
		"tickets":    `{"path":"hidden","path":"/portal/v1/summary"}`,
		"invitation": `{"secret":"hidden","secret":"hidden"}`,
	} {
		if got := s.want(http.StatusBadRequest, "POST", "/portal/v1/"+path, body, headers...); !strings.Contains(got, "appears twice") || strings.Contains(got, "hidden") {
			t.Errorf("%s: got %s, want the key that appears twice, and no value", path, got)
		}
		s.want(http.StatusBadRequest, "POST", "/portal/v1/"+path, body+" {}", headers...)
	}
}

func TestBodyWithAByteOrderMarkIsRead(t *testing.T) {
	s := newService(t, nil)
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", "\uFEFF"+`{"token":"wrong"}`, "Origin", s.url, "Content-Type", "application/json")
}
