package telemetry

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	collector "go.opentelemetry.io/proto/otlp/collector/logs/v1"
	"google.golang.org/protobuf/proto"
)

// fakeReceiver is a receiver without a network, so that a test's clock can go on.
type fakeReceiver struct {
	t        *testing.T
	response func(network string, lines []string) *http.Response // nil: 200

	mu       sync.Mutex
	requests []string // guarded by mu: network and number of lines
	times    []time.Time
	got      map[string][]string // lines of responses in 200, by network
}

func (f *fakeReceiver) RoundTrip(q *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		f.t.Error(err)
	}
	if len(body) > 600<<10 {
		f.t.Errorf("a request has %d bytes", len(body))
	}
	var req collector.ExportLogsServiceRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		f.t.Error(err)
	}
	network, lines := "", []string(nil)
	for _, r := range req.ResourceLogs[0].ScopeLogs[0].LogRecords {
		network = r.Attributes[0].Value.GetStringValue()
		lines = append(lines, r.Body.GetStringValue())
	}
	f.mu.Lock()
	f.requests, f.times = append(f.requests, fmt.Sprint(network, " ", len(lines))), append(f.times, time.Now())
	f.mu.Unlock()
	a := &http.Response{StatusCode: http.StatusOK}
	if f.response != nil {
		if own := f.response(network, lines); own != nil {
			a = own
		}
	}
	if a.StatusCode == 0 { // never
		<-q.Context().Done()
		return nil, q.Context().Err()
	}
	if a.Body == nil {
		a.Body = http.NoBody
	}
	if a.Header == nil {
		a.Header = http.Header{}
	}
	a.Request = q
	f.mu.Lock()
	defer f.mu.Unlock()
	if a.StatusCode == http.StatusOK {
		f.got[network] = append(f.got[network], lines...)
	}
	return a, nil
}

// exporting runs an exporter for some time of the test's clock.
func exporting(t *testing.T, e *Exporter, f *fakeReceiver, files map[string]map[int]string, d time.Duration) (said string) {
	t.Helper()
	f.t, f.got = t, map[string][]string{}
	var log bytes.Buffer
	e.Endpoint, e.transport, e.Log = "https://collector.example/v1/logs?key=hidden", f, slog.New(slog.NewTextHandler(&log, nil))
	e.Sources = func(context.Context) (map[string]map[int]string, error) { return files, nil }
	if e.State == "" {
		e.State = filepath.Join(t.TempDir(), "exported.json")
	}
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	if err := e.Run(ctx); err != nil {
		t.Error(err)
	}
	if strings.Contains(log.String(), "hidden") {
		t.Errorf("the log has a secret: %s", log.String())
	}
	return log.String()
}

func lines(t *testing.T, n int) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "0.log")
	var text strings.Builder
	for i := range n {
		text.WriteString(entry(1, "info", fmt.Sprint("line ", i)))
	}
	add(t, name, text.String())
	return name
}

func once(response *http.Response) func(string, []string) *http.Response {
	var mu sync.Mutex
	said := map[string]bool{}
	return func(network string, _ []string) *http.Response {
		mu.Lock()
		defer mu.Unlock()
		if said[network] {
			return nil
		}
		said[network] = true
		own := *response
		return &own
	}
}

// TestExportRetriesOnlyTemporaryErrors has a receiver give each response once. What may be sent again is, after the
// time that the receiver wants, and nothing else is.
func TestExportRetriesOnlyTemporaryErrors(t *testing.T) {
	for _, tt := range []struct {
		status  int
		after   string
		again   bool
		atLeast time.Duration
	}{
		{429, "", true, 0},
		{502, "", true, 0},
		{503, "120", true, 2 * time.Minute},
		{504, "", true, 0},
		{503, "Sat, 01 Jan 2000 00:05:00 GMT", true, 4 * time.Minute},
		{503, "soon", true, 0},
		{307, "", true, 0},
		{401, "", true, 0},
		{403, "", true, 0},
		{400, "", false, 0},
		{404, "", false, 0},
		{500, "", false, 0},
		{501, "120", false, 0},
	} {
		t.Run(fmt.Sprint(tt.status, tt.after), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				header := http.Header{}
				if tt.after != "" {
					header.Set("Retry-After", tt.after)
				}
				f := &fakeReceiver{response: once(&http.Response{StatusCode: tt.status, Header: header})}
				e := &Exporter{}
				said := exporting(t, e, f, map[string]map[int]string{"a": {0: lines(t, 3)}}, 10*time.Minute)
				want := []string{"a 3"}
				if tt.again {
					want = append(want, "a 3")
				}
				if d := cmp.Diff(want, f.requests); d != "" {
					t.Fatal(d)
				}
				if tt.again && f.times[1].Sub(f.times[0]) < tt.atLeast {
					t.Errorf("sent again after %v", f.times[1].Sub(f.times[0]))
				}
				if !strings.Contains(said, fmt.Sprint(tt.status)) {
					t.Errorf("the log says %q", said)
				}
				metrics := exposed(t, e.Collect)
				counted := `dropped_lines_total{network="a"} 3`
				if tt.again {
					counted = `export_lines_total{network="a"} 3`
				}
				if !strings.Contains(metrics, counted) {
					t.Errorf("want %s: %s", counted, metrics)
				}
				if failing := e.Failing("A") != ""; failing == tt.again {
					t.Errorf("failing: %v", failing)
				}
			})
		})
	}
}

// TestRejectedLinesAreNotSentAgain: what a receiver did not take of a request is not sent again.
func TestRejectedLinesAreNotSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		body, err := proto.Marshal(&collector.ExportLogsServiceResponse{PartialSuccess: &collector.ExportLogsPartialSuccess{RejectedLogRecords: 2, ErrorMessage: "too old\x1b"}})
		if err != nil {
			t.Fatal(err)
		}
		f := &fakeReceiver{response: func(string, []string) *http.Response {
			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/x-protobuf"}}, Body: io.NopCloser(bytes.NewReader(body))}
		}}
		e := &Exporter{}
		said := exporting(t, e, f, map[string]map[int]string{"a": {0: lines(t, 3)}}, time.Minute)
		metrics := exposed(t, e.Collect)
		if len(f.requests) != 1 || !strings.Contains(said, "too old") || !strings.Contains(metrics, `dropped_lines_total{network="a"} 2`) || e.Failing("a") != "" {
			t.Errorf("got requests %v, log %s, metrics %s, want one request and two lines dropped as too old", f.requests, said, metrics)
		}
	})
}

// TestFailingExportBlocksNoOtherNetwork: a network whose requests hang or fail holds up no other.
func TestFailingExportBlocksNoOtherNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeReceiver{response: func(network string, _ []string) *http.Response {
			switch network {
			case "a":
				return &http.Response{} // hangs
			case "b":
				return &http.Response{StatusCode: http.StatusServiceUnavailable}
			}
			return nil
		}}
		e := &Exporter{}
		exporting(t, e, f, map[string]map[int]string{"a": {0: lines(t, 3)}, "b": {0: lines(t, 3)}, "c": {0: lines(t, 3)}}, 5*time.Second)
		if len(f.got["c"]) != 3 || len(f.got["a"])+len(f.got["b"]) != 0 {
			t.Errorf("got %v, want only the three lines of c", f.got)
		}
		if e.Failing("b") == "" || e.Failing("c") != "" {
			t.Errorf("b fails: %q, c: %q", e.Failing("b"), e.Failing("c"))
		}
	})
}

// TestExportKeepsOrderAcrossRestarts: a receiver takes little at a time, and the exporter begins again: all lines
// arrive, in their order.
func TestExportKeepsOrderAcrossRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := map[string]map[int]string{"a": {0: lines(t, 12000)}}
		add(t, files["a"][0], entry(2, "info", "no \xff UTF-8")+entry(2, "info", strings.Repeat("x", 300<<10))+entry(3, "info", "end"))
		state := filepath.Join(t.TempDir(), "exported.json")
		f := &fakeReceiver{}
		var got []string
		f.response = func(_ string, lines []string) *http.Response {
			if len(lines) > 1000 {
				return &http.Response{StatusCode: http.StatusRequestEntityTooLarge}
			}
			if f.mu.Lock(); len(f.requests) == 20 {
				defer f.mu.Unlock()
				return &http.Response{} // until the exporter is stopped
			}
			f.mu.Unlock()
			return nil
		}
		for range 2 {
			exporting(t, &Exporter{State: state}, f, files, 5*time.Second)
			got = append(got, f.got["a"]...)
		}
		if len(got) != 12003 || got[12000] != "no \uFFFD UTF-8" || got[12002] != "end" {
			t.Fatalf("%d lines", len(got))
		}
		for i := range 12000 {
			if got[i] != fmt.Sprint("line ", i) {
				t.Fatalf("line %d is %q", i, got[i])
			}
		}
	})
}

// TestExportStartsFromOldOrDamagedState from what an earlier release wrote, and from what nobody can read.
func TestExportStartsFromOldOrDamagedState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		name := lines(t, 3)
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		for state, want := range map[string]int{
			fmt.Sprintf(`{"a":{"0":{"i":%d,"o":%d}}}`, inode(info), len(entry(1, "info", "line 0"))): 2,
			`{"a":{"0":{"i":1,"o":5}}}`: 3,
			`{"a":null}`:                3,
			"":                          3,
			"\x00\x00":                  3,
		} {
			file := filepath.Join(t.TempDir(), "exported.json")
			if err := os.WriteFile(file, []byte(state), 0o600); err != nil {
				t.Fatal(err)
			}
			f := &fakeReceiver{}
			exporting(t, &Exporter{State: file}, f, map[string]map[int]string{"a": {0: name}}, 3*time.Second)
			if len(f.got["a"]) != want {
				t.Errorf("after %q: %v", state, f.got)
			}
		}
	})
	for _, endpoint := range []string{"", "collector:4318", "ftp://collector/", "https://", "http://a b/secret"} {
		if err := (&Exporter{Endpoint: endpoint}).Run(t.Context()); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v, want an error without the address", endpoint, err)
		}
	}
}
