package httpd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/app"
	"synod/internal/lab/testkit"
)

// sized responds with as many bytes as the query says, as a whole or as a stream.
var sized = handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
	n, _ := strconv.Atoi(r.Query)
	resp := &app.Response{Status: 200, Header: app.Header{{Name: "x-ms-ccf-transaction-id", Value: "2.7"}}}
	if !strings.HasSuffix(r.Path, "/stream") {
		resp.Body = make([]byte, n)
		return resp
	}
	resp.Stream = func(_ context.Context, send func([]byte) error) error { return send(make([]byte, n)) }
	return resp
})

// budgeted is an interface of either protocol, and one new client for each request.
type budgeted struct {
	*testing.T
	l        *Listener
	protocol string
	budget   *Budget
}

func eachProtocol(t *testing.T, limit int64, h Handler, test func(b *budgeted)) {
	for _, protocol := range []string{HTTP1Protocol, HTTP2Protocol} {
		t.Run(protocol, func(t *testing.T) {
			b := &budgeted{T: t, protocol: protocol, budget: NewBudget(limit)}
			b.budget.turnMax = 10 * time.Millisecond
			b.l = start(t, Interface{AppProtocol: protocol, MaxBody: 64 << 20, Budget: b.budget}, h)
			test(b)
		})
	}
}

func (b *budgeted) client() *http.Client {
	if b.protocol == HTTP2Protocol {
		return client2(b, b.l, nil)
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's own server
	b.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// open sends a request and leaves the response unread.
func (b *budgeted) open(method, path string, body io.Reader, size int64) *http.Response {
	b.Helper()
	req, err := http.NewRequestWithContext(b.Context(), method, "https://"+b.l.Addr().String()+path, body)
	if err != nil {
		b.Fatal(err)
	}
	req.ContentLength = size
	req.Header.Set("authorization", path) // each path has its own caller
	resp, err := b.client().Do(req)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// want sends a request and checks the response's status.
func (b *budgeted) want(status int, method, path string, size int) string {
	b.Helper()
	resp := b.open(method, path, strings.NewReader(strings.Repeat("x", size)), int64(size))
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		b.Error(err)
	}
	if resp.StatusCode != status {
		b.Errorf("%s %s with %d bytes: %d %.200s, want %d", method, path, size, resp.StatusCode, text, status)
	}
	if got := resp.Header.Get("retry-after") != ""; got != (status == 503) {
		b.Errorf("%s %s: %d with retry-after: %t", method, path, resp.StatusCode, got)
	}
	return string(text)
}

// empty waits until nothing is held.
func (b *budgeted) empty() {
	b.Helper()
	testkit.Eventually(b, waitMax, "everything to be given back", func() bool { held, _, _ := b.budget.Read(); return held == 0 })
	for _, s := range []*Shares{&b.budget.bodies, &b.budget.copies} {
		s.mu.Lock()
		if len(s.held) > 0 {
			b.Errorf("callers still have shares: %v", s.held)
		}
		s.mu.Unlock()
	}
}

const mb = 1 << 20

// TestSlowReadersLeaveMemoryForPriorityRequests: what clients do not take leaves room for members, nodes and small
// requests, and none for more of its kind.
func TestSlowReadersLeaveMemoryForPriorityRequests(t *testing.T) {
	eachProtocol(t, 40*mb, sized, func(b *budgeted) {
		slow := b.open("GET", "/app/x?"+strconv.Itoa(32*mb), http.NoBody, 0)
		b.want(503, "GET", "/app/x?"+strconv.Itoa(mb), 0)
		if text := b.want(500, "POST", "/app/x?"+strconv.Itoa(mb), 1); !strings.Contains(text, "was executed") {
			b.Errorf("a write whose response is dropped says %s", text)
		}
		b.want(200, "GET", "/app/x?1000", 0)
		b.want(200, "GET", "/gov/x?"+strconv.Itoa(mb), 0)
		b.want(200, "GET", "/node/x?"+strconv.Itoa(mb), 0)
		if held, limit, refused := b.budget.Read(); held < 31*mb || limit != 40*mb || refused != 2 {
			b.Errorf("held %d of %d, %d refused", held, limit, refused)
		}
		if n, err := io.Copy(io.Discard, slow.Body); n != 32*mb || err != nil {
			b.Errorf("read %d, %v", n, err)
		}
		b.empty()
		gone := b.open("GET", "/app/x?"+strconv.Itoa(32*mb), http.NoBody, 0)
		b.want(503, "GET", "/app/x?"+strconv.Itoa(mb), 0)
		_ = gone.Body.Close()
		b.empty()
		b.want(200, "GET", "/app/x?"+strconv.Itoa(mb), 0)
		b.want(200, "GET", "/app/stream?"+strconv.Itoa(mb), 0)
		b.empty()
	})
}

// TestOccupiedPartOfMembers: anybody may ask governance. Who takes long over it makes room for
// members.
func TestOccupiedPartOfMembers(t *testing.T) {
	eachProtocol(t, 40*mb, sized, func(b *budgeted) {
		var slow []*http.Response
		for range 4 {
			slow = append(slow, b.open("GET", "/gov/x?"+strconv.Itoa(10*mb), http.NoBody, 0))
		}
		b.want(503, "GET", "/gov/x?"+strconv.Itoa(mb), 0) // they may be quick yet
		b.budget.quick = 0
		b.want(503, "GET", "/app/x?"+strconv.Itoa(mb), 0)
		b.want(200, "GET", "/gov/x?"+strconv.Itoa(mb), 0)
		b.want(200, "POST", "/gov/x?"+strconv.Itoa(mb), 9*mb)
		if _, err := io.Copy(io.Discard, slow[0].Body); err == nil {
			b.Error("who was there first is still served")
		}
	})
}

// TestSlowSendersLeaveMemoryForPriorityRequests: the same for bodies that have not arrived yet.
func TestSlowSendersLeaveMemoryForPriorityRequests(t *testing.T) {
	eachProtocol(t, 40*mb, sized, func(b *budgeted) {
		r, w := io.Pipe()
		req, err := http.NewRequestWithContext(b.Context(), "POST", "https://"+b.l.Addr().String()+"/app/x?1", r)
		if err != nil {
			b.Fatal(err)
		}
		req.ContentLength = 64 * mb
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			if resp, err := b.client().Do(req); err == nil {
				_ = resp.Body.Close()
				b.Error("half a request was answered")
			}
		}()
		if _, err := w.Write(make([]byte, 33*mb)); err != nil {
			b.Fatal(err)
		}
		testkit.Eventually(b, waitMax, "the body to arrive", func() bool { held, _, _ := b.budget.Read(); return held >= 33*mb })
		b.want(503, "POST", "/app/x?1", mb)
		b.want(200, "POST", "/app/x?1", 1000)
		w.CloseWithError(errors.New("the client leaves"))
		<-ended
		b.empty()
		b.want(200, "POST", "/app/x?1", mb)
		b.empty()
	})
}

// TestWaitingStreamsCount: a stream takes memory also if its client sends nothing.
func TestWaitingStreamsCount(t *testing.T) {
	b := &budgeted{T: t, protocol: HTTP2Protocol, budget: NewBudget(40 * mb)}
	b.l = start(t, Interface{AppProtocol: HTTP2Protocol, Budget: b.budget}, sized)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	c := b.client()
	for range 50 {
		r, _ := io.Pipe()
		req, err := http.NewRequestWithContext(ctx, "POST", "https://"+b.l.Addr().String()+"/app/x?1", r)
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			if resp, err := c.Do(req); err == nil {
				_ = resp.Body.Close()
			}
		}()
	}
	testkit.Eventually(b, waitMax, "all to be there", func() bool { held, _, _ := b.budget.Read(); return held >= 50*streamCost-sessionFree })
	leave()
	b.empty()
}

// TestWorkBeyondTheLimit: one large request at a time is worked on whatever others
// hold, and one of governance besides.
func TestWorkBeyondTheLimit(t *testing.T) {
	begun, goOn := make(chan string, 10), make(chan struct{})
	h := handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		begun <- r.Path
		<-goOn
		return &app.Response{Status: 200}
	})
	eachProtocol(t, 20*mb, h, func(b *budgeted) {
		done := make(chan struct{})
		work := func(path string) {
			go func() { b.want(200, "POST", path, mb); done <- struct{}{} }()
			if got := <-begun; got != path {
				b.Errorf("%s began", got)
			}
		}
		work("/app/first")
		work("/app/beyond")
		b.want(503, "POST", "/app/third", mb)
		work("/gov/beyond")
		b.want(503, "POST", "/gov/third", mb)
		for range 3 {
			goOn <- struct{}{}
			<-done
		}
		b.empty()
		work("/app/again")
		goOn <- struct{}{}
		<-done
		b.empty()
	})
}

// TestRoomThatOthersLeave: requests that wait to be worked on leave room for those that
// arrive. They go on when there is room again, also while the one beyond the limit takes long.
func TestRoomThatOthersLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(40 * mb)
		begin := func(caller string) Work {
			w, ok := b.Begin(t.Context(), requestOf(caller), mb)
			if !ok {
				t.Error("refused although there is room")
			}
			return w
		}
		first, second, beyond := begin("first"), begin("second"), begin("beyond")
		waits := make(chan Work)
		go func() { waits <- begin("last") }()
		synctest.Wait()
		arrives := b.Account(0)
		if !arrives.Reserve(5*mb, 0, false) {
			t.Error("there is no room for a request that arrives")
		}
		arrives.close()
		first.End()
		second.End()
		last := <-waits
		last.End()
		beyond.End()
		if held, _, _ := b.Read(); held != 0 {
			t.Errorf("%d bytes are held in the end", held)
		}
	})
}

func requestOf(caller string) *app.Request {
	return &app.Request{Path: "/app/x", Header: app.Header{{Name: "authorization", Value: caller}}}
}

func TestLargeRequestsWaitBehindTheirOwnCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(40 * mb)
		began := make(chan Work, 10)
		for range cap(began) {
			go func() {
				w, ok := b.Begin(t.Context(), requestOf("eager"), mb)
				if !ok {
					t.Error("refused although the earlier ones end at once")
				}
				began <- w
			}()
		}
		synctest.Wait()
		start := time.Now()
		other, ok := b.Begin(t.Context(), requestOf("other"), mb)
		other.End()
		for range cap(began) {
			w := <-began
			w.End()
			synctest.Wait()
		}
		if took := time.Since(start); !ok || took != 0 {
			t.Errorf("the other caller began: %t, and all took %s", ok, took)
		}
	})
}

func TestOneCallersBodiesLeaveMemoryForOthers(t *testing.T) {
	const size, sent, admitted = 200 << 10, 12, 9 // a third of three quarters of 8 MiB is 2 MiB
	goOn := make(chan struct{}, sent)
	h := handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		if r.Path == "/app/eager" {
			<-goOn
		}
		return &app.Response{Status: 200}
	})
	eachProtocol(t, 8*mb, h, func(b *budgeted) {
		b.budget.turnMax = waitMax
		statuses := make(chan int, sent)
		for n := 1; n <= sent; n++ {
			go func() {
				statuses <- b.open("POST", "/app/eager", strings.NewReader(strings.Repeat("x", size)), size).StatusCode
			}()
			testkit.Eventually(b, waitMax, "the request to wait or end", func() bool {
				return int(b.busy())+len(statuses) == n
			})
		}
		waiting := b.busy()
		if waiting < admitted || waiting == sent {
			b.Errorf("%d of %d bodies are in memory", waiting, sent)
		}
		b.want(200, "POST", "/app/other", size)
		for range waiting {
			goOn <- struct{}{}
		}
		for range sent {
			<-statuses
		}
		b.empty()
	})
}

// busy returns the number of requests that have arrived, and have no response yet.
func (b *budgeted) busy() (n int32) {
	b.l.mu.Lock()
	defer b.l.mu.Unlock()
	for c := range b.l.sessions {
		n += c.busy.Load()
	}
	return n
}

// TestMembersBesideLargeWork: what an application's largest requests take beyond the limit
// leaves members their part, also if another node has sent them.
func TestMembersBesideLargeWork(t *testing.T) {
	forwarded := NewBudget(40 * mb)
	if _, ok := forwarded.Begin(t.Context(), requestOf("large"), 20*mb); !ok {
		t.Error("refused although nobody else is there")
	}
	if held, _, _ := forwarded.Read(); held > 30*mb {
		t.Errorf("%d bytes are held, members' part among them", held)
	}
	begun, goOn := make(chan struct{}), make(chan struct{})
	h := handlerFunc(func(_ context.Context, _ *Session, r *app.Request) *app.Response {
		if r.Path == "/app/large" {
			begun <- struct{}{}
			<-goOn
		}
		return &app.Response{Status: 200}
	})
	eachProtocol(t, 40*mb, h, func(b *budgeted) {
		done := make(chan struct{})
		go func() { b.want(200, "POST", "/app/large", 20*mb); close(done) }()
		<-begun
		b.want(503, "POST", "/app/x", mb)
		b.want(200, "POST", "/gov/x", mb)
		goOn <- struct{}{}
		<-done
		b.empty()
	})
}
