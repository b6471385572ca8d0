package proxycmd

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/receipt"
)

// detached returns a handler without a service. A request that it forwards panics.
func detached(t *testing.T, warnings io.Writer) *handler {
	t.Helper()
	return &handler{env: &command.Env{Stderr: warnings}, at: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8100}, state: filepath.Join(t.TempDir(), "state.json")}
}

func codeOf(t *testing.T, w *httptest.ResponseRecorder) string {
	t.Helper()
	var body struct{ Error struct{ Code string } }
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil {
		t.Fatalf("%s: %v", w.Body, err)
	}
	return body.Error.Code
}

func TestPagesAndBrokenBodiesAreNotForwarded(t *testing.T) {
	t.Parallel()
	const own, page, broken = "127.0.0.1:8100", http.StatusForbidden, http.StatusBadRequest
	for _, c := range []struct {
		host, header, value string
		want                int
	}{
		{own, "Accept", "*/*", broken},
		{"localhost:8100", "Sec-Fetch-Site", "none", broken}, // the user has typed the address
		{own, "Sec-Fetch-Mode", "cors", broken},              // Node's fetch
		{"rebound.example:8100", "Accept", "*/*", page},
		{"localhost.example:8100", "Accept", "*/*", page},
		{"127.0.0.1", "Accept", "*/*", page},
		{own, "Origin", "null", page},
		{own, "Origin", "http://" + own, page},
		{own, "Referer", "https://site.example/", page},
		{own, "Sec-Fetch-Site", "cross-site", page},
		{own, "Sec-Fetch-Site", "same-site", page}, // another port of this machine
	} {
		r := httptest.NewRequest(http.MethodPost, "/app/x", io.MultiReader(strings.NewReader("half"), iotest.ErrReader(io.ErrUnexpectedEOF)))
		r.Host = c.host
		r.Header.Set(c.header, c.value)
		w := httptest.NewRecorder()
		if detached(t, io.Discard).ServeHTTP(w, r); w.Code != c.want || codeOf(t, w) == "" {
			t.Errorf("%+v: got %d %s", c, w.Code, w.Body)
		}
	}
}

func TestNodeCannotSpeakForTheProxy(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	dropped := []string{headerCOSEReceipt, headerJSONReceipt, headerClaims, headerStage, "Access-Control-Allow-Origin", "Set-Cookie", "X-Hop"}
	from := http.Header{"Etag": {"1"}, "Connection": {"close, x-hop"}}
	for _, name := range dropped {
		from.Set(name, "x")
	}
	copyHeader(w, from)
	for _, name := range dropped {
		if w.Header().Get(name) != "" {
			t.Errorf("got %s, want none", name)
		}
	}
	if h := w.Header(); h.Get("Etag") != "1" || !strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("got %v, want the application's header and a sandbox", h)
	}
}

func TestEachStageHasItsError(t *testing.T) {
	t.Parallel()
	cause := errors.New("cause")
	changed := &client.IdentityError{Reason: client.ReasonChanged}
	for _, c := range []struct {
		err              error
		status           int
		code, stage, key string
	}{
		{&client.ConnectionError{Err: cause}, 503, "ServiceUnreachable", "connection", ""},
		{&client.CommitError{IdempotencyKey: "k", Since: 7, Err: cause}, 504, "OutcomeUnknown", "commit", "k7"},
		{&client.CommitError{IdempotencyKey: "k", Since: 7, Err: changed}, 502, "IdentityRefused", "identity", "k7"},
		{&client.EvidenceError{}, 502, "EvidenceRefused", "evidence", ""},
		{&client.ReceiptError{Err: cause}, 502, "ReceiptRefused", "receipt", ""},
		{cause, 400, synod.CodeInvalidInput, "", ""},
	} {
		w := httptest.NewRecorder()
		detached(t, io.Discard).fail(w, c.err)
		h := w.Header()
		if w.Code != c.status || codeOf(t, w) != c.code || h.Get(headerStage) != c.stage || h.Get("Idempotency-Key")+h.Get("X-Synod-Retry") != c.key {
			t.Errorf("%+v: got %d %v %s", c, w.Code, h, w.Body)
		}
	}
}

func TestForkIsSavedAndReportedOnce(t *testing.T) {
	t.Parallel()
	var warnings strings.Builder
	h := detached(t, &warnings)
	a, b := &receipt.SignedRoot{TxID: synod.TxID{View: 2, SeqNo: 9}}, &receipt.SignedRoot{TxID: synod.TxID{View: 3, SeqNo: 9}, Root: [32]byte{1}}
	for range 2 {
		w := httptest.NewRecorder()
		h.fail(w, &client.HistoryError{Kind: client.Fork, Known: a, Seen: b, Fork: &receipt.Fork{Older: a, Newer: b}})
		if codeOf(t, w) != "HistoryRefused" || !strings.Contains(w.Body.String(), "state.json.fork") {
			t.Errorf("got %s, want the place of the proof", w.Body)
		}
	}
	if proof, err := os.ReadFile(h.state + ".fork"); err != nil || !strings.Contains(string(proof), `"3.9"`) || strings.Count(warnings.String(), "warning:") != 1 {
		t.Errorf("got %s, %v and %q, want the proof and one warning", proof, err, &warnings)
	}
}

func TestOnlyARollbackNamesTheCommandThatAcceptsIt(t *testing.T) {
	t.Parallel()
	h := detached(t, io.Discard)
	h.accept = (&flags{state: "state.json", urls: []string{"https://node.example:8000"}, files: &command.Trust{Policy: "my trust.json"}}).acceptCommand()
	for kind, want := range map[client.HistoryKind]bool{client.Rollback: true, client.Fork: false, client.BadProof: false} {
		w := httptest.NewRecorder()
		h.fail(w, &client.HistoryError{Kind: kind, Known: &receipt.SignedRoot{}, Seen: &receipt.SignedRoot{}})
		if strings.Contains(w.Body.String(), "synod monitor accept --state state.json --url https://node.example:8000 --policy 'my trust.json'") != want {
			t.Errorf("%s: got %s", kind, w.Body)
		}
	}
}
