package portal_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// keyed signs in as a page does. It returns the cookie, and a function that gets the address for a path.
func (s *service) keyed(key string) (cookie string, ticketFor func(path string) string) {
	s.Helper()
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	resp, _ := s.ask("POST", "/portal/v1/session", `{"token":"`+token+`","key":"`+key+`"}`, post...)
	cookie = cookieOf(resp)
	return cookie, func(path string) string {
		s.Helper()
		var out struct{ Address string }
		text := s.want(http.StatusOK, "POST", "/portal/v1/tickets", `{"path":"`+path+`"}`, append(post, "Cookie", cookie, "X-Synod-Session", key)...)
		if err := json.Unmarshal([]byte(text), &out); err != nil || strings.Contains(text, key) {
			s.Fatal(text, err)
		}
		return out.Address
	}
}

// TestTicketReadsOnePathForAMinute: an address without the session's key reads one path, in one session, for a minute.
func TestTicketReadsOnePathForAMinute(t *testing.T) {
	s := newService(t, nil)
	const key, path = "0123456789abcdef", "/portal/v1/networks/net%2D1/chunks/ledger_31-59.committed"
	cookie, ticketFor := s.keyed(key)
	other, _ := s.keyed(key)
	address := ticketFor(path)
	s.want(http.StatusOK, "GET", address, "", "Cookie", cookie)

	s.want(http.StatusUnauthorized, "GET", address, "")
	s.want(http.StatusUnauthorized, "GET", address, "", "Cookie", other)
	s.want(http.StatusUnauthorized, "GET", address+"&more=1", "", "Cookie", cookie)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary"+strings.TrimPrefix(address, path), "", "Cookie", cookie)
	post := []string{"Origin", s.url, "Content-Type", "application/json", "Cookie", cookie}
	s.want(http.StatusUnauthorized, "POST", ticketFor("/portal/v1/tickets"), `{"path":"/portal/v1/summary"}`, post...)
	for _, bad := range []string{"", "https://elsewhere.example/", "/portal/v1/%zz", "/portal/v1/summary?a=b", "/portal/v1/" + strings.Repeat("x", 3000)} {
		s.want(http.StatusBadRequest, "POST", "/portal/v1/tickets", `{"path":"`+bad+`"}`, append(post, "X-Synod-Session", key)...)
	}
	s.moved.Store(int64(61 * time.Second))
	s.want(http.StatusUnauthorized, "GET", address, "", "Cookie", cookie)
}

// An event stream lasts longer than the ticket with which it began.
func TestStreamOutlivesItsTicket(t *testing.T) {
	s := newService(t, nil)
	cookie, ticketFor := s.keyed("0123456789abcdef")
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+ticketFor("/portal/v1/events"), http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Cookie", cookie)
	resp, err := s.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	s.moved.Store(int64(time.Hour))
	lines := bufio.NewScanner(resp.Body)
	for _, name := range []string{"first", "second"} {
		if _, err := s.store.PutDesired(t.Context(), model.Network{ID: model.NetworkID{Subscription: "s", Group: "g", Name: name}}, model.Precondition{}, nil); err != nil {
			t.Fatal(err)
		}
		for !strings.Contains(lines.Text(), name) {
			if !lines.Scan() {
				t.Fatal("the stream ended before the event of", name)
			}
		}
	}
}
