//go:build e2e

package clients

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

// TestTrustFile leads each client to copies and recoveries that no real node or member would make.
func TestTrustFile(t *testing.T) {
	var all sync.WaitGroup
	for _, name := range append([]string{"asyncio"}, languages...) {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				c, log := startCaller(t, name)
				for title, run := range map[string]func(*host){
					"write during a recovery":          (*host).writeDuringRecovery,
					"recovery that loses a known root": (*host).loseKnownRoot,
					"another copy after the check":     (*host).switchAfterCheck,
					"missing ledger files":             (*host).prune,
					"offline receipts":                 (*host).verifyOffline,
				} {
					t.Run(title, func(t *testing.T) { run(newHost(t, c, log)) })
				}
			})
		})
	}
	all.Wait()
}

// host chooses which ledger a client reaches.
type host struct {
	*httptest.Server
	t           *testing.T
	client      caller
	log         *output
	old, first  *fakeledger.Ledger // before the floor, and at it
	file, state string
	ledger      atomic.Pointer[fakeledger.Ledger]
	instead     sync.Map // http.HandlerFunc by path
}

func newHost(t *testing.T, c caller, log *output) *host {
	h := &host{t: t, client: c, log: log, old: fakeledger.New(), state: filepath.Join(t.TempDir(), "state.json")}
	h.first = h.old.Copy().Grow(1)
	h.file = h.save(h.first.TrustFile())
	h.ledger.Store(h.first)
	h.Server = serveAs(t, h, h.ledger.Load)
	log.reset()
	return h
}

func (h *host) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	value, _ := h.instead.LoadAndDelete(r.URL.Path)
	handler, ok := value.(http.Handler)
	if !ok {
		handler = h.ledger.Load()
	}
	handler.ServeHTTP(w, r)
}

// once replaces the next response at a path.
func (h *host) once(path string, handler http.HandlerFunc) { h.instead.Store(path, handler) }

func (h *host) save(content []byte) string {
	name := filepath.Join(h.t.TempDir(), "file.json")
	testkit.NoError(h.t, os.WriteFile(name, content, 0o600))
	return name
}

func (h *host) restart(l *fakeledger.Ledger) {
	h.ledger.Store(l)
	h.CloseClientConnections()
}

func (h *host) connect() object {
	return object{"op": "connect", "urls": []string{h.URL}, "policy": h.file, "state": h.state}
}

// want runs a command. outcome is that of a reply, or an error's stage and kind.
func (h *host) want(command object, outcome string) {
	h.t.Helper()
	r := h.client.try(command)
	got := r.outcome()
	if r.Error != nil {
		got += "/" + r.Error.Kind
	}
	if got != outcome {
		h.t.Fatalf("%s: got %s (%v), want %s", command["op"], got, r.Error, outcome)
	}
}

// wantTimeout wants a command to end with an error of the trust check. The time must suffice for one check, so it grows.
func (h *host) wantTimeout(command object, kind, text string) {
	h.t.Helper()
	var r reply
	for limit := 1000; limit < 60_000; limit *= 2 {
		command["timeout_ms"] = limit
		r = h.client.try(command)
		if r.outcome() != "connection" {
			break
		}
	}
	if r.outcome() != "identity" || r.Error.Kind != kind || !strings.Contains(r.Error.Message, text) {
		h.t.Fatalf("%s: got %v, want identity/%s with %q", command["op"], r.Error, kind, text)
	}
}

var fakeWrite = object{"op": "write", "path": "/app/write", "body": 1}

func (h *host) writeDuringRecovery() {
	members := h.first.Members
	h.first.Members = members[:2] // the file is outdated
	h.want(h.connect(), "unwritten")
	next := h.first.Recovered().SignedBy(members[0])
	h.restart(next)
	h.wantTimeout(object{"op": "read", "path": "/app/read"}, "no_succession", "1 of the 2")
	next.SignedBy(members[1])

	// The service is lost again, with a write in flight. Members sign only after the client has asked.
	h.once("/app/write", func(http.ResponseWriter, *http.Request) {
		last := next.Recovered()
		h.once("/gov/service/successions", func(w http.ResponseWriter, r *http.Request) {
			last.ServeHTTP(w, r)
			last.SignedBy(members...)
		})
		h.ledger.Store(last)
		panic(http.ErrAbortHandler)
	})
	h.want(fakeWrite, "written")
	if next.Calls() != 0 || h.ledger.Load().Calls() != 1 {
		h.t.Errorf("got %d and %d writes, want one in the last service", next.Calls(), h.ledger.Load().Calls())
	}
	const warning = "older than the last change of members"
	h.log.await(h.t, warning)
	if strings.Count(h.log.String(), warning) != 1 {
		h.t.Errorf("want one warning for three checks, got:\n%s", h.log)
	}
}

func (h *host) loseKnownRoot() {
	cut := h.first.Recovered().Grow(3).SignedBy(h.first.Members...)
	h.first.Grow(1)
	h.want(h.connect(), "unwritten")
	h.restart(cut)
	h.want(fakeWrite, "history/rollback")
	if cut.Calls() != 0 {
		h.t.Error("the write has reached the recovery")
	}
}

func (h *host) switchAfterCheck() {
	for outcome, copied := range map[string]*fakeledger.Ledger{"history/rollback": h.old, "history/fork": h.old.Copy().Grow(3)} {
		h.restart(copied)
		h.once("/node/root", h.first.ServeHTTP)
		h.want(h.connect(), outcome)
	}
}

func (h *host) prune() {
	var lack http.HandlerFunc
	lack = func(w http.ResponseWriter, r *http.Request) {
		h.once("/node/root", lack)
		if r.URL.Query().Get("since") == "6" { // the floor
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		h.ledger.Load().ServeHTTP(w, r)
	}
	h.first.Grow(1)
	h.want(h.connect(), "unwritten")
	h.once("/node/root", lack)
	elected := h.first.Copy()
	elected.View++ // clients check again in each view
	h.restart(elected.Grow(1))
	h.want(fakeWrite, "written")
	h.wantTimeout(h.connect(), "behind", "newer trust file")
}

func (h *host) verifyOffline() {
	next := h.first.Recovered().SignedBy(h.first.Members[0])
	tooFew := h.save(next.Successions())
	signed := h.save(next.SignedBy(h.first.Members[1]).Successions())
	h.first.Grow(1)
	for name, c := range map[string]struct {
		receipt           []byte
		successions, want string
	}{
		"kept":               {h.first.Receipt(5), signed, "2.5"},
		"lost":               {h.first.Receipt(7), signed, ""},
		"new":                {next.Receipt(7), signed, "4.7"},
		"too few signatures": {next.Receipt(7), tooFew, ""},
	} {
		r := h.client.try(object{"op": "verify", "policy": h.file, "successions": c.successions, "receipt": c.receipt})
		if r.TransactionID != c.want || (c.want == "" && (r.Error == nil || r.Error.Kind != "wrong_service")) {
			h.t.Errorf("%s: got %q, %v, want %q", name, r.TransactionID, r.Error, c.want)
		}
	}
}
