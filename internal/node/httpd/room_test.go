package httpd

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"synod/app"
	"synod/internal/lab/testkit"
)

// roomSessions gives a soft cap of 16, one more session for the application, and a last one with priority.
const roomSessions = 2 * sparePart

// startRoom serves an interface without caps. Requests to a path that ends in /wait last until the test ends.
func startRoom(t *testing.T, cfg Interface, idle time.Duration) *Listener {
	t.Helper()
	cfg.Sessions = roomSessions
	l := start(t, cfg, handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		if strings.HasSuffix(r.Path, "/wait") {
			<-t.Context().Done()
		}
		return &app.Response{Status: 200}
	}))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idleMin = idle
	return l
}

// awaitUse waits until a listener has so many sessions, and busy ones.
func awaitUse(t *testing.T, l *Listener, active int64, busy int) {
	t.Helper()
	testkit.Eventually(t, waitMax, "the number of sessions", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.active == active && l.busy == busy
	})
}

// awaitSessions waits until a condition holds for n sessions.
func awaitSessions(t *testing.T, l *Listener, n int, holds func(use) bool) {
	t.Helper()
	testkit.Eventually(t, waitMax, "the state of the sessions", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		found := 0
		for c := range l.sessions {
			if holds(c.use) {
				found++
			}
		}
		return found == n
	})
}

// ask returns the head of the response to a caller with a token.
func (p *peer) ask(path, token string) string {
	p.tb.Helper()
	p.send("GET " + path + " HTTP/1.1\r\nauthorization: " + token + "\r\n\r\n")
	head, _ := p.response()
	return head
}

func (p *peer) wantStatus(path, token, status string) {
	p.tb.Helper()
	if head := p.ask(path, token); !strings.HasPrefix(head, "HTTP/1.1 "+status) {
		p.tb.Fatalf("%s for %q: got %q, want %s", path, token, head, status)
	}
}

func TestNewSessionEndsTheLongestIdleOneOfTheLargestCaller(t *testing.T) {
	l := startRoom(t, Interface{Unsecured: true}, 0)
	modest := dial(t, l, nil)
	modest.wantStatus("/a", "modest", "200")
	dial(t, l, nil).send("GET /wait HTTP/1.1\r\nauthorization: leak\r\n\r\n")
	var leaked []*peer
	for len(leaked) < roomSessions-2 {
		c := dial(t, l, nil)
		c.wantStatus("/a", "leak", "200")
		leaked = append(leaked, c)
		awaitUse(t, l, int64(2+len(leaked)), 1)
	}
	for _, oldest := range leaked[:3] {
		dial(t, l, nil).wantStatus("/a", "other", "200")
		oldest.closed()
	}
	modest.wantStatus("/a", "modest", "200")
	leaked[3].wantStatus("/a", "leak", "200")
	awaitUse(t, l, roomSessions, 1)
}

func TestStalledBodiesOfInventedCallersGiveWay(t *testing.T) {
	l := startRoom(t, Interface{Unsecured: true}, 0)
	var stalled []*peer
	for i := range roomSessions {
		c := dial(t, l, nil)
		c.send(fmt.Sprintf("POST /node/%d HTTP/1.1\r\nauthorization: %d\r\ncontent-length: 2\r\nexpect: 100-continue\r\n\r\n", i, i))
		c.response()
		stalled = append(stalled, c)
	}
	dial(t, l, nil).wantStatus("/gov/a", "member", "200")
	stalled[0].closed()
}

// GOAWAY would leave such a session open without counting it.
func TestStalledStreamsGiveWay(t *testing.T) {
	l := startRoom(t, Interface{AppProtocol: HTTP2Protocol}, 0)
	ended := make(chan error, roomSessions)
	for i := range roomSessions {
		body, w := io.Pipe()
		defer func() { _ = w.Close() }()
		req := testkit.Must(http.NewRequestWithContext(t.Context(), "POST", fmt.Sprintf("https://%s/node/%d", l.Addr(), i), body))
		c := client2(t, l, nil)
		go func() {
			resp, err := c.Do(req)
			if err == nil {
				_ = resp.Body.Close()
			}
			ended <- err
		}()
	}
	awaitSessions(t, l, roomSessions, func(u use) bool { return u.expecting })
	if resp, _ := do(t, client2(t, l, nil), l, "GET", "/gov/a", ""); resp.StatusCode != 200 {
		t.Errorf("got %d, want 200", resp.StatusCode)
	}
	testkit.Eventually(t, waitMax, "a stalled request to end", func() bool { return len(ended) > 0 })
	if <-ended == nil {
		t.Error("half a request was answered")
	}
}

func TestUploadsKeepAllSessionsButTheLast(t *testing.T) {
	l := startRoom(t, Interface{Unsecured: true}, time.Hour)
	for n := 1; n <= roomSessions; n++ {
		dial(t, l, nil).send("POST /a HTTP/1.1\r\ncontent-length: 100000\r\n\r\n" + strings.Repeat("x", rateMin))
		awaitSessions(t, l, n, func(u use) bool { return !u.progressed.IsZero() })
		l.mu.Lock()
		givesWay := l.leastNeeded() != nil
		l.mu.Unlock()
		if givesWay != (n == roomSessions) {
			t.Errorf("one of %d uploads gives way: %t", n, givesWay)
		}
	}
}

func TestUnfinishedHandshakesAndHeadsGiveWay(t *testing.T) {
	for name, begin := range map[string]func(*testing.T, *Listener) net.Conn{
		"handshake": func(t *testing.T, l *Listener) net.Conn { return dial(t, &Listener{tcp: l.tcp}, nil) },
		"head": func(t *testing.T, l *Listener) net.Conn {
			c := dial(t, l, nil)
			c.send("GET /a HT")
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := startRoom(t, Interface{}, 0)
			for range roomSessions {
				begin(t, l)
			}
			awaitUse(t, l, roomSessions, 0)
			dial(t, l, nil).wantStatus("/gov/a", "", "200")
		})
	}
}

func TestSessionInUseEndsOnlyWithAResponse(t *testing.T) {
	l := startRoom(t, Interface{Unsecured: true}, time.Hour)
	var all []*peer
	for range roomSessions {
		all = append(all, dial(t, l, nil))
	}
	member := dial(t, l, nil)
	testkit.Eventually(t, waitMax, "a response that ends its session", func() bool {
		for _, c := range all {
			if strings.Contains(c.ask("/a", ""), "connection: close") {
				return true
			}
		}
		return false
	})
	member.wantStatus("/gov/a", "member", "200")
}

func TestIdleHTTP2SessionGetsGoAway(t *testing.T) {
	l := startRoom(t, Interface{AppProtocol: HTTP2Protocol}, 0)
	cfg := &tls.Config{NextProtos: []string{"h2"}, Certificates: []tls.Certificate{*testCert(t, "leak")}}
	var framers []*http2.Framer
	for range roomSessions {
		c := dial(t, l, cfg)
		c.send(http2.ClientPreface)
		framer := http2.NewFramer(c, c)
		if err := framer.WriteSettings(); err != nil {
			t.Fatal(err)
		}
		if _, err := framer.ReadFrame(); err != nil {
			t.Fatal(err)
		}
		framers = append(framers, framer)
	}
	if resp, _ := do(t, client2(t, l, nil), l, "GET", "/gov/a", ""); resp.StatusCode != 200 {
		t.Errorf("got %d, want 200", resp.StatusCode)
	}
	awaitUse(t, l, roomSessions, 0)
	for {
		frame, err := framers[0].ReadFrame()
		if err != nil {
			t.Fatalf("got %v, want GOAWAY", err)
		}
		if away, ok := frame.(*http2.GoAwayFrame); ok && away.ErrCode == http2.ErrCodeNo {
			return
		}
	}
}

func TestOneCallersRequestsLeaveSessionsForOthers(t *testing.T) {
	for _, path := range []string{"/app/wait", "/node/wait"} {
		l := startRoom(t, Interface{Unsecured: true}, 0)
		for range l.cfg.SoftCap {
			dial(t, l, nil).send("GET " + path + " HTTP/1.1\r\n\r\n")
		}
		awaitUse(t, l, int64(l.cfg.SoftCap), l.cfg.SoftCap)
		surplus := dial(t, l, nil)
		if head := surplus.ask(path, ""); !strings.HasPrefix(head, "HTTP/1.1 503") || !strings.Contains(head, "retry-after") {
			t.Fatalf("%s: got %q, want 503 with retry-after", path, head)
		}
		if _, err := io.ReadAll(surplus); err != nil {
			t.Fatal(err)
		}
		dial(t, l, nil).send("GET /app/wait HTTP/1.1\r\nauthorization: second\r\n\r\n")
		awaitUse(t, l, roomSessions-1, roomSessions-1)
		dial(t, l, nil).wantStatus("/app/a", "third", "503")
		dial(t, l, nil).wantStatus("/gov/a", "", "200")
		dial(t, l, nil).wantStatus("/node/ready/gov", "", "200")
	}
}

// An HTTP/2 client can open several streams before it sees the refusal of the first.
func TestRefusedSessionRunsNoOtherRequest(t *testing.T) {
	l := &Listener{cfg: Interface{Sessions: roomSessions}.withDefaults(), active: roomSessions, busy: roomSessions - 1}
	c := &conn{l: l, counted: true}
	for stream := range 2 {
		refusal, err := c.beginRequest("/app/feed", 0)
		if refusal == nil || err != nil {
			t.Fatalf("stream %d: got %v and %v, want a refusal", stream, refusal, err)
		}
		l.release(c)
	}
}

func TestSessionsFitMemoryAndDescriptors(t *testing.T) {
	for _, c := range []struct {
		memory                  int64
		files, interfaces, want int
	}{{256 << 20, 1 << 16, 2, SessionsMax}, {16 << 20, 1 << 16, 1, 256}, {256 << 20, 1024, 2, 256}} {
		if got := SessionsFor(c.memory, c.files, c.interfaces); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
	budget := NewBudget(1 << 20)
	l := startRoom(t, Interface{Unsecured: true, Budget: budget}, 0)
	c := dial(t, l, nil)
	awaitUse(t, l, 1, 0)
	with := budget.limitFor(true)
	_ = c.Close()
	awaitUse(t, l, 0, 0)
	if without := budget.limitFor(true); with != 1<<20-sessionCost || without != 1<<20 {
		t.Errorf("got %d bytes for requests with a session and %d without, want a difference of %d", with, without, sessionCost)
	}
}
