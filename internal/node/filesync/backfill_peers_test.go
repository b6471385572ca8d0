package filesync

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/base/shortage"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/verify/ledgercheck"
)

// past is a ledger of CCF with two recoveries.
const past = "../../store/check/testdata/ledger"

// pastFiles are its committed files, oldest first, and the root over all their entries.
func pastFiles(t *testing.T) ([]ledger.Chunk, provenRoot) {
	t.Helper()
	files, _, err := ledger.List(past)
	files = ledger.OnlyCommitted(files)
	if err != nil {
		t.Fatal(err)
	}
	tree := merkle.New()
	if err := ledger.Walk(past, ledger.WalkOptions{}, func(_ ledger.Place, e *ledger.Entry) error { tree.Append(e.Leaf()); return nil }); err != nil {
		t.Fatal(err)
	}
	return files, provenRoot{files[len(files)-1].Last, tree.Root()}
}

// holder is another node that serves a ledger directory, as a node does, or in its own way.
type holder struct {
	*httptest.Server
	mu    sync.Mutex
	asked []string
}

func newHolder(t *testing.T, instead func(w http.ResponseWriter, r *http.Request, file string) (done bool)) *holder {
	t.Helper()
	p := &holder{}
	files, _ := pastFiles(t)
	p.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file := path.Base(r.URL.Path)
		if since, err := strconv.ParseUint(r.URL.Query().Get("since"), 10, 64); err == nil {
			file = ""
			for _, f := range files {
				if uint64(f.First) <= since && since <= uint64(f.Last) {
					file = f.Name().String()
				}
			}
		}
		p.mu.Lock()
		p.asked = append(p.asked, r.URL.Path+" "+r.Header.Get("range"))
		p.mu.Unlock()
		switch {
		case instead != nil && instead(w, r, file):
		case r.URL.RawQuery != "":
			w.Header().Set("location", p.URL+"/node/ledger_chunk/"+file)
			w.WriteHeader(http.StatusPermanentRedirect)
		default:
			http.ServeFile(w, r, filepath.Join(past, file))
		}
	}))
	p.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	p.StartTLS()
	t.Cleanup(p.Close)
	return p
}

// serving makes a peer that serves other content than the file has.
func serving(change func([]byte) []byte) func(http.ResponseWriter, *http.Request, string) bool {
	return func(w http.ResponseWriter, r *http.Request, file string) bool {
		b, err := os.ReadFile(filepath.Join(past, file))
		if r.URL.RawQuery != "" || err != nil {
			return false
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(change(b)))
		return true
	}
}

// redirecting makes a peer that names another file than it should.
func redirecting(location string) func(http.ResponseWriter, *http.Request, string) bool {
	return func(w http.ResponseWriter, r *http.Request, _ string) bool {
		if r.URL.RawQuery == "" {
			return false
		}
		w.Header().Set("location", location)
		w.WriteHeader(http.StatusPermanentRedirect)
		return true
	}
}

// newcomer is a node that began after the past, and that has the other files of it.
func newcomer(t *testing.T, said io.Writer, missing []ledger.Chunk, peers ...*holder) *Backfill {
	t.Helper()
	files, begun := pastFiles(t)
	dir := t.TempDir()
	for _, f := range files {
		if slices.ContainsFunc(missing, func(m ledger.Chunk) bool { return m.File == f.File }) {
			continue
		}
		b, err := os.ReadFile(f.File)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, f.Name().String()), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	log := slog.New(slog.NewTextHandler(said, nil))
	chunks, err := ledger.Open(ledger.Config{Dir: dir, After: begun.seqno, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chunks.Close() })
	cfg := config.Default()
	cfg.Ledger.Directory = dir
	life := core.NewLifeCycle(core.LifeCycleDeps{ID: &core.Identity{}})
	life.TakeRole()
	deps := BackfillDeps{Config: cfg, Log: core.Logger{Logger: log}, Pauses: shortage.NewPauses(log), State: life.State, Store: kv.New(), Ledger: chunks, Roster: core.NewRoster()}
	b := &Backfill{BackfillDeps: deps, begun: make(chan provenRoot, 1), Space: ledger.Space}
	b.web = b.open(&tls.Config{InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error { return nil }}) //nolint:gosec // a test's own servers
	b.nodes = func() (list []peerAddress) {
		for _, p := range peers {
			list = append(list, peerAddress{"", p.Listener.Addr().String()})
		}
		return list
	}
	return b
}

// TestBackfillRefusesAWrongFileAndAsksTheNextNode has a node that is wrong in some way asked first.
// Its file is refused with the reason, and the next node provides it.
func TestBackfillRefusesAWrongFileAndAsksTheNextNode(t *testing.T) {
	tier.Check(t)
	files, begun := pastFiles(t)
	for name, x := range map[string]struct {
		instead func(http.ResponseWriter, *http.Request, string) bool
		says    string
	}{
		"a changed byte":     {serving(func(b []byte) []byte { b[len(b)/2] ^= 1; return b }), "wrong ledger file"},
		"a cut file":         {serving(func(b []byte) []byte { return b[:len(b)/2] }), "wrong ledger file"},
		"bytes at the end":   {serving(func(b []byte) []byte { return append(b, 0, 0, 0, 0) }), "wrong ledger file"},
		"another file":       {redirecting("/node/ledger_chunk/" + files[0].Name().String()), "does not fit between this node's files"},
		"a name with a path": {redirecting("/node/ledger_chunk/..%2F" + files[3].Name().String()), "is not the address of a committed ledger file"},
		"a path":             {redirecting("/node/ledger_chunk/../../" + files[3].Name().String()), "is not the address of a committed ledger file"},
		"an open file":       {redirecting("/node/ledger_chunk/ledger_1"), "is not the address of a committed ledger file"},
		"no address":         {redirecting("?"), "is not the address of a committed ledger file"},
		"a refusal": {func(w http.ResponseWriter, _ *http.Request, _ string) bool {
			http.Error(w, `{"error":{"code":"AuthorizationFailed"}}`, http.StatusForbidden)
			return true
		}, "refuses to serve ledger files"},
		"endless data": {func(w http.ResponseWriter, r *http.Request, _ string) bool {
			if r.URL.RawQuery != "" {
				return false
			}
			w.Header().Set("content-range", "bytes 0-999/1000")
			w.WriteHeader(http.StatusPartialContent)
			for _, err := w.Write(make([]byte, 1<<16)); err == nil; {
				_, err = w.Write(make([]byte, 1<<16))
			}
			return true
		}, "longer than its content-range"},
		"a size without end": {func(w http.ResponseWriter, r *http.Request, _ string) bool {
			if r.URL.RawQuery != "" {
				return false
			}
			w.Header().Set("content-range", fmt.Sprintf("bytes 0-999/%d", int64(1)<<60))
			w.WriteHeader(http.StatusPartialContent)
			_, _ = w.Write(make([]byte, 1000))
			return true
		}, "wrong ledger file: content-range"},
		"another range": {func(w http.ResponseWriter, r *http.Request, _ string) bool {
			if r.URL.RawQuery != "" {
				return false
			}
			w.Header().Set("content-range", "bytes 5-999/1000")
			w.WriteHeader(http.StatusPartialContent)
			_, _ = w.Write(make([]byte, 995))
			return true
		}, "wrong ledger file: content-range"},
		"the whole file where a part was asked for": {func(w http.ResponseWriter, r *http.Request, _ string) bool {
			r.Header.Del("range")
			return false
		}, "status 200"},
	} {
		t.Run(name, func(t *testing.T) {
			var said bytes.Buffer
			bad, good := newHolder(t, x.instead), newHolder(t, nil)
			b := newcomer(t, &said, files[3:5], bad, good)
			b.complete(t.Context(), begun)
			if got := b.Ledger.Oldest(); got != 1 {
				t.Errorf("the ledger begins at %d", got)
			}
			if got := strings.Count(said.String(), x.says); got == 0 || got > 2 {
				t.Errorf("it says %d times %q:\n%s", got, x.says, &said)
			}
			if report, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, b.Config.Ledger.Directory); err != nil || report.Last.SeqNo != begun.seqno {
				t.Errorf("its ledger: %v", err)
			}
			if left, err := os.ReadDir(filepath.Join(b.Config.Ledger.Directory, "incoming")); err == nil {
				t.Errorf("%d files are left", len(left))
			}
		})
	}
}

// TestBackfillSaysOnce asks a node for several files. That node refuses each of them, and one
// line says so.
func TestBackfillSaysOnce(t *testing.T) {
	files, begun := pastFiles(t)
	var said bytes.Buffer
	refusing := newHolder(t, func(w http.ResponseWriter, _ *http.Request, _ string) bool {
		http.Error(w, "", http.StatusForbidden)
		return true
	})
	b := newcomer(t, &said, files[:6], refusing, newHolder(t, nil))
	b.complete(t.Context(), begun)
	if got := strings.Count(said.String(), "refuses to serve ledger files"); b.Ledger.Oldest() != 1 || got != 1 {
		t.Errorf("the ledger begins at %d, and it says %d times:\n%s", b.Ledger.Oldest(), got, &said)
	}
	if len(refusing.asked) != 1 {
		t.Errorf("it asked %d times, although another node has the files", len(refusing.asked))
	}
}

// TestBackfillSparesDisk leaves the last free space to new entries.
func TestBackfillSparesDisk(t *testing.T) {
	files, begun := pastFiles(t)
	var said bytes.Buffer
	b := newcomer(t, &said, files[2:3], newHolder(t, nil))
	looked := 0
	b.Space = func(string) (free, size int64, ok bool) {
		if looked++; looked == 1 {
			return 4 << 30, 100 << 30, true
		}
		return 6 << 30, 100 << 30, true
	}
	b.complete(t.Context(), begun)
	if b.Ledger.Oldest() != 1 || strings.Count(said.String(), "nearly full") != 1 || !strings.Contains(said.String(), "continuing after") || len(b.Pauses.List()) != 0 {
		t.Errorf("the ledger begins at %d:\n%s", b.Ledger.Oldest(), &said)
	}
}

// TestBackfillResumesAnInterruptedFetch interrupts a fetch. The next attempt continues where it
// ended, also if the part that is there was damaged.
func TestBackfillResumesAnInterruptedFetch(t *testing.T) {
	files, begun := pastFiles(t)
	for _, damaged := range []bool{false, true} {
		var said bytes.Buffer
		interrupted := false
		p := newHolder(t, func(w http.ResponseWriter, r *http.Request, file string) bool {
			whole, err := os.ReadFile(filepath.Join(past, file))
			if r.URL.RawQuery != "" || interrupted || err != nil {
				return false
			}
			interrupted = true
			w.Header().Set("content-range", fmt.Sprintf("bytes 0-%d/%d", len(whole)-1, len(whole)))
			w.Header().Set("content-length", strconv.Itoa(len(whole)))
			w.WriteHeader(http.StatusPartialContent)
			part := whole[:1000]
			if damaged {
				part = make([]byte, 1000)
			}
			_, _ = w.Write(part) //nolint:gosec // the test's own server
			return true          // the connection ends here
		})
		b := newcomer(t, &said, files[3:4], p)
		b.complete(t.Context(), begun)
		asked := strings.Join(p.asked, "\n")
		if again := strings.Count(asked, "bytes=0-"); b.Ledger.Oldest() != 1 || !strings.Contains(asked, "bytes=999-") || (again == 2) != damaged {
			t.Errorf("damaged %v: the ledger begins at %d; it asked for\n%s\nand said:\n%s", damaged, b.Ledger.Oldest(), asked, &said)
		}
	}
}

// TestBackfillReplacesADamagedLocalFile finds a damaged file of its own on the way to a missing
// one, and replaces it.
func TestBackfillReplacesADamagedLocalFile(t *testing.T) {
	files, begun := pastFiles(t)
	var said bytes.Buffer
	b := newcomer(t, &said, files[2:3], newHolder(t, nil))
	own := filepath.Join(b.Config.Ledger.Directory, files[4].Name().String())
	whole, err := os.ReadFile(own)
	if err != nil {
		t.Fatal(err)
	}
	whole[len(whole)/2] ^= 1
	if err := os.WriteFile(own, whole, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	b.complete(ctx, begun)
	if _, err := ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, b.Config.Ledger.Directory); err != nil || !strings.Contains(said.String(), "a ledger file of this node is damaged") {
		t.Errorf("got %v, want a valid ledger and the damage in the log:\n%s", err, &said)
	}
	if got := b.Fetched.Files.Load(); got != 2 {
		t.Errorf("it fetched %d files", got)
	}
}

// TestBackfillFindsNewNode gets the file from a node that joins during a long pause.
func TestBackfillFindsNewNode(t *testing.T) {
	tier.Check(t)
	files, begun := pastFiles(t)
	old := newHolder(t, func(w http.ResponseWriter, _ *http.Request, _ string) bool {
		http.Error(w, "", http.StatusNotFound)
		return true
	})
	joined := newHolder(t, nil)
	b := newcomer(t, io.Discard, files[2:3], old)
	b.nodes = func() []peerAddress {
		old.mu.Lock()
		defer old.mu.Unlock()
		if len(old.asked) < 3 { // then a pause of 4 seconds follows
			return []peerAddress{{"", old.Listener.Addr().String()}}
		}
		return []peerAddress{{"", joined.Listener.Addr().String()}}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second)
	defer cancel()
	if b.complete(ctx, begun); b.Ledger.Oldest() != 1 {
		t.Errorf("the ledger begins at %d", b.Ledger.Oldest())
	}
}

// notFound is a transport to nodes without files. It calls itself at each request.
type notFound func()

func (asked notFound) RoundTrip(*http.Request) (*http.Response, error) {
	asked()
	return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
}

func TestBackfillPausesWhenNoNodeHasTheFile(t *testing.T) {
	files, begun := pastFiles(t)
	var said bytes.Buffer
	b := newcomer(t, &said, files[2:3], newHolder(t, nil))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var asked []time.Time
		b.web.Transport = notFound(func() {
			if asked = append(asked, time.Now()); len(asked) == 3 {
				cancel()
			}
		})
		b.complete(ctx, begun)
		if len(asked) != 3 || strings.Count(said.String(), "earlier ledger files are missing; retrying") != 1 {
			t.Fatalf("it asked %d times, want 3 and one warning:\n%s", len(asked), &said)
		}
		if first, second := asked[1].Sub(asked[0]), asked[2].Sub(asked[1]); first != backfillPauseMin || second != 2*first {
			t.Errorf("it paused for %v and %v, want %v and twice that", first, second, backfillPauseMin)
		}
	})
}

func TestBackfillSaysWhenNoNodeHasTheFile(t *testing.T) {
	files, begun := pastFiles(t)
	for other, wantLost := range map[string]bool{"b": true, "not an address": false} {
		b := newcomer(t, io.Discard, files[2:3])
		b.nodes = func() []peerAddress { return []peerAddress{{"b", other}, {"a", "a"}} }
		b.hasBegun.Store(true)
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), backfillPauseMax)
			defer cancel()
			var whys []string
			var lost bool
			b.web.Transport = notFound(func() {
				why, now := b.Stuck()
				whys, lost = append(whys, why), now
			})
			b.complete(ctx, begun)
			if whys[2] != "" || whys[len(whys)-1] == "" || lost != wantLost {
				t.Errorf("with %q: got %q and lost %t, want a reason after some attempts, and %t", other, whys, lost, wantLost)
			}
		})
	}
}

// lostOrServing is a transport on which only the host "alive" responds. Connections to others time out.
type lostOrServing struct{ alive http.Handler }

func (l lostOrServing) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host != "alive" {
		_ = ctxtime.Sleep(r.Context(), chunkDialTimeout)
		return nil, os.ErrDeadlineExceeded
	}
	w := httptest.NewRecorder()
	l.alive.ServeHTTP(w, r)
	return w.Result(), nil
}

// TestBackfillDoesNotWaitForALostNode has a lost node with the three interfaces of a pod first in the list.
// During a drain, the nodes after it may be gone before its connections have timed out.
func TestBackfillDoesNotWaitForALostNode(t *testing.T) {
	files, begun := pastFiles(t)
	alive := newHolder(t, nil)
	b := newcomer(t, io.Discard, files[2:4])
	b.web.Transport = lostOrServing{alive.Config.Handler}
	b.nodes = func() []peerAddress {
		return []peerAddress{{"a", "lost:8001"}, {"a", "lost:8000"}, {"a", "lost:8002"}, {"b", "alive"}}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), chunkDialTimeout)
		defer cancel()
		b.complete(ctx, begun)
		if got := b.Ledger.Oldest(); got != 1 || ctx.Err() != nil {
			t.Errorf("the ledger begins at %d, want 1 before the first connection times out (%v)", got, ctx.Err())
		}
	})
}
