package backupstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// bucket is a store in a bucket whose requests go through a handler of the test's.
func bucket(t *testing.T, through func(inner http.Handler) http.HandlerFunc) *Bucket {
	t.Helper()
	backend := s3mem.New()
	if err := backend.CreateBucket("networks"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewTLSServer(through(gofakes3.New(backend).Server()))
	t.Cleanup(server.Close)
	st, err := OpenS3(S3{
		Endpoint: strings.TrimPrefix(server.URL, "https://"), Bucket: "networks", Region: "us-east-1",
		AccessKey: "key", SecretKey: "a secret", Transport: server.Client().Transport,
	})
	if err != nil {
		t.Fatal(err)
	}
	return st.(*Bucket)
}

func refuseS3(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, code)
}

// once says of each request whether it is the first of its kind.
func once() func(r *http.Request) bool {
	var mu sync.Mutex
	seen := map[string]bool{}
	return func(r *http.Request) bool {
		mu.Lock()
		defer mu.Unlock()
		kind := r.Method + r.URL.String()
		first := !seen[kind]
		seen[kind] = true
		return first
	}
}

// breakOff sends half of a response and closes the connection.
func breakOff(w http.ResponseWriter, r *http.Request, inner http.Handler) {
	whole := httptest.NewRecorder()
	inner.ServeHTTP(whole, r)
	for name, values := range whole.Header() {
		w.Header()[name] = values
	}
	w.Header().Set("Content-Length", fmt.Sprint(whole.Body.Len()))
	w.WriteHeader(whole.Code)
	_, _ = w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// TestS3RetriesEachKindOfRequest: the first request of each kind fails, and an object is stored, listed,
// read and deleted all the same.
func TestS3RetriesEachKindOfRequest(t *testing.T) {
	tier.Check(t)
	for name, fail := range map[string]http.HandlerFunc{
		"slow down":   func(w http.ResponseWriter, _ *http.Request) { refuseS3(w, 503, "SlowDown") },
		"internal":    func(w http.ResponseWriter, _ *http.Request) { refuseS3(w, 500, "InternalError") },
		"a proxy's":   func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(502) },
		"no response": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"half of it":  nil,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := once()
			st := bucket(t, func(inner http.Handler) http.HandlerFunc {
				return func(w http.ResponseWriter, r *http.Request) {
					switch {
					case !first(r):
						inner.ServeHTTP(w, r)
					case fail != nil:
						_, _ = io.Copy(io.Discard, r.Body)
						fail(w, r)
					case r.Method == http.MethodGet:
						breakOff(w, r, inner)
					default:
						inner.ServeHTTP(w, r)
					}
				}
			})
			ctx := t.Context()
			want := bytes.Repeat([]byte("0123456789"), 1000)
			store(t, st, "b/file", want)
			objects, dirs := testkit.Must(st.List(ctx, "b/")), testkit.Must(st.Dirs(ctx))
			if len(objects) != 1 || !slices.Equal(dirs, []string{"b"}) {
				t.Errorf("got %v in %v, want one object in b", objects, dirs)
			}
			got := get(t, st, "b/file")
			if !bytes.Equal(got, want) {
				t.Errorf("got %d bytes, want the same %d", len(got), len(want))
			}
			testkit.NoError(t, st.Delete(ctx, "b/file"))
			_, err := st.Get(ctx, "b/file")
			if !errors.Is(err, ErrNotFound) {
				t.Errorf("got %v after the deletion, want %v", err, ErrNotFound)
			}
		})
	}
}

// TestS3UploadsCarryAChecksum: a bucket with Object Lock takes no upload without a checksum, and an
// old store knows none but Content-MD5. A large file goes in parts, each of which may fail.
func TestS3UploadsCarryAChecksum(t *testing.T) {
	first := once()
	st := bucket(t, func(inner http.Handler) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			newer := slices.ContainsFunc(slices.Collect(maps.Keys(r.Header)), func(name string) bool {
				return strings.HasPrefix(name, "X-Amz-Checksum") || name == "X-Amz-Trailer" || name == "X-Amz-Sdk-Checksum-Algorithm"
			})
			switch {
			case newer:
				refuseS3(w, 501, "NotImplemented")
			case r.Method == http.MethodPut && r.Header.Get("Content-Md5") == "":
				refuseS3(w, 400, "InvalidRequest")
			case r.Method == http.MethodPut && first(r):
				refuseS3(w, 503, "SlowDown")
			default:
				inner.ServeHTTP(w, r)
			}
		}
	})
	for key, size := range map[string]int{"small": 5, "parts": 17 << 20} {
		want := bytes.Repeat([]byte("x"), size)
		store(t, st, key, want)
		if got := get(t, st, key); !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes came back of %d", key, len(got), size)
		}
	}
}

// early responds to the first upload before it has read all of it, and goes on reading while the
// next one is sent, as HTTP clients may.
type early struct {
	next  http.RoundTripper
	first io.Reader
}

func (e *early) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPut {
		return e.next.RoundTrip(r)
	}
	if e.first == nil {
		e.first = r.Body
		return &http.Response{StatusCode: 503, Body: io.NopCloser(strings.NewReader("<Error><Code>SlowDown</Code></Error>")), Request: r}, nil
	}
	if n, err := e.first.Read(make([]byte, 3)); n > 0 || !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("the first upload took %d bytes of the second, %w", n, err)
	}
	return e.next.RoundTrip(r)
}

// TestS3EarlyResponseDoesNotSpoilTheRetry: an upload that was refused before it was sent whole takes nothing of
// the next try.
func TestS3EarlyResponseDoesNotSpoilTheRetry(t *testing.T) {
	cfg := bucket(t, func(inner http.Handler) http.HandlerFunc { return inner.ServeHTTP }).cfg
	cfg.Transport = &early{next: cfg.Transport}
	st, err := OpenS3(cfg)
	if err != nil {
		t.Fatal(err)
	}
	store(t, st, "a", []byte("0123456789"))
	if got := get(t, st, "a"); string(got) != "0123456789" {
		t.Errorf("%q came back", got)
	}
}

func TestS3ResumesAStalledDownload(t *testing.T) {
	first := once()
	want := bytes.Repeat([]byte("0123456789"), 10_000)
	st := bucket(t, func(inner http.Handler) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet || !first(r) {
				inner.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Length", fmt.Sprint(len(want)))
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			_, _ = w.Write(want[:5])
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	})
	store(t, st, "a", want)
	o := st.object(t.Context(), "a", "")
	o.Stall = 500 * time.Millisecond
	defer o.Close()
	if got, err := io.ReadAll(o); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes of %d, %v", len(got), len(want), err)
	}
}

// Nor does it repeat a canceled request.
func TestS3DoesNotRetryPermanentErrors(t *testing.T) {
	asked := 0
	st := bucket(t, func(http.Handler) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			asked++
			refuseS3(w, 403, "AccessDenied")
		}
	})
	if err := st.Delete(t.Context(), "a"); err == nil || !strings.Contains(err.Error(), "cannot delete a (AccessDenied): its retention period has not ended") {
		t.Errorf("got %v, want an error that names the retention period", err)
	}
	if err := st.Put(t.Context(), "a", strings.NewReader("x"), 1); err == nil || !strings.Contains(err.Error(), "rejected the credentials") {
		t.Errorf("got %v, want an error with %q", err, "rejected the credentials")
	}
	if asked != 2 {
		t.Errorf("asked %d times, want 2", asked)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := st.Get(ctx, "a"); err == nil || asked != 2 {
		t.Errorf("after %d requests: %v", asked, err)
	}
}

// TestSlashInSecretKeyIsExplained sends no request.
func TestSlashInSecretKeyIsExplained(t *testing.T) {
	for secret, refused := range map[string]bool{"s3cret/b": true, "/s3cret": true, "12/s3cret": true, "s3cret%2Fb+c": false} {
		_, err := Policy{S3: true}.Open("s3://key:" + secret + "@bucket/prefix?endpoint=[::1]:9000")
		if text := fmt.Sprint(err); (err != nil) != refused || refused != strings.Contains(text, "%2F") || strings.Contains(text, "s3cret") {
			t.Errorf("%s: got %v, want refused %t, with the encoding and without the key", secret, err, refused)
		}
	}
}
