//go:build e2e

package clients

import (
	"cmp"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/client"
	"synod/e2e/harness"
	"synod/internal/base/textfile"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

// scenario is one call in testdata/protocol.json. The ledger ends at 2.4, so an honest write is 2.5.
type scenario struct {
	Name      string  `json:"name"`
	Method    string  `json:"method"` // POST, or GET
	Path      string  `json:"path"`   // /app/write, or /app/read
	Claims    *string `json:"claims"`
	TimeoutMS int     `json:"timeout_ms"`
	Version   string  `json:"version"` // that the node reports; without one, it has no /node/version
	// Pin lists the certificates in the pinned file: "own", the default, and "other".
	Pin []string `json:"pin"`
	// StateClaimsPin begins with a state of the node's service that lists "other" as an earlier key.
	StateClaimsPin bool                  `json:"state_claims_pin"`
	Responses      map[string][]response `json:"responses"` // by path, in turn
	Want           struct {
		Outcome  string `json:"outcome"`  // written, replayed, unwritten, or the stage of an error
		Kind     string `json:"kind"`     // of a history error
		Writes   int    `json:"writes"`   // in the ledger that the node has at the end
		Requests *int   `json:"requests"` // to the application; absent if it depends on the pauses
		LeastMS  int    `json:"least_ms"` // that the call takes
	} `json:"want"`
}

// caller is a driver, or the proxy behind a driver's commands.
type caller interface {
	try(command object) reply
}

// TestProtocol plays one script against all clients. docs/reference/call-protocol.md has its rules.
func TestProtocol(t *testing.T) {
	var script []scenario
	testkit.NoError(t, textfile.UnmarshalStrict(readFile(t, "testdata/protocol.json"), &script))
	own, other := fakeledger.New(), fakeledger.New().Grow(1)
	var all sync.WaitGroup // t.Parallel would run only as many as there are CPUs, and they mostly wait
	for _, name := range append([]string{"asyncio", "proxy"}, languages...) {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				c, log := startCaller(t, name)
				for _, s := range script {
					if name == "proxy" && s.Claims != nil {
						continue // it takes no claims, but returns their digest
					}
					t.Run(s.Name, func(t *testing.T) { s.run(t, c, newPlayer(t, own, other, log, s.Version)) })
				}
			})
		})
	}
	all.Wait()
}

func startCaller(t *testing.T, name string) (caller, *output) {
	if name == "proxy" {
		p := &proxyDriver{t: t, binary: harness.Bin("synod"), log: &output{}}
		t.Cleanup(p.stop)
		return p, p.log
	}
	d := startNamed(t, name)
	return d, d.log
}

func (s *scenario) run(t *testing.T, c caller, p *player) {
	log := p.warnings
	log.reset()
	call := object{"op": "write", "path": cmp.Or(s.Path, "/app/write") + "?private", "body": "private", "claims": s.Claims}
	if s.Method == http.MethodGet {
		call["op"] = "read"
	}
	r := s.connect(t, c, p)
	began := time.Now()
	if r.Error == nil {
		p.play(s.Responses)
		r = c.try(call)
	}
	if took := time.Since(began); took.Milliseconds() < int64(s.Want.LeastMS) {
		t.Errorf("the call took %s, want at least %d ms", took, s.Want.LeastMS)
	}
	requests, writes := p.play(nil), p.ledger.Load().Calls()
	if r.outcome() != s.Want.Outcome || writes != s.Want.Writes {
		t.Fatalf("got %s (%v) after %d writes and %d requests, want %+v", r.outcome(), r.Error, writes, requests, s.Want)
	}
	if want := s.Want.Requests; want != nil && requests != *want {
		t.Errorf("got %d requests, want %d", requests, *want)
	}
	if r.Wrote && (r.TransactionID != "2.5" || !slices.Equal(r.Receipt, p.ledger.Load().Receipt(5))) {
		t.Errorf("got transaction %s, want 2.5 with its receipt", r.TransactionID)
	}
	s.checkNextCall(t, c, p, call)
	if text := strings.ReplaceAll(log.String(), os.TempDir(), ""); strings.Contains(text, "private") {
		t.Errorf("the log has the query, the body, the token or an error's message:\n%s", text)
	}
}

// checkNextCall repeats a call at a node that is honest again.
func (s *scenario) checkNextCall(t *testing.T, c caller, p *player, call object) {
	switch {
	case s.Want.Outcome == "commit" && s.Method == "":
		call["resume"] = true
		r := c.try(call)
		if writes := p.ledger.Load().Calls(); !r.Wrote || writes != 1 {
			t.Errorf("the resumed call: got %s (%v) after %d writes, want one", r.outcome(), r.Error, writes)
		}
	case s.Want.Outcome == "history":
		r := c.try(call)
		if requests := p.play(nil); r.outcome() != "history" || r.Error.Kind != s.Want.Kind || requests != 0 {
			t.Errorf("the next call: got %v after %d requests, want %s and none", r.Error, requests, s.Want.Kind)
		}
	}
}

func (s *scenario) connect(t *testing.T, c caller, p *player) (r reply) {
	dir, own, other := t.TempDir(), p.start.ID, p.other.ID
	pin, state := filepath.Join(dir, "pin.pem"), filepath.Join(dir, "state.json")
	certificates := strings.NewReplacer("own", own.Cert, "other", other.Cert).Replace(cmp.Or(strings.Join(s.Pin, ""), "own"))
	testkit.NoError(t, os.WriteFile(pin, []byte(certificates), 0o600))
	if s.StateClaimsPin {
		harness.WriteJSON(t, state, client.State{ServiceCertificate: own.Cert, Previous: []string{other.Fingerprint()}, Root: p.start.Newest()})
	}
	r = c.try(object{
		"op": "connect", "urls": []string{p.URL}, "service_certificate": pin, "state": state,
		"token": "private", "timeout_ms": cmp.Or(s.TimeoutMS, 30_000),
	})
	if r.Error == nil && r.Trusted != own.Fingerprint() {
		t.Errorf("trusted: got %q, want %s", r.Trusted, own.Fingerprint())
	}
	return r
}

func (r reply) outcome() string {
	switch {
	case r.Error != nil:
		return r.Error.Stage
	case !r.Wrote:
		return "unwritten"
	case r.Replayed:
		return "replayed"
	}
	return "written"
}
