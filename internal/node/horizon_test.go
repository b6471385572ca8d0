package node_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/client"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/entries"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
)

// pastApp has a private map, and each way to read its past.
func pastApp() *app.App {
	a := app.New("past")
	keys := a.IndexKeys("rows")
	keyOf := func(c *app.Context) []byte {
		key, _ := c.Query("key")
		return []byte(key)
	}
	numberOf := func(c *app.Context, name string) synod.SeqNo {
		text, _ := c.Query(name)
		n, _ := strconv.ParseUint(text, 10, 64)
		return synod.SeqNo(n)
	}
	a.Post("/put", func(c *app.Context) error {
		c.Tx().Put("rows", keyOf(c), c.Request.Body)
		c.Text(string(c.Request.Body))
		return nil
	})
	a.Post("/delete", func(c *app.Context) error {
		c.Tx().Delete("rows", keyOf(c))
		return nil
	})
	a.Get("/written", app.HistoricalQuery(func(c *app.Context, s *app.State) error { return c.JSON(s.Len("rows")) })).Historical()
	a.Get("/feed", app.ChangeFeed(app.Feed{Maps: []string{"rows"}, EveryRow: true})).Historical()
	a.Get("/find", func(c *app.Context) error {
		found, err := keys.Find(c, keyOf(c), numberOf(c, "from"), c.Node().Committed().SeqNo, 0)
		if err != nil {
			return err
		}
		return c.JSON(len(found))
	}).Historical()
	a.Get("/at", func(c *app.Context) error {
		err := c.Node().History().At(numberOf(c, "seqno"), []string{"rows"}, func(r app.Reader) error {
			value, _ := r.Get("rows", keyOf(c))
			c.Text(string(value))
			return nil
		})
		if errors.Is(err, app.ErrNotYet) {
			c.Retry(err.Error())
			return nil
		}
		return err
	}).Historical()
	a.Get("/mirror", mirrorOfRows()).Historical()
	return a
}

// mirrorOfRows returns a handler that responds from an index with its own Apply.
func mirrorOfRows() app.Handler {
	var rows sync.Map
	mirror := app.Index{Name: "mirror", Map: "rows", FromStart: true, Apply: func(_ synod.TxID, writes []app.Write) {
		for _, w := range writes {
			rows.Store(string(w.Key), string(w.Value))
		}
	}}
	return func(c *app.Context) error {
		_ = c.Node().InstallIndex(mirror) // only the first request does
		committed := c.Node().Committed().SeqNo
		upTo, err := c.Node().Indexed(mirror.Name)
		if upTo < committed {
			c.Retry(fmt.Sprint(upTo, err))
			return nil
		}
		key, _ := c.Query("key")
		value, _ := rows.Load(key)
		return c.JSON(value)
	}
}

// pastService is a service whose members let a part of its history go.
type pastService struct{ *service }

// settled repeats a request while the node is not ready for it.
func (s pastService) settled(path string, header ...string) (a response) {
	s.t.Helper()
	s.poll(path, func() error {
		a = s.request(s.nodes[0], "GET", path, "", header...)
		if a.status == 202 || a.status == 503 {
			return errors.New(a.body)
		}
		return nil
	})
	return a
}

func (s pastService) wantBody(path, want string, header ...string) {
	s.t.Helper()
	a := s.settled(path, header...)
	if a.status != 200 || strings.TrimSpace(a.body) != want {
		s.t.Errorf("%s: got %d %s, want %s", path, a.status, a.body, want)
	}
}

func (s pastService) wantGone(horizon synod.TxID, path string, header ...string) {
	s.t.Helper()
	a := s.settled(path, header...)
	if a.status != 410 || !strings.Contains(a.body, synod.CodeHistoryGone) || a.header.Get(app.HorizonHeader) != horizon.String() {
		s.t.Errorf("%s: got %d %s with the horizon %q, want 410 with %s", path, a.status, a.body, a.header.Get(app.HorizonHeader), horizon)
	}
}

func (s pastService) post(path, body string, header ...string) synod.TxID {
	s.t.Helper()
	a := s.request(s.nodes[0], "POST", path, body, header...)
	return testkit.Must(synod.ParseTxID(a.header.Get(app.TransactionHeader)))
}

// writeOf returns the transaction that has written a row.
func (s pastService) writeOf(mapName, key string) synod.TxID {
	tx := s.Store().Begin()
	defer tx.Release()
	seqno, _ := tx.VersionOfPreviousWrite(mapName, []byte(key))
	view, _ := s.Replica().ViewOf(seqno)
	return synod.TxID{View: view, SeqNo: seqno}
}

// letGo lets the members vote for a cut, and waits until the node has pruned its files.
func (s pastService) letGo(horizon synod.TxID) {
	s.t.Helper()
	s.commit(client.Action{Name: "set_retention", Args: object{"up_to": horizon.SeqNo}})
	s.poll("pruned files", func() error {
		if to := s.Ledger().PrunedTo(); to < horizon.SeqNo {
			return fmt.Errorf("they reach %d of %d", to, horizon.SeqNo)
		}
		return nil
	})
}

// decrypted returns all keys and values in the ledger's files and in the newest snapshot.
func (s pastService) decrypted() []byte {
	s.t.Helper()
	var all []byte
	chain := s.Gate().LedgerSecrets()
	for seqno := synod.SeqNo(1); seqno <= s.Replica().Committed().SeqNo; seqno++ {
		raw, err := s.Ledger().Read(seqno, seqno, 0)
		if errors.As(err, new(*ledger.PrunedError)) {
			continue
		}
		testkit.NoError(s.t, err)
		for _, m := range testkit.Must(apply.Open(testkit.Must(ledger.ParseEntry(raw[0])), testkit.Must(chain.At(seqno)))).Maps {
			for _, w := range m.Writes {
				all = append(append(all, w.Key...), w.Value...)
			}
			all = append(all, bytes.Join(m.Removes, nil)...)
		}
	}
	file := testkit.Must(os.ReadFile(s.path("snapshots/" + s.committed(s.nodes[0])[0])))
	store := kv.New()
	testkit.Must(snapshot.Load(bytes.NewReader(file), int64(len(file)), snapshot.Trust{Service: []byte(s.ServiceCertificate())}, chain, store))
	tx := store.Begin()
	defer tx.Release()
	tx.EachMap(func(name string, _ synod.SeqNo, _ int) bool {
		tx.EachKey(name, func(key, value []byte, _ synod.SeqNo) bool {
			all = append(append(all, key...), value...)
			return true
		})
		return true
	})
	return all
}

// governance returns what the routes of the service's own history say up to a transaction.
func (s pastService) governance(upTo synod.TxID) map[string]any {
	s.t.Helper()
	said := map[string]any{}
	reached := errors.New("reached")
	for _, name := range []string{tables.Proposals, tables.COSESignatures} { // the list of governance has only the first
		var events []string
		feed := client.Feed{Path: "/node/changes?maps=" + name, FromStart: true, Positions: true, Strict: true}
		err := s.dial(nil).Follow(s.t.Context(), feed, func(e client.Event) error {
			if e.Data != nil && e.ID.SeqNo <= upTo.SeqNo {
				events = append(events, string(e.Data))
			}
			if e.ID.SeqNo >= upTo.SeqNo {
				return reached
			}
			return nil
		})
		if !errors.Is(err, reached) || len(events) == 0 {
			s.t.Fatalf("the feed of %s: got %d events and %v", name, len(events), err)
		}
		said[name] = events
	}
	var page nodewire.GovernancePage
	testkit.NoError(s.t, json.Unmarshal([]byte(s.settled("/node/governance").body), &page))
	for _, tx := range page.Transactions {
		if tx.TxID.SeqNo <= upTo.SeqNo {
			said[tx.TxID.String()] = tx
		}
	}
	for from := synod.SeqNo(1); from < upTo.SeqNo; from += 7 {
		path := fmt.Sprintf("/node/consistency?from=%d&to=%d", from, upTo.SeqNo)
		a := s.settled(path)
		if a.status != 200 {
			s.t.Fatalf("%s: got %d %s", path, a.status, a.body)
		}
		said[path] = a.body
	}
	return said
}

func TestPastOfAnApplicationEndsAtTheHorizon(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, onHardware := range map[string]bool{"virtual": false, "hardware": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := pastService{newService(t)}
			s.app, s.leafLength = pastApp(), 16
			if onHardware {
				s.on(allowedGuest(t))
			}
			s.launch(s.startCommand(), s.directories())
			s.open()
			fill := func() synod.TxID {
				first := s.post("/app/put?key=busy", "v")
				for range 39 {
					s.post("/app/put?key=busy", "v")
				}
				s.allCommitted()
				return first
			}
			s.post("/app/put?key=live", "live-value")
			fill()
			s.commit(client.Action{Name: "trigger_ledger_rekey"})
			// Like a vote that also writes to a map of the application.
			testkit.NoError(t, s.RogueWrite(func(tx *kv.Tx) error {
				tx.Put("rows", []byte("voted"), nil)
				tx.Put(tables.GovPrefix+"custom", []byte("voted"), nil)
				return nil
			}))
			s.allCommitted()
			vote := s.writeOf("rows", "voted")
			s.wantBody("/app/written", "1", app.TransactionHeader, vote.String())
			s.commit(client.Action{Name: "trigger_ledger_chunk"})
			fill()
			keyed := []string{"idempotency-key", "a-key-of-enough-characters"}
			secret := s.post("/app/put?key=deleted-key", "deleted-value", keyed...)
			horizon := s.post("/app/delete?key=deleted-key", "")
			next := fill() // the index records the deleted key after the horizon
			s.recorded(2)
			young := s.post("/app/put?key=young", "young-value")
			s.allCommitted()
			s.wantBody("/app/written", "1", app.TransactionHeader, secret.String())
			s.wantBody(fmt.Sprint("/app/at?key=deleted-key&seqno=", secret.SeqNo), "deleted-value")
			before := s.governance(young)

			s.letGo(horizon)
			repeat := s.request(s.nodes[0], "POST", "/app/put?key=deleted-key", "deleted-value", keyed...)
			if repeat.status != 410 || !strings.Contains(repeat.body, synod.CodeIdempotencyKeyExpired) {
				t.Errorf("a repeat: got %d %s, want that its key has expired", repeat.status, repeat.body)
			}
			left := s.decrypted()
			for text, want := range map[string]bool{"deleted-key": false, "deleted-value": false, "live-value": true, "young-value": true} {
				if bytes.Contains(left, []byte(text)) != want {
					t.Errorf("the files have %s: %t, want %t", text, !want, want)
				}
			}
			late := s.post("/app/put?key=late", "late-value")
			s.post("/app/put?key=late", "later-value")
			s.allCommitted()

			check := func(s pastService) {
				t.Helper()
				if got := s.governance(young); !reflect.DeepEqual(got, before) {
					t.Errorf("the history of governance has changed: got %d parts, want the same %d", len(got), len(before))
				}
				s.wantGone(horizon, "/app/written", app.TransactionHeader, secret.String())
				s.wantGone(horizon, "/app/receipt?transaction_id="+secret.String())
				s.wantGone(horizon, "/node/receipt/cose?transaction_id="+horizon.String())
				s.wantGone(horizon, "/app/feed?since=start")
				s.wantGone(horizon, "/app/feed?since="+secret.String())
				s.wantGone(horizon, fmt.Sprint("/app/at?key=deleted-key&seqno=", secret.SeqNo))
				s.wantGone(horizon, fmt.Sprint("/app/at?key=live&seqno=", young.SeqNo)) // before the snapshot
				s.wantGone(horizon, "/app/find?key=busy&from=2")
				s.wantBody("/app/find?key=busy", "40")
				s.wantBody("/app/find?key=deleted-key", "0")
				s.wantBody("/app/written", "0", app.TransactionHeader, vote.String())
				s.wantBody("/app/written", "1", app.TransactionHeader, young.String())
				s.wantBody(fmt.Sprint("/app/at?key=late&seqno=", late.SeqNo), "late-value")
				s.wantBody(fmt.Sprint("/app/at?key=live&seqno=", late.SeqNo), "live-value")
				for key, want := range map[string]string{"live": `"live-value"`, "late": `"later-value"`, "deleted-key": "null"} {
					s.wantBody("/app/mirror?key="+key, want)
				}
				for path, want := range map[string]string{"/app/receipt?transaction_id=" + vote.String(): "signature", "/node/tx?transaction_id=" + secret.String(): "Committed"} {
					if a := s.settled(path); a.status != 200 || !strings.Contains(a.body, want) {
						t.Errorf("%s: got %d %s", path, a.status, a.body)
					}
				}
				first := errors.New("the first event")
				feed := client.Feed{Path: "/app/feed", FromStart: true, SkipGone: true}
				err := s.dial(nil).Follow(t.Context(), feed, func(e client.Event) error {
					if e.Skipped {
						return nil
					}
					if e.ID != next {
						t.Errorf("the feed goes on with %s, want %s, the first write after %s", e.ID, next, horizon)
					}
					return first
				})
				if !errors.Is(err, first) {
					t.Error(err)
				}
			}
			check(s)

			if !onHardware {
				s.app = pastApp()
				joined := pastService{s.attach("")}
				id := joined.ID().Node
				s.status(id, tables.NodePending)
				s.commit(trustAction(id))
				<-joined.Opened()
				check(joined)
			}

			s.app = pastApp()
			recovered := pastService{s.recover(true)}
			recovered.governed()
			recovered.reopen()
			recovered.allCommitted()
			check(recovered)
		})
	}
}

func TestScriptRespondsThatThePastIsGone(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := pastService{newService(t)}
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.pass(scripts(receiptScript, nil, "POST /write write", "GET /receipts/{id} read"))
	wrote := s.post("/app/write", "a claim")
	s.letGo(wrote)
	s.wantGone(wrote, "/app/receipts/"+wrote.String())
}

func TestLedgerKeepsWorkingAboveTheHorizon(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	l := startOldLedger(t)
	s := pastService{l.service}
	const v = "?api-version=2022-05-13"
	horizon := s.post("/app/transactions"+v+"&collectionId=idle", `{"contents": "an-old-entry"}`)
	s.post("/app/transactions"+v+"&collectionId=c0", `{"contents": "a-young-entry"}`)
	s.allCommitted()

	all := url.Values{"allCollections": {"true"}}
	open := func() *entries.Ledger {
		address := "https://" + s.Address("main")
		service := testkit.Must(client.Connect(t.Context(), address, client.WithServiceCertificate([]byte(s.ServiceCertificate())),
			client.WithClientCertificate([]byte(s.user.CertPEM), []byte(s.user.KeyPEM))))
		t.Cleanup(service.Close)
		return testkit.Must(entries.Open(t.Context(), service, address, 30*time.Second))
	}
	export := func(name string, complete bool) int64 {
		t.Helper()
		result, err := open().ExportFile(t.Context(), s.path(name), entries.ExportOptions{Query: maps.Clone(all), Complete: complete})
		testkit.NoError(t, err)
		return result.Entries
	}
	had := export("plain", false)
	export("complete", true)

	s.letGo(horizon)
	left := s.decrypted()
	if bytes.Contains(left, []byte("an-old-entry")) || bytes.Contains(left, []byte("an entry")) || !bytes.Contains(left, []byte("a-young-entry")) {
		t.Error("the files have an entry from before the horizon, or lack the later one")
	}
	s.wantGone(horizon, "/app/transactions/current"+v+"&collectionId=idle")
	s.post("/app/transactions"+v+"&collectionId=c1", `{"contents": "a-new-entry"}`)
	s.allCommitted()
	if plain, complete := export("plain", false), export("complete", true); plain != had+1 || complete != had+1 {
		t.Errorf("the continued exports have %d and %d entries, want %d", plain, complete, had+1)
	}
	export("new", true)
	for name, want := range map[string]synod.SeqNo{"complete": 0, "new": horizon.SeqNo} {
		var verified entries.Verified
		file := bytes.NewReader(testkit.Must(os.ReadFile(s.path(name))))
		testkit.NoError(t, verified.AddFile(t.Context(), file, testkit.Must(trusted.ParseList([]byte(s.ServiceCertificate())))))
		if verified.Complete.Horizon != want {
			t.Errorf("the export %q states the horizon %d, want %d", name, verified.Complete.Horizon, want)
		}
	}

	next := s.recover(true)
	next.reopen()
	n, err := next.count(maps.Clone(all))
	if n != 2 || err != nil {
		t.Errorf("after a recovery: got %d entries and %v, want 2", n, err)
	}
}
