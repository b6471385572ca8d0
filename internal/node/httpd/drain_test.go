package httpd

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit"
)

// wantLast reads a response that announces the end of its session, and this end.
func (p *peer) wantLast(want string) {
	p.tb.Helper()
	if head, body := p.response(); body != want || !strings.Contains(head, "connection: close\r\n") {
		p.tb.Fatalf("got %q and %q, want connection: close and %q", head, body, want)
	}
	p.closed()
	_ = p.Close() // the other side is closed already
}

// beginStop returns when a Listener has begun to stop. wait waits for the end.
func beginStop(t *testing.T, l *Listener, stop func() error) (wait func()) {
	t.Helper()
	stopped := make(chan error, 1)
	go func() { stopped <- stop() }()
	testkit.Eventually(t, waitMax, "stopping", l.stopping.Load)
	return func() {
		t.Helper()
		if err := <-stopped; err != nil {
			t.Errorf("Serve: got %v, want nil", err)
		}
	}
}

func TestDrainEndsEachSessionWithAResponse(t *testing.T) {
	l := start(t, Interface{}, echo)
	l.idleGrace = waitMax
	before := dial(t, l, nil)
	before.wantGet("/", "GET / 0 cert=0 ")
	l.Drain()
	before.send("GET / HTTP/1.1\r\n\r\n")
	before.wantLast("GET / 1 cert=0 ")
	after := dial(t, l, nil)
	after.send("GET / HTTP/1.1\r\n\r\n")
	after.wantLast("GET / 0 cert=0 ")
}

func TestDrainEndsIdleSessionsButNoRequestThatHasBegun(t *testing.T) {
	l := start(t, Interface{}, echo)
	l.idleGrace = 0
	idle, c := dial(t, l, nil), dial(t, l, nil)
	c.wantGet("/", "GET / 0 cert=0 ")
	c.send("POST / HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n")
	c.response()
	idle.wantGet("/", "GET / 0 cert=0 ")
	testkit.Eventually(t, waitMax, "both sessions to wait for their clients", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		for s := range l.sessions {
			if s.responded.Load() == 0 {
				return false
			}
		}
		return true
	})
	l.Drain()
	idle.closed()
	c.send("ab")
	c.wantLast("POST / 1 cert=0 ab")
}

func TestDrainKeepsASessionWhoseResponseDidNotAnnounceItsEnd(t *testing.T) {
	drained := make(chan struct{})
	l := start(t, Interface{}, handlerFunc(func(ctx context.Context, s *Session, r *app.Request) *app.Response {
		if r.Path != "/slow" {
			return echo(ctx, s, r)
		}
		return &app.Response{Status: 200, Length: 2, Stream: func(_ context.Context, send func([]byte) error) error {
			if err := send([]byte("a")); err != nil {
				return err
			}
			<-drained
			return send([]byte("b"))
		}}
	}))
	c := dial(t, l, nil)
	c.send("GET /slow HTTP/1.1\r\n\r\n")
	for got := ""; !strings.HasSuffix(got, "\r\n\r\na"); {
		got += string(c.read(1))
	}
	l.Drain()
	close(drained)
	c.read(1)
	c.send("GET / HTTP/1.1\r\n\r\n")
	c.wantLast("GET / 0 cert=0 ")
}

func TestDrainExecutesNoPipelinedRequestWithoutAResponse(t *testing.T) {
	var executed atomic.Int64
	l := start(t, Interface{}, handlerFunc(func(ctx context.Context, s *Session, r *app.Request) *app.Response {
		executed.Add(1)
		return echo(ctx, s, r)
	}))
	c := dial(t, l, nil)
	l.Drain()
	c.send(strings.Repeat("GET / HTTP/1.1\r\n\r\n", 5000)) // more than the session reads
	c.wantLast("GET / 0 cert=0 ")
	if got := executed.Load(); got != 1 {
		t.Errorf("got %d executed requests, want 1", got)
	}
}

func TestDrainEndsHTTP2Sessions(t *testing.T) {
	l := start(t, Interface{AppProtocol: HTTP2Protocol}, echo)
	c := client2(t, l, nil)
	do(t, c, l, "GET", "/", "")
	l.Drain()
	testkit.Eventually(t, waitMax, "the session to end", func() bool { return l.Metrics().Active == 0 })
	if _, got := do(t, c, l, "GET", "/", ""); got != "GET / 0 cert=0 " {
		t.Errorf("a new session: got %q, want an echo", got)
	}
}

func TestStopRespondsToTheNextRequestOfAnIdleSession(t *testing.T) {
	l, stop := startUntil(t, Interface{}, echo)
	l.idleGrace = waitMax
	c := dial(t, l, nil)
	c.wantGet("/", "GET / 0 cert=0 ")
	wait := beginStop(t, l, stop)
	l.Metrics() // its lock waits until all sessions have their deadline
	c.send("POST / HTTP/1.1\r\ncontent-length: 2\r\n\r\nab")
	c.wantLast("POST / 1 cert=0 ab")
	wait()
}

func TestStopWaitsForARequestThatHasBegun(t *testing.T) {
	l, stop := startUntil(t, Interface{}, echo)
	idle, c := dial(t, l, nil), dial(t, l, nil)
	c.send("POST / HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n")
	c.response()
	wait := beginStop(t, l, stop)
	idle.closed()
	c.send("ab")
	c.wantLast("POST / 0 cert=0 ab")
	wait()
}

func TestStopWaitsForAnHTTP2RequestThatHasBegun(t *testing.T) {
	l, stop := startUntil(t, Interface{AppProtocol: HTTP2Protocol}, echo)
	l.idleGrace = waitMax
	c := client2(t, l, nil)
	body, upload := io.Pipe()
	req, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+l.Addr().String()+"/", body)
	if err != nil {
		t.Fatal(err)
	}
	responded := make(chan string, 1)
	go func() {
		resp, err := c.Do(req)
		if err != nil {
			responded <- err.Error()
			return
		}
		defer resp.Body.Close() //nolint:errcheck // only read
		text, _ := io.ReadAll(resp.Body)
		responded <- string(text)
	}()
	if _, err := upload.Write([]byte("a")); err != nil {
		t.Fatal(err)
	}
	do(t, c, l, "GET", "/", "") // a later stream of the session: the node has seen the first
	wait := beginStop(t, l, stop)
	l.Metrics()        // its lock waits until all sessions have their deadline
	_ = upload.Close() // never fails
	if got, want := <-responded, "POST / 0 cert=0 a"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	wait()
}
