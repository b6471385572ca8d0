package node_test

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"synod/app"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// keyedWrite writes a record with a key, until the response says that it is committed.
func (s *service) keyedWrite(r *running, path, key, body string) (a response) {
	s.t.Helper()
	s.poll("a write with the key "+key, func() (err error) {
		a, err = s.tryRequest(r, "main", "POST", path, body, "content-type", "application/json", "idempotency-key", key, "x-synod-wait", "committed")
		if err == nil && a.header.Get("x-synod-status") != "Committed" {
			err = fmt.Errorf("%d %s", a.status, a.body)
		}
		return err
	})
	if got := a.header.Get("x-synod-request-key"); got != key {
		s.t.Errorf("the response to the request %q names %q", key, got)
	}
	return a
}

func (s *service) wantReplay(got, first response) {
	s.t.Helper()
	const id = "x-ms-ccf-transaction-id"
	if first.status != 200 || got.status != 200 || got.body != first.body || got.header.Get(id) != first.header.Get(id) || got.header.Get("x-synod-replayed") != "true" {
		s.t.Errorf("got %+v, want a replay of %+v", got, first)
	}
}

func TestKeyOutlivesItsPrimary(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const path, body = "/app/log/private", `{"id":7,"msg":"first"}`
	s := startNodes(t, 3)
	first := s.keyedWrite(s.followers()[0], path, "k", body)
	s.put(s.primary(), 7, "second")
	s.gone(s.primary())
	s.primary()
	for _, r := range s.nodes {
		s.wantReplay(s.keyedWrite(r, path, "k", body), first)
	}
	s.shows(s.primary(), 7, "second")
}

func TestKeyOfAScriptIsPrivateAndOutlivesARecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const key = "the-key-of-the-first-write"
	s := setup{interfaces: object{"main": object{"bind_address": "127.0.0.1:0", "app_protocol": "HTTP2"}}}.start(t)
	s.open()
	s.pass(scriptApp(`
export function add() {
  const counter = ccf.kv["public:counter"];
  counter.set(ccf.strToBuf(String(counter.size)), new ArrayBuffer(0));
  ccf.rpc.setFinalHeader("location", "/at/{txid}");
  return { body: "private response " + counter.size };
}
export function peek() { return { body: String(ccf.kv["`+tables.Idempotency+`"].size) }; }`, "add", "peek"))
	node := s.nodes[0]
	first := s.keyedWrite(node, "/app/add", key, "")
	s.wantReplay(s.keyedWrite(node, "/app/add", key, ""), first)
	if a := s.keyedWrite(node, "/app/peek", "peek", ""); a.status != 500 || a.header.Get("x-synod-wrote") != "nothing" {
		t.Errorf("a script that reads the records: %+v", a)
	}
	if a := s.request(node, "GET", "/node/changes?maps="+tables.Idempotency, ""); a.status != 403 {
		t.Errorf("a feed of the records: %+v", a)
	}
	s.snapshotAfter(node, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	second := s.keyedWrite(node, "/app/add", "after the snapshot", "")

	next := s.recover(true)
	next.reopen()
	again := next.keyedWrite(next.nodes[0], "/app/add", key, "")
	next.wantReplay(again, first)
	if got, want := again.header.Get("location"), "/at/"+first.header.Get("x-ms-ccf-transaction-id"); got != want {
		t.Errorf("the location is %q, want %q", got, want)
	}
	next.wantReplay(next.keyedWrite(next.nodes[0], "/app/add", "after the snapshot", ""), second)
	if a := next.keyedWrite(next.nodes[0], "/app/add", "new", ""); a.body != "private response 3" {
		t.Errorf("the third write: %+v", a)
	}
	s.wantLedger()
	for _, dir := range []string{"ledger", "snapshots"} {
		for _, name := range s.files(node, dir) {
			content, err := os.ReadFile(filepath.Join(s.dir, dir, name)) //nolint:gosec // the test's directory
			if err != nil {
				t.Fatal(err)
			}
			for _, private := range []string{key, first.body} {
				if strings.Contains(string(content), private) {
					t.Errorf("%s has %q", name, private)
				}
			}
		}
	}
}

// BenchmarkIdempotencyKey is a small write over TLS from eight sessions, without and with a key. From
// 330,000 writes on, it includes the removal of old keys.
func BenchmarkIdempotencyKey(b *testing.B) {
	a := app.New("records")
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", c.Request.Body, c.Request.Body)
		return c.JSON(true)
	}, app.UserCert)
	for _, name := range []string{"without", "with"} {
		b.Run(name, func(b *testing.B) {
			s := start(b, a)
			s.open()
			var next atomic.Int64
			var sessions sync.WaitGroup
			b.ResetTimer()
			for range 8 {
				// Goroutine: it ends after b.N writes, and the benchmark waits.
				sessions.Go(func() {
					if err := s.writeRaw(&next, int64(b.N), name == "with"); err != nil {
						b.Error(err)
					}
				})
			}
			sessions.Wait()
			b.StopTimer()
		})
	}
}

// writeRaw writes on one connection until next has passed last. An HTTP client would cost more than
// the node does, and hide the difference.
func (s *service) writeRaw(next *atomic.Int64, last int64, keys bool) error {
	dialer := tls.Dialer{Config: s.tls()}
	dialer.Config.Certificates = []tls.Certificate{{Certificate: [][]byte{s.user.CertDER}, PrivateKey: s.user.Key}}
	conn, err := dialer.DialContext(s.t.Context(), "tcp", s.Address("main"))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	request, response := []byte{}, make([]byte, 4096)
	for i := next.Add(1); i <= last; i = next.Add(1) {
		request = append(request[:0], "POST /app/put HTTP/1.1\r\nhost: bench\r\ncontent-length: 3\r\n"...)
		if keys {
			request = fmt.Appendf(request, "idempotency-key: %032x\r\n", i)
		}
		if _, err := conn.Write(fmt.Appendf(request, "\r\n%03d", i%1000)); err != nil {
			return err
		}
		n, err := conn.Read(response) // one TLS record
		if err != nil || !bytes.HasPrefix(response, []byte("HTTP/1.1 200")) || !bytes.HasSuffix(response[:n], []byte("true")) {
			return errors.Join(err, fmt.Errorf("write %d: %q", i, response[:n]))
		}
	}
	return nil
}
