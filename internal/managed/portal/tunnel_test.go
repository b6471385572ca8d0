package portal_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

// TestTunnelServesOnlyItsUser: a tunnel leads to an open service, for its own user, and not for readers.
func TestTunnelServesOnlyItsUser(t *testing.T) {
	var status atomic.Value
	status.Store("Opening")
	s := newService(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"service_status":%q}`, status.Load()) })
	const tunnels = "/portal/v1/networks/net-1/tunnels"
	as := func(cookie string) []string {
		return []string{"Cookie", cookie, "Origin", s.url, "Content-Type", "application/json"}
	}
	cookie := s.signIn()
	secret, _ := s.invite(cookie, `{"name":"Auditor","role":"reader"}`)
	in := map[string]any{"invitation": secret, "member": newBrowserKey(t).prove(t, s.url, s.challenge())}
	resp, _ := s.ask("POST", "/portal/v1/session", body(t, in), as("")...)
	owner, reader := as(cookie), as(cookieOf(resp))

	s.want(http.StatusConflict, "POST", tunnels, "{}", owner...)
	status.Store("Open")
	s.want(http.StatusUnauthorized, "POST", tunnels, "{}", as("")...)
	s.want(http.StatusForbidden, "POST", tunnels, "{}", reader...)
	var last struct{ ID string }
	for range 8 {
		if err := json.Unmarshal([]byte(s.want(http.StatusOK, "POST", tunnels, "{}", owner...)), &last); err != nil {
			t.Fatal(err)
		}
	}
	s.want(http.StatusTooManyRequests, "POST", tunnels, "{}", owner...)

	one := tunnels + "/" + last.ID
	s.want(http.StatusNotFound, "POST", one, "{}", reader...)
	s.want(http.StatusNoContent, "DELETE", one, "", reader...)
	s.want(http.StatusBadRequest, "POST", one, `{"data":"?"}`, owner...)
	s.want(http.StatusBadRequest, "POST", one, `{"data":"","data":""}`, owner...)
	// The server adds no TLS: the node responds to "GET / " with "HTTP/1.0 400".
	if text := s.want(http.StatusOK, "POST", one, `{"data":"R0VUIC8g"}`, owner...); !strings.Contains(text, "SFRUUC8xLjAgNDAw") {
		t.Errorf("got %v, want %q in it", text, "SFRUUC8xLjAgNDAw")
	}
	s.want(http.StatusNoContent, "DELETE", one, "", owner...)
	s.want(http.StatusNotFound, "POST", one, "{}", owner...)
	s.want(http.StatusOK, "POST", tunnels, "{}", owner...)
}
