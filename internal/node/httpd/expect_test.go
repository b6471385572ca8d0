package httpd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"synod/app"
)

// judging is echo, which takes nothing under /never.
type judging struct{ handlerFunc }

func (judging) Refuses(_ context.Context, s *Session, r *app.Request) *app.Response {
	if !strings.HasPrefix(r.Path, "/never") || r.Interface != "test" || s.ID == 0 || r.Body != nil {
		return nil
	}
	return &app.Response{Status: 401, Body: []byte("not you")}
}

// TestContinueIsSentOnlyIfTheBodyIsWanted has clients wait to be told before they send a body.
func TestContinueIsSentOnlyIfTheBodyIsWanted(t *testing.T) {
	l := start(t, Interface{MaxBody: 100}, judging{echo})
	const (
		goOn    = "HTTP/1.1 100 Continue\r\n\r\n"
		expects = "Expect: 100-continue\r\n"
	)
	for _, test := range []struct {
		name, head, body string
		begins           bool // the body is sent with the head
		want             string
		status           int
	}{
		{"sized", "POST /a HTTP/1.1\r\nContent-Length: 5\r\n" + expects, "hello", false, goOn, 200},
		{"other letters", "POST /a HTTP/1.1\r\nContent-Length: 5\r\nEXPECT: 100-Continue\r\n", "hello", false, goOn, 200},
		{"chunked", "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n" + expects, "5\r\nhello\r\n0\r\n\r\n", false, goOn, 200},
		{"who does not wait", "POST /a HTTP/1.1\r\nContent-Length: 5\r\n" + expects, "hello", true, "", 200},
		{"without a body", "GET /a HTTP/1.1\r\n" + expects, "", false, "", 200},
		{"empty body", "POST /a HTTP/1.1\r\nContent-Length: 0\r\n" + expects, "", false, "", 200},
		{"HTTP/1.0", "POST /a HTTP/1.0\r\nContent-Length: 5\r\n" + expects, "hello", true, "", 200},
		{"nothing expected", "POST /a HTTP/1.1\r\nContent-Length: 5\r\nExpect:\r\n", "hello", true, "", 200},
		{"too large", "POST /a HTTP/1.1\r\nContent-Length: 101\r\n" + expects, "", false, "", 413},
		{"refused", "POST /never HTTP/1.1\r\nContent-Length: 5\r\n" + expects, "", false, "", 401},
		{"refused, chunked", "POST /never HTTP/1.1\r\nTransfer-Encoding: chunked\r\n" + expects, "", false, "", 401},
		{"something else", "POST /a HTTP/1.1\r\nContent-Length: 5\r\nExpect: 100-continue, miracles\r\n", "", false, "", 417},
		{"something else in HTTP/1.0", "POST /a HTTP/1.0\r\nContent-Length: 5\r\nExpect: miracles\r\n", "hello", true, "", 200},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := dial(t, l, nil)
			first := test.head + "\r\n"
			if test.begins {
				first += test.body
			}
			c.send(first)
			r := bufio.NewReader(c)
			if test.want != "" {
				got := make([]byte, len(test.want))
				if _, err := io.ReadFull(r, got); err != nil || string(got) != test.want {
					t.Fatalf("told %q, %v", got, err)
				}
				c.send(test.body)
			}
			resp, err := http.ReadResponse(r, nil)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(resp.Body)
			if err != nil || resp.StatusCode != test.status {
				t.Errorf("got %d %s, %v; want %d", resp.StatusCode, body, err, test.status)
			}
			if test.status == 200 && test.body != "" && !strings.HasSuffix(string(body), "hello") {
				t.Errorf("the handler got %s", body)
			}
			// Nobody knows whether the client sends the body all the same.
			if test.status != 200 && !resp.Close {
				t.Error("the refusal does not announce the end of the session")
			}
		})
	}
}

// TestHTTP2RefusesBeforeTheBodyEnds has a client send more than fits a window: it is refused before
// the rest, which this body would never end.
func TestHTTP2RefusesBeforeTheBodyEnds(t *testing.T) {
	l := start(t, Interface{AppProtocol: HTTP2Protocol}, judging{echo})
	endless, sender := io.Pipe()
	defer sender.Close()
	req, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+l.Addr().String()+"/never", endless)
	if err != nil {
		t.Fatal(err)
	}
	req.ContentLength = DefaultBodyMax
	resp, err := client2(t, l, nil).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != 401 {
		t.Errorf("got %d", resp.StatusCode)
	}
}

// TestHTTP2RefusesAmbiguousHostsAndUnknownExpectations refuses what two readers could take for two
// hosts, and expectations that nobody knows, as over HTTP/1.1.
func TestHTTP2RefusesAmbiguousHostsAndUnknownExpectations(t *testing.T) {
	l := start(t, Interface{AppProtocol: HTTP2Protocol}, handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		hosts := 0
		for _, f := range r.Header {
			if f.Name == "host" {
				hosts++
			}
		}
		return &app.Response{Status: 200, Body: fmt.Appendf(nil, "%d %s", hosts, r.Header.Get("host"))}
	}))
	c := client2(t, l, nil)
	for _, test := range []struct {
		host, expect string
		status       int
	}{
		{"example.com:8000", "", 200}, {"a,b", "", 400}, {"example.com", "100-continue", 200}, {"example.com", "miracles", 417},
	} {
		req, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+l.Addr().String()+"/", strings.NewReader("body"))
		if err != nil {
			t.Fatal(err)
		}
		req.Host = test.host
		if test.expect != "" {
			req.Header.Set("expect", test.expect)
		}
		resp, err := c.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil || resp.StatusCode != test.status || test.status == 200 && string(body) != "1 "+test.host {
			t.Errorf("%+v: got %d %s, %v, want %d", test, resp.StatusCode, body, err, test.status)
		}
	}
}
