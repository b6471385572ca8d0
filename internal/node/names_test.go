package node_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"synod"
	"synod/app"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
	"synod/internal/verify/ledgercheck"
	"synod/receipt"
)

// cell is one value that somebody writes. Its bytes travel as base64.
type cell struct {
	Map, Key, Value []byte
}

func (c cell) String() string { return fmt.Sprintf("%.40q %.20q", c.Map, c.Key) }

// openStore is an application that lets its users choose everything.
func openStore() *app.App {
	a := app.New("open store")
	a.Post("/put", func(c *app.Context) error {
		var in cell
		if err := c.Decode(&in); err != nil {
			return err
		}
		c.Tx().Put(string(in.Map), in.Key, in.Value)
		return nil
	}, app.UserCert)
	a.Post("/get", func(c *app.Context) error {
		var in cell
		if err := c.Decode(&in); err != nil {
			return err
		}
		value, ok := c.Tx().Get(string(in.Map), in.Key)
		if !ok {
			return synod.Errorf(404, synod.CodeResourceNotFound, "Nothing is there.")
		}
		c.Bytes("application/octet-stream", value)
		return nil
	}, app.UserCert).ReadOnly()
	a.Get("/changes", app.ChangeFeed(app.Feed{Maps: []string{"\xff"}, EveryRow: true}), app.UserCert).Historical()
	return a
}

// scriptedStore is the same as a script, whose names are JavaScript's strings.
var scriptedStore = scriptApp(`
const map = (request) => request.body.json().map;
const bytes = (array) => new Uint8Array(array).buffer;
export function put(request) {
  const { key, value } = request.body.json();
  ccf.kv[map(request)].set(bytes(key), bytes(value));
  return {};
}
export function get(request) {
  const value = ccf.kv[map(request)].get(bytes(request.body.json().key));
  return value === undefined ? { statusCode: 404 } : { body: value };
}
`, "put", "get")

// numbers are bytes as the scripted store takes them.
func numbers(b []byte) []int {
	list := make([]int, len(b))
	for i := range b {
		list[i] = int(b[i])
	}
	return list
}

// script is the JSON of a name as JavaScript writes it, which knows half a surrogate
// pair; false if it cannot have such a name.
func script(name string) (json.RawMessage, bool) {
	const half, mark = "\xed\xa0\x80", "half a pair"
	text, err := json.Marshal(strings.ReplaceAll(name, half, mark))
	return json.RawMessage(strings.ReplaceAll(string(text), mark, `\ud800`)), err == nil && utf8.ValidString(strings.ReplaceAll(name, half, mark))
}

// oddCells are the names, keys and values that some reader of entries might stumble
// over, and some more that a seed picks.
func oddCells(seed uint64) []cell {
	var cells []cell
	add := func(name, key, value string) {
		cells = append(cells, cell{[]byte(name), []byte(key), []byte(value)})
	}
	for _, name := range []string{
		"", "public:", "\x00", "public:\x00", "a\nb\x1b[2J", "public:\u202e", "\ufeff", "public:\U0001f512", "PUBLIC:x", "public:public:", `public:"\`,
		"\xff", "public:\xff", "t\xed\xa0\x80", "public:t\xed\xa0\x80", "public:half\xe2\x82",
		strings.Repeat("n", 1<<16), strings.Repeat("n", 1<<16+1), "public:" + strings.Repeat("ü", 1<<15),
		"public:ccf.gov.nodes.info", "public:ccf.gov.users.certs", "public:ccf.internal.signatures", "public:ccf.internal.tree",
		"public:synod.internal.raft", "ccf.internal.x", "public:ccf.x",
	} {
		add(name, "key", "value")
	}
	add("public:values", "", "")
	add("values", "", "")
	add("values", "\xff\x00", strings.Repeat("\x00", 100_000))
	add("public:values", strings.Repeat("k", 100_000), "\xff")
	r := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // a seeded test
	text := func(most int) string {
		b := make([]byte, r.IntN(most))
		for i := range b {
			b[i] = byte(r.Uint32()) //nolint:gosec // a test's numbers are small
			if r.IntN(2) == 0 {
				b[i] %= 0x80
			}
		}
		return string(b)
	}
	for range 40 {
		add([]string{"", "public:"}[r.IntN(2)]+text(8), text(12), text(40))
	}
	return cells
}

// way is one of those in which an application or members write and read.
type way struct {
	app     *app.App
	install func(s *service)
	names   func(name string) (any, bool) // how a request says a map's name; false if it cannot
	bytes   func([]byte) any              // likewise for keys and values
	write   bool                          // members write, by proposals with an action "write"
}

// governedStore is the end of a constitution with an action that writes one value.
const governedStore = `
export function validate(input) { return input.includes('"write"') ? { valid: true } : validateActions(input); }
export function apply(input, id) {
  const { actions: [{ name, args }] } = JSON.parse(input);
  if (name !== "write") return applyActions(input, id);
  const bytes = (array) => new Uint8Array(array).buffer;
  ccf.kv[args.map].set(bytes(args.key), bytes(args.value));
}
`

var ways = map[string]way{
	"native": {
		app: openStore(), install: func(*service) {},
		names: func(name string) (any, bool) { return []byte(name), true }, bytes: func(b []byte) any { return b },
	},
	"script": {
		install: func(s *service) { s.pass(scriptedStore) },
		names:   func(name string) (any, bool) { return script(name) }, bytes: func(b []byte) any { return numbers(b) },
	},
	"governance": {
		app: openStore(), install: func(s *service) { s.governWith(governedStore) },
		names: func(name string) (any, bool) { return []byte(name), true }, bytes: func(b []byte) any { return b },
		write: true,
	},
}

// put writes a cell; nil if it cannot be said.
func (w way) put(s *service, r *running, x cell, wait client.Wait) (*client.Response, error) {
	if !w.write {
		return w.ask(s, r, "/app/put", x, wait)
	}
	name, ok := script(string(x.Map))
	if !ok || !strings.HasPrefix(string(x.Map), "public:") { // what is private is no concern of members'
		return nil, nil
	}
	p, err := s.propose(client.Action{Name: "write", Args: object{"map": name, "key": numbers(x.Key), "value": numbers(x.Value)}})
	if err != nil {
		return nil, err
	}
	if p.State != client.ProposalAccepted {
		s.t.Fatalf("%s: got %+v, want State %v", x, p, client.ProposalAccepted)
	}
	return &client.Response{}, nil
}

// ask posts a cell to an endpoint of a node; nil if it cannot be said.
func (w way) ask(s *service, r *running, path string, x cell, wait client.Wait) (*client.Response, error) {
	name, ok := w.names(string(x.Map))
	if !ok {
		return nil, nil
	}
	body, err := json.Marshal(object{"map": name, "key": w.bytes(x.Key), "value": w.bytes(x.Value)})
	if err != nil {
		s.t.Fatal(err)
	}
	c := s.reuse(r.Node, s.user)
	return c.Do(s.t.Context(), client.Request{Method: http.MethodPost, Path: path, Body: body, Wait: wait})
}

// holds reads what was written.
func (w way) holds(s *service, r *running, cells []cell) {
	s.t.Helper()
	for _, x := range cells {
		if resp, err := w.ask(s, r, "/app/get", cell{Map: x.Map, Key: x.Key}, ""); err != nil || string(resp.Body) != string(x.Value) {
			s.t.Errorf("%s: %v, want %.40q", x, err, x.Value)
		}
	}
}

// TestOddMapNamesSurviveReplicationAndRecovery writes under odd names, with odd keys and values, in every way that is
// open to users and members. What is accepted is read back by a node that follows,
// one that begins with a snapshot and one that recovers the service, and the ledger
// verifies. What is not accepted is answered with the reason.
func TestOddMapNamesSurviveReplicationAndRecovery(t *testing.T) {
	t.Parallel()
	tier.Check(t)
	for what, w := range ways {
		t.Run(what, func(t *testing.T) {
			s := newService(t)
			s.app = w.app
			first := s.run(w.app, s.path("node0"), s.configuration("node0", s.startCommand()))
			s.Node = first.Node
			dir, cfg := s.joining(nil)
			follower := s.run(w.app, dir, cfg)
			s.voting(2)
			s.open()
			w.install(s)
			s.ready(follower)

			var written []cell
			for _, x := range oddCells(1) {
				resp, err := w.put(s, first, x, "")
				refused, _ := errors.AsType[*synod.Error](err)
				switch {
				case resp == nil && err == nil:
				case err == nil:
					written = append(written, x)
					if !utf8.Valid(x.Map) || len(x.Map) > 1<<16 {
						t.Errorf("%s is accepted", x)
					}
				case refused == nil:
					t.Fatalf("%s: got %v, want a refusal by the service", x, err)
				case !utf8.Valid(x.Map) || len(x.Map) > 1<<16:
					if refused.Status != 400 || !strings.Contains(refused.Message, "cannot be written to: its name ") {
						t.Errorf("%s: got %v, want 400 for the map's name", x, err)
					}
				case !strings.Contains(string(x.Map), "ccf.") && !strings.Contains(string(x.Map), "synod."):
					t.Errorf("%s: got %v, want this refusal only for reserved maps", x, err)
				}
			}
			if len(written) < 15 {
				t.Errorf("%d writes are accepted", len(written))
			}
			last := cell{[]byte("public:last"), []byte("key"), []byte("value")}
			written = append(written, last)
			if _, err := w.put(s, first, last, client.WaitCommitted); err != nil {
				t.Fatal(err)
			}

			s.poll("the follower to follow", func() error {
				_, err := w.ask(s, follower, "/app/get", last, "")
				return err
			})
			w.holds(s, follower, written)
			s.snapshotAfter(first, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
			dir, cfg = s.joining(nil)
			joiner := s.run(w.app, dir, cfg)
			s.trust(joiner)
			if len(s.files(joiner, "snapshots")) == 0 {
				t.Error("the joiner began without a snapshot")
			}
			w.holds(s, joiner, written)

			next := s.recoverFrom(first)
			w.holds(next, next.nodes[0], written)
			if err := next.stop(); err != nil {
				t.Fatal(err)
			}
			next.wantLedger()
		})
	}
}

// recoverFrom ends all nodes and recovers the service from the files of one.
func (s *service) recoverFrom(r *running) *service {
	s.t.Helper()
	next := &service{t: s.t, app: s.app, dir: s.t.TempDir(), members: s.members, shares: s.shares, user: s.user}
	next.write("previous.pem", s.ServiceCertificate())
	for _, n := range s.nodes {
		if err := n.stop(); err != nil {
			s.t.Fatal(err)
		}
	}
	if _, err := ledgercheck.Inspect(s.t.Context(), ledgercheck.Options{}, filepath.Join(r.dir, "ledger")); err != nil {
		s.t.Errorf("the ledger: %v", err)
	}
	if err := os.CopyFS(next.path("ledger"), os.DirFS(filepath.Join(r.dir, "ledger"))); err != nil {
		s.t.Fatal(err)
	}
	next.recoverHere()
	next.reopen()
	return next
}

// TestMapsWithNowForbiddenNamesAreRecovered recovers a service whose ledger and snapshot hold maps under names that
// nobody may write to any more: nothing is lost, and nodes that join, receipts, older
// states and feeds know these maps too.
func TestMapsWithNowForbiddenNamesAreRecovered(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	w := ways["native"]
	vectors, err := filepath.Abs("testdata/old-names")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		b, err := os.ReadFile(filepath.Join(vectors, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	person := func(name string) *identity.Participant {
		return &identity.Participant{CertPEM: read(name + "_cert.pem"), KeyPEM: read(name + "_privk.pem")}
	}
	cells := []cell{
		{[]byte("values"), []byte("1"), []byte("before")},
		{[]byte("\xff"), []byte("1"), []byte("private, not UTF-8")},
		{[]byte("public:\xff"), []byte("1"), []byte("public, not UTF-8")},
		{[]byte("public:t\xed\xa0\x80"), []byte("1"), []byte("half a surrogate pair")},
		{[]byte("values"), []byte("2"), []byte("after the snapshot")},
		{[]byte(strings.Repeat("n", 1<<16+1)), []byte("1"), []byte("a long name")},
		{[]byte("values"), []byte("3"), []byte("the last")},
	}
	for _, with := range []bool{false, true} {
		t.Run(fmt.Sprintf("snapshot %v", with), func(t *testing.T) {
			s := &service{
				t: t, app: w.app, dir: t.TempDir(), members: []*identity.Participant{person("member0"), person("member1"), person("member2")},
				shares: []string{read("member0_enc_privk.pem"), read("member1_enc_privk.pem"), read("member2_enc_privk.pem")}, user: person("user0"),
			}
			for _, name := range []string{"ledger", "snapshots"} {
				if name == "snapshots" && !with {
					continue
				}
				if err := os.CopyFS(s.path(name), os.DirFS(filepath.Join(vectors, name))); err != nil {
					t.Fatal(err)
				}
			}
			s.write("previous.pem", read("service_cert.pem"))
			s.recoverHere()
			s.reopen()
			first := s.nodes[0]
			w.holds(s, first, cells)

			s.snapshotAfter(first, func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
			joiner := s.attach("")
			s.poll("the joiner to be known", func() error {
				for id, node := range s.rows("/node/network/nodes") {
					if node.Status == tables.NodePending {
						s.pass(trustAction(id))
						return nil
					}
				}
				return errors.New("nobody waits")
			})
			<-joiner.Opened()
			w.holds(joiner, joiner.nodes[0], cells)

			for _, seqno := range []synod.SeqNo{28, 30, 44} {
				if _, err := s.dial(nil).Receipt(t.Context(), synod.TxID{View: 2, SeqNo: seqno}, receipt.Options{}); err != nil {
					t.Errorf("receipt of 2.%d: %v", seqno, err)
				}
			}
			s.wantChange(s.members[0], "/node/changes?maps=public:%ff", "2.30", "hex:7075626c69633aff", "public, not UTF-8")
			s.wantChange(s.user, "/app/changes", "2.28", "hex:ff", "private, not UTF-8")
			for _, n := range []*service{joiner, s} {
				if err := n.stop(); err != nil {
					t.Fatal(err)
				}
			}
			s.wantLedger()
		})
	}
}

// wantChange wants the first event of a feed to tell of one value.
func (s *service) wantChange(as *identity.Participant, path, id, name, value string) {
	s.t.Helper()
	c := s.dial(as)
	defer c.Close()
	enough := errors.New("enough")
	err := c.Follow(s.t.Context(), client.Feed{Path: path, FromStart: true}, func(e client.Event) error {
		var change client.Change
		if err := json.Unmarshal(e.Data, &change); err != nil {
			return err
		}
		if len(change.Writes) != 1 || e.ID.String() != id || change.Writes[0].Map != name || string(change.Writes[0].Value) != value {
			s.t.Errorf("%s tells of %s: %s", path, e.ID, e.Data)
		}
		return enough
	})
	if !errors.Is(err, enough) {
		s.t.Errorf("%s: got %v, want %v", path, err, enough)
	}
}
