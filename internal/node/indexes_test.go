package node_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp"
	"synod/internal/ledgerapp/entries"
	"synod/internal/ledgerapp/wire"
	"synod/internal/member/ask"
	"synod/internal/node"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// recordsApp has a private map, and no index.
func recordsApp() *app.App {
	a := app.New("indexed")
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("records", []byte("k"), c.Request.Body)
		return nil
	})
	return a
}

// indexedApp adds an index of the map's values, and counts the writes that the index reads.
func indexedApp(version string, extracted *atomic.Int64) *app.App {
	a := recordsApp()
	ix := a.IndexBy("values", "records", func(w app.Write) [][]byte {
		extracted.Add(1)
		return [][]byte{w.Value}
	}).Version(version)
	a.Get("/find", func(c *app.Context) error {
		value, _ := c.Query("value")
		found, err := ix.FindLast(c, []byte(value), 1, c.Node().Committed().SeqNo, 1)
		if err != nil {
			return err
		}
		return c.JSON(found)
	}).Historical()
	a.Get("/peek", func(c *app.Context) error {
		return c.JSON(c.Tx().Len(tables.IndexSegments) + c.Tx().Len(tables.IndexBlocks))
	}).ReadOnly()
	return a
}

// putValues writes some values, and returns their transactions.
func (s *service) putValues(prefix string, count int) map[string]synod.SeqNo {
	s.t.Helper()
	written := map[string]synod.SeqNo{}
	for i := range count {
		value := fmt.Sprint(prefix, i)
		resp := testkit.Must(s.reuse(s.Node, nil).Do(s.t.Context(), client.Request{Method: "POST", Path: "/app/put", Body: []byte(value)}))
		written[value] = resp.TxID.SeqNo
	}
	s.allCommitted()
	return written
}

func (s *service) wantFound(value string, want synod.SeqNo) {
	s.t.Helper()
	var got []synod.SeqNo
	s.poll("a search", func() error {
		_, err := s.reuse(s.Node, nil).Get(s.t.Context(), "/app/find?value="+value, &got)
		return err
	})
	if !slices.Equal(got, []synod.SeqNo{want}) {
		s.t.Errorf("%s: got %v, want %d", value, got, want)
	}
}

// recorded waits until the primary has recorded the indexes of all but the newest transactions.
func (s *service) recorded(indexes int) {
	s.t.Helper()
	s.poll("the segments of the indexes", func() error {
		left := s.Unrecorded()
		if len(left) != indexes || slices.Max(left) > s.leafLength {
			return fmt.Errorf("the indexes lack %v transactions", left)
		}
		return nil
	})
	s.allCommitted()
}

func TestNodeDoesNotStartWithAnIndexWithoutAVersion(t *testing.T) {
	t.Parallel()
	s := newService(t)
	dir := s.path("node0")
	options := s.nodeOptions(indexedApp("", nil), dir, s.configuration("node0", s.startCommand()), slog.New(slog.DiscardHandler))
	files := filepath.Join(dir, "*")
	before := testkit.Must(filepath.Glob(files))
	_, err := node.Start(options)
	const want = `index "values" has no version: add .Version("1") to its call of IndexBy`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
	after := testkit.Must(filepath.Glob(files))
	if !slices.Equal(after, before) {
		t.Errorf("got the files %v, want only %v", after, before)
	}
}

func TestIndexIsBuiltOnce(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, onHardware := range map[string]bool{"virtual": false, "hardware": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var extracted atomic.Int64
			s := newService(t)
			s.app, s.leafLength = indexedApp("1", &extracted), 16
			if onHardware {
				s.on(allowedGuest(t))
			}
			s.launch(s.startCommand(), s.directories())
			s.open()
			s.allowSealing(true)
			old := s.putValues("secret-value-", 300)
			s.rekey()
			s.putValues("later", 300)
			s.recorded(2)
			var rows int
			testkit.Must(s.reuse(s.Node, nil).Get(t.Context(), "/app/peek", &rows))
			if rows != 0 {
				t.Errorf("the application sees %d rows of indexes, want none", rows)
			}

			next := killed(s, s)[0]
			next.machine, next.leafLength = s.machine, s.leafLength
			extracted.Store(0)
			next.launch(next.resumeCommand(), next.directories())
			<-next.Opened()
			for value, seqno := range old {
				next.wantFound(value, seqno)
			}
			// The node reads the newest transactions, and one leaf as a sample.
			if n := extracted.Load(); n > 4*16 {
				t.Errorf("after a power cut, the index has read %d writes again, want only a few", n)
			}
			testkit.NoError(t, next.stop())
			next.wantGoverned()
			for name, text := range next.contents("ledger/*") {
				if strings.Contains(text, "secret-value-") {
					t.Errorf("%s has a key of the index in the clear", name)
				}
			}
		})
	}
}

// The ledger has no segments of the index, like one that 0.5.0 has written, or 0.6.0 with an index without a version.
func TestNewVersionOfAnIndexIsRecordedInTheBackground(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	var extracted atomic.Int64
	s := newService(t)
	s.app, s.leafLength = recordsApp(), 16
	s.launch(s.startCommand(), s.directories())
	s.open()
	old := s.putValues("old", 300)
	s.app = indexedApp("1", &extracted)
	s = s.recover(false)
	s.reopen()
	s.wantFound("new0", s.putValues("new", 1)["new0"])
	s.recorded(2)
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })

	var again atomic.Int64
	s.app = indexedApp("1", &again)
	joined := s.attach("")
	id := joined.ID().Node
	s.status(id, tables.NodePending)
	s.commit(trustAction(id))
	joined.wantFound("old7", old["old7"])
	if n := again.Load(); n > 4*16 {
		t.Errorf("the index of a new node has read %d writes, want only a few", n)
	}
}

// oldLedger is a ledger of several files, each of which has one decision and the entries of one collection.
type oldLedger struct {
	*service
	first, last []synod.TxID // the entries of each file
}

func startOldLedger(t *testing.T) *oldLedger {
	t.Helper()
	s := newService(t)
	s.write("constitution.js", constitutions.Managed(constitutions.LedgerActions()))
	s.app, s.leafLength = ledgerapp.New(), 32
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.pass(client.Action{Name: "set_ledger_type", Args: object{"type": "Private"}},
		client.Action{Name: "set_ledger_user", Args: object{"cert": s.user.CertPEM, "roles": []string{"Administrator"}}})
	l := &oldLedger{service: s}
	for file := range 5 {
		s.commit(client.Action{Name: "trigger_ledger_chunk"})
		add := func(count int) synod.TxID {
			var done struct{ LastTransactionID synod.TxID }
			a := s.request(s.nodes[0], "POST", fmt.Sprint("/app/batches?format=text&collectionId=c", file), strings.Repeat("an entry\n", count))
			testkit.NoError(t, json.Unmarshal([]byte(a.body), &done))
			return done.LastTransactionID
		}
		l.first = append(l.first, add(1))
		l.last = append(l.last, add(99))
		s.recorded(2)
	}
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	return l
}

// fileWith returns the path of the ledger file with a transaction.
func (s *service) fileWith(id synod.TxID) string {
	s.t.Helper()
	for _, file := range testkit.Must(os.ReadDir(s.path("ledger"))) {
		name, _ := ledger.ParseName(file.Name())
		if name.Committed && name.Start <= id.SeqNo && id.SeqNo <= name.End {
			return filepath.Join(s.path("ledger"), file.Name())
		}
	}
	s.t.Fatalf("no committed file has %s", id)
	return ""
}

// count lists entries as the commands do.
func (s *service) count(query url.Values) (n int, _ error) {
	s.t.Helper()
	address := "https://" + s.Address("main")
	service := testkit.Must(client.Connect(s.t.Context(), address, client.WithServiceCertificate([]byte(s.ServiceCertificate())),
		client.WithClientCertificate([]byte(s.user.CertPEM), []byte(s.user.KeyPEM))))
	l := testkit.Must(entries.Open(s.t.Context(), service, address, 30*time.Second))
	defer l.Close()
	err := l.Pages(s.t.Context(), query, func(page []wire.Entry) (bool, error) {
		n += len(page)
		return true, nil
	})
	return n, err
}

func TestFaultyFileFailsOnlyTheQueriesThatReachIntoIt(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, spoil := range map[string]func(path string) error{
		"missing": os.Remove,
		"damaged": func(path string) error {
			text, err := os.ReadFile(path)
			for i := len(text) / 20; i < len(text)/20*19; i += 97 {
				text[i] ^= 1
			}
			return errors.Join(err, os.WriteFile(path, text, 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := startOldLedger(t)
			testkit.NoError(t, l.stop())
			path := l.fileWith(l.first[2])
			testkit.NoError(t, spoil(path))
			s := l.recover(true)
			s.reopen()
			for _, file := range []int{0, 1, 3, 4} {
				for _, more := range []url.Values{{}, {"order": {"desc"}}, {"since": {"2020-01-01T00:00:00Z"}, "until": {"2999-01-01T00:00:00Z"}}} {
					more.Set("allCollections", "true")
					more.Set("fromTransactionId", l.first[file].String())
					more.Set("toTransactionId", l.last[file].String())
					n, err := s.count(more)
					if n != 100 || err != nil {
						t.Errorf("%v: got %d entries and %v, want 100", more, n, err)
					}
				}
			}
			_, err := s.count(url.Values{"collectionId": {"c2"}})
			if err == nil || !strings.Contains(err.Error(), filepath.Base(path)) || strings.Contains(err.Error(), s.dir) {
				t.Errorf("got %v, want an error that names %s without its directory", err, filepath.Base(path))
			}
			found, err := ask.EndedProposals(t.Context(), s.dial(nil), func(*ask.Ended) bool { return true })
			if err == nil || !strings.Contains(err.Error(), "The feed cannot continue") || len(found) == 0 {
				t.Errorf("got %d proposals and %v, want some, and an error for the others", len(found), err)
			}
		})
	}
}

// A file without a decision is of no use to a feed of governance, so the feed must not need it.
func TestFeedOfGovernanceReadsOnlyItsTransactions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app, s.leafLength = indexedApp("1", new(atomic.Int64)), 32
	cfg := s.directories()
	set(cfg, "20KB", "ledger", "chunk_size")
	s.launch(s.startCommand(), cfg)
	s.open()
	proposals := func(s *service) (events []string) {
		commit := s.Replica().Committed().SeqNo
		reached := errors.New("reached")
		err := s.dial(nil).Follow(t.Context(), client.Feed{Path: "/node/changes?maps=" + tables.Proposals, FromStart: true, Positions: true, Strict: true}, func(e client.Event) error {
			if e.Data != nil {
				events = append(events, string(e.Data))
			}
			if e.ID.SeqNo >= commit {
				return reached
			}
			return nil
		})
		if !errors.Is(err, reached) {
			t.Fatal(err)
		}
		return events
	}
	var middle synod.SeqNo
	for i := range 7 {
		written := s.putValues("v", 150)
		if i == 3 {
			middle = written["v0"]
		}
	}
	s.recorded(2)
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	s.allCommitted()
	want := proposals(s)
	testkit.NoError(t, s.stop())
	path := s.fileWith(synod.TxID{SeqNo: middle})
	text := testkit.Must(os.ReadFile(path))
	text[len(text)/2] ^= 1
	clear(text[8 : len(text)/2])
	testkit.NoError(t, os.WriteFile(path, text, 0o600))
	s = s.recover(true)
	s.governed()
	s.reopen()
	s.allCommitted()
	got := proposals(s)
	if len(want) < 3 || len(got) <= len(want) || !slices.Equal(got[:len(want)], want) {
		t.Errorf("got %d events, want the earlier %d, and those of the recovery", len(got), len(want))
	}

	var page nodewire.GovernancePage
	testkit.Must(s.dial(nil).Get(t.Context(), "/node/governance", &page))
	withProposals := slices.DeleteFunc(page.Transactions, func(tx nodewire.GovernanceTransaction) bool {
		return !slices.ContainsFunc(tx.Tables, func(table nodewire.GovernanceTable) bool { return string(table.Name) == tables.Proposals })
	})
	if !page.Complete || len(withProposals) != len(got) {
		t.Errorf("the page has %d transactions with proposals, and is complete: %t. Want all %d", len(withProposals), page.Complete, len(got))
	}
}

// A primary with bad code records a list of governance that leaves transactions out.
func TestAuditFindsWhatTheListOfGovernanceHides(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	prefix := segment.PrefixOf(tables.ListVersion)
	for name, forge := range map[string]func(*kv.Tx, segment.Ref){
		"a segment without terms": func(tx *kv.Tx, ref segment.Ref) {
			ref.Head = segment.Pointer{}
			tx.Put(tables.ListSegments, prefix.KeyOf(ref), ref.Append(nil))
		},
		"another salt": func(tx *kv.Tx, _ segment.Ref) { tx.Put(tables.ListSegments, prefix[:], make([]byte, 32)) },
		"a segment for the future": func(tx *kv.Tx, _ segment.Ref) {
			ref := segment.Ref{Range: segment.Range{From: 5000, To: 6000}}
			tx.Put(tables.ListSegments, prefix.KeyOf(ref), ref.Append(nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t)
			s.app, s.leafLength = indexedApp("1", new(atomic.Int64)), 16
			s.launch(s.startCommand(), s.directories())
			s.open()
			s.putValues("v", 40)
			s.recorded(2)
			testkit.NoError(t, s.RogueWrite(func(tx *kv.Tx) error {
				forge(tx, segment.ReadDirectory(tx, tables.ListSegments, prefix).Refs[0])
				return nil
			}))
			s.allCommitted()
			testkit.NoError(t, s.stop())
			_, report, err := governance.Directory(t.Context(), ledgercheck.Inspect, s.path("ledger"))
			testkit.NoError(t, err)
			if len(report.Findings) == 0 || report.Findings[0].Table != tables.ListSegments || report.Findings[0].Kind != governance.Violation {
				t.Errorf("got the findings %+v, want a violation in the list", report.Findings)
			}
		})
	}
}
