package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"synod/internal/net/transport"
)

func TestGuardHoldsBehindAProxy(t *testing.T) {
	asked := make(chan string, 1)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Method + " " + r.Host
		w.WriteHeader(http.StatusTeapot)
	}))
	defer proxy.Close()
	g := Guard{
		dialer: transport.Dialer{Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()})},
		lookup: func(_ context.Context, _, host string) ([]netip.Addr, error) {
			if host == "here.test" {
				return []netip.Addr{netip.IPv6Loopback()}, nil
			}
			return nil, errors.New("only the proxy knows")
		},
	}
	for target, want := range map[string]struct{ request, says string }{
		"https://hook.test/x":  {"CONNECT hook.test:443", "418"},
		"http://hook.test/x":   {"POST hook.test", "418"},
		"mail.test:587":        {"CONNECT mail.test:587", "418"},
		"https://here.test/x":  {"", "notifications.allow"},
		"http://here.test/x":   {"", "notifications.allow"},
		"here.test:587":        {"", "notifications.allow"},
		"https://3221225985/x": {"", "neither a name nor an IP address"},
	} {
		var err error
		if strings.HasPrefix(target, "http") {
			err = (&Channel{URL: target, Secret: testSecret}).post(t.Context(), g, Notification{})
		} else {
			_, err = g.dial(t.Context(), "tcp", target)
		}
		request := ""
		if len(asked) > 0 {
			request = <-asked
		}
		if request != want.request || !strings.Contains(fmt.Sprint(err), want.says) {
			t.Errorf("%s: got the request %q and %v, want %q and %q", target, request, err, want.request, want.says)
		}
	}
}
