package download

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/progress"
)

const file = "0123456789"

var (
	errBroken = errors.New("connection broken")
	errHang   = errors.New("hang until the request ends")
)

// reply is one response of a scripted server.
type reply struct {
	status     int    // 0 for 206, and -1 for no response
	span, etag string // span follows "bytes " in content-range
	length     int64  // 0 for none
	body       string
	pause      time.Duration // before each read
	then       error         // after the body; nil for its end

	ctx context.Context
}

func (r *reply) Read(p []byte) (int, error) {
	time.Sleep(r.pause)
	if r.body != "" {
		n := copy(p, r.body[:min(3, len(r.body))])
		r.body = r.body[n:]
		return n, nil
	}
	if r.then == errHang {
		<-r.ctx.Done()
		return 0, r.ctx.Err()
	}
	return 0, cmp.Or(r.then, io.EOF)
}

func (r *reply) Close() error {
	r.ctx = nil
	return nil
}

func (r *reply) response(ctx context.Context) (*http.Response, error) {
	r.ctx = ctx
	if r.status < 0 {
		_, err := r.Read(nil)
		_ = r.Close()
		return nil, err
	}
	header := http.Header{"Content-Range": {"bytes " + r.span}, "Etag": {r.etag}}
	return &http.Response{StatusCode: cmp.Or(r.status, 206), Header: header, ContentLength: cmp.Or(r.length, -1), Body: r}, nil
}

func TestReader(t *testing.T) {
	broken := func(span, body string) reply { return reply{span: span, etag: "a", body: body, then: errBroken} }
	slow := func(span, body string) reply { return reply{span: span, body: body, pause: 59 * time.Second} }
	head, rest := broken("0-9/10", "0123"), reply{span: "4-9/10", etag: "a", body: "456789"}
	for name, c := range map[string]struct {
		replies  []reply
		asked    []int64 // the first is where the reader begins
		fails    string
		mismatch bool
	}{
		"whole":                   {replies: []reply{{status: 200, length: 10, body: file}}, asked: []int64{0}},
		"whole, without a length": {replies: []reply{{status: 200, body: file}}, asked: []int64{0}},
		"inclusive ranges":        {replies: []reply{{span: "0-3/10", body: "0123"}, rest}, asked: []int64{0, 4}},
		"exclusive ranges":        {replies: []reply{{span: "0-4/10", body: "0123"}, {span: "4-10/10", body: "456789"}}, asked: []int64{0, 4}},
		"from the middle":         {replies: []reply{rest}, asked: []int64{4}},
		"range ignored":           {replies: []reply{head, {status: 200, etag: "a", length: 10, body: file}}, asked: []int64{0, 4}},
		"breaks, with progress":   {replies: []reply{broken("0-9/10", "0"), broken("1-9/10", "1"), broken("2-9/10", "23"), rest}, asked: []int64{0, 1, 2, 4}},
		"stalls in the body":      {replies: []reply{{span: "0-9/10", body: "0123", then: errHang}, rest}, asked: []int64{0, 4}},
		"stalls before it":        {replies: []reply{head, {status: -1, then: errHang}, rest}, asked: []int64{0, 4, 4}},

		"refused":            {replies: []reply{head, {status: 503}, {status: 503, body: "busy"}}, asked: []int64{0, 4, 4}, fails: "status 503: busy"},
		"closed connections": {replies: []reply{head, {status: -1}, {status: -1}}, asked: []int64{0, 4, 4}, fails: "EOF"},
		"trickles in parts":  {replies: []reply{slow("0-0/10", "0"), slow("1-1/10", "1"), slow("2-2/10", "2"), slow("3-3/10", "3")}, asked: []int64{0, 1, 2, 3}, fails: "kB/s"},

		"another version":   {[]reply{head, {span: "4-9/10", etag: "b", body: "xxxxxx"}}, []int64{0, 4}, `etag is "b", not "a"`, true},
		"another size":      {[]reply{head, broken("4-10/11", "xxxxxxx")}, []int64{0, 4}, "11 bytes, not 10", true},
		"the same part":     {[]reply{head, head}, []int64{0, 4}, "not at the requested byte 4", true},
		"a gap":             {[]reply{rest}, []int64{0}, "begins at byte 4", true},
		"an empty part":     {[]reply{{span: "0-9/10"}}, []int64{0}, "nothing from byte 0", true},
		"too large":         {[]reply{{span: "0-9/100", body: file}}, []int64{0}, "the test allows 11", true},
		"too large, unsaid": {[]reply{{status: 200, body: file + file}}, []int64{0}, "longer than", true},
		"more than it says": {[]reply{{span: "0-2/10", body: "012x"}}, []int64{0}, "longer than", true},
		"too long a length": {[]reply{{span: "0-2/10", length: 4}}, []int64{0}, "a body of 4 bytes", true},
		"past the end":      {[]reply{{span: "0-11/10"}}, []int64{0}, "does not match", true},
		"no size":           {[]reply{{span: "0-9/*"}}, []int64{0}, "does not match", true},
		"overflow":          {[]reply{{span: "0-9/-9223372036854775808"}}, []int64{0}, "does not match", true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var asked []int64
				r := NewReader(t.Context(), File{
					Get: func(ctx context.Context, at int64) (*http.Response, error) {
						asked = append(asked, at)
						return c.replies[len(asked)-1].response(ctx)
					},
					Retry: func(_ error, failures int) bool { return failures < 3 },
					Wait:  time.Minute, Stall: time.Minute, VersionHeader: "etag", SizeMax: 11, LimitName: "the test",
				}, c.asked[0])
				got, err := io.ReadAll(r)
				want := file[c.asked[0]:]
				if c.fails == "" && (err != nil || string(got) != want) {
					t.Errorf("got %q and %v, want %q", got, err, want)
				}
				if c.fails != "" && (err == nil || !strings.Contains(err.Error(), c.fails) || !strings.HasPrefix(want, string(got))) {
					t.Errorf("got %q and %v, want only bytes of the file, and %q", got, err, c.fails)
				}
				if errors.As(err, new(MismatchError)) != c.mismatch || !slices.Equal(asked, c.asked) {
					t.Errorf("got %v after requests from %v, want mismatch=%t after %v", err, asked, c.mismatch, c.asked)
				}
				if slices.ContainsFunc(c.replies, func(r reply) bool { return r.ctx != nil }) {
					t.Error("a response is still open")
				}
			})
		})
	}
}

// A server that ignores the range can send the start of the file again and again, with one new byte each time.
func TestRepeatedBytesAreNoProgress(t *testing.T) {
	const start, size = 1 << 20, 1<<20 + 100
	synctest.Test(t, func(t *testing.T) {
		r := NewReader(t.Context(), File{Size: size, Get: func(_ context.Context, at int64) (*http.Response, error) {
			time.Sleep(30 * time.Second)
			body := strings.NewReader(strings.Repeat("x", int(at)+1))
			return &http.Response{StatusCode: http.StatusOK, ContentLength: -1, Body: io.NopCloser(body)}, nil
		}}, start)
		began := time.Now()
		n, err := io.Copy(io.Discard, r)
		if !errors.Is(err, progress.ErrSlow) {
			t.Errorf("got %d bytes in %v and %v, want %v", n, time.Since(began), err, progress.ErrSlow)
		}
	})
}
