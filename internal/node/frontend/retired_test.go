package frontend

import (
	"errors"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// forwardTo lets n2 forward a request to n1, which then serves only a.
func forwardTo(t *testing.T, s *fakeService, a *app.App, method, url string) *app.Response {
	t.Helper()
	cfg := s.nodes["n1"].cfg
	cfg.Mounts = []Mount{{Prefix: "/app", App: a, Open: func() bool { return true }}}
	server, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	b, err := encodeRequest(&forwardedRequest{iface: "main", sessionID: 1, timeout: time.Second, req: &app.Request{Method: method, URL: url}})
	if err != nil {
		t.Fatal(err)
	}
	response, err := parseResponse(server.HandleForwarded(t.Context(), "n2", b))
	if err != nil {
		t.Fatal(err)
	}
	return response.resp
}

// A node can forward a request in any name, and the host can delay it in the primary until after the
// rekey that follows this node's retirement.
func TestDelayedRequestOfRetiredNodeIsRefused(t *testing.T) {
	for name, finish := range map[string]func(*app.Context) error{
		"read":  func(c *app.Context) error { c.Text("later data"); return nil },
		"error": func(*app.Context) error { return synod.Errorf(400, synod.CodeInvalidInput, "later data") },
		"write": func(c *app.Context) error { c.Tx().Put("records", []byte("k"), []byte("v")); return nil },
	} {
		s, a := newService(t, 2, nil), app.New("test")
		a.Post("/late", func(c *app.Context) error {
			s.mu.Lock()
			s.retired = map[synod.NodeID]bool{"n2": true}
			s.mu.Unlock()
			return finish(c)
		})
		resp := forwardTo(t, s, a, "POST", "/app/late")
		if resp.Status != 503 || !strings.Contains(string(resp.Body), synod.CodeInvalidNodeState) || len(s.log) != 1 {
			t.Errorf("%s: got %d %s and %d writes, want 503 and none", name, resp.Status, resp.Body, len(s.log)-1)
		}
	}
}

// The host can also delay a write after its last check.
func TestForwardedWriteConflictsWithRetirementOfItsSender(t *testing.T) {
	s, a := newService(t, 2, nil), app.New("test")
	n := s.nodes["n1"]
	var got error
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), []byte("v"))
		write, _ := c.Tx().(applicationTx)
		n.set(func(n *fakeNode) {
			n.onSubmit = func() {
				tx := n.store.Begin()
				defer tx.Release()
				tx.Put(tables.Nodes, []byte("n2"), []byte("retired"))
				if _, err := n.Submit(apply.Prepare(tx, [32]byte{})); err != nil {
					t.Error(err)
				}
				got = n.store.Check(write.Tx)
			}
		})
		return nil
	})
	forwardTo(t, s, a, "POST", "/app/put")
	if !errors.Is(got, kv.ErrConflict) {
		t.Errorf("ordering the write gives %v, want a conflict", got)
	}
}
