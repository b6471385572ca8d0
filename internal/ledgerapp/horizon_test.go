package ledgerapp

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/tables"
)

// startWithStep returns a ledger whose step before the horizon a test can run.
func startWithStep(t *testing.T, kind string) fixture {
	t.Helper()
	a := New()
	a.Post("/step", func(c *app.Context) error {
		horizon := testkit.Must(synod.ParseTxID(string(c.Request.Body)))
		return a.HorizonStep()(horizon.SeqNo, func(h app.Handler) error { return h(c) })
	}, app.NoAuth)
	return startApp(t, a, kind)
}

// settle commits a transaction that is no entry, and so all before it.
func (f fixture) settle() synod.TxID {
	id := f.Write(func(tx app.Tx) { tx.Put("other", nil, nil) })
	f.Proof(id)
	return id
}

// prepare runs the step for a horizon at the newest transaction, and returns that.
func (f fixture) prepare() synod.TxID {
	f.t.Helper()
	horizon := f.settle()
	f.admin.Post("/step", horizon.String()).Expect(204)
	f.settle()
	return horizon
}

func (f fixture) move(horizon synod.TxID) {
	f.govern(tables.Horizon, string(onlyKey), string(testkit.Must(json.Marshal(tables.HorizonRecord{SeqNo: horizon.SeqNo}))))
	f.settle()
}

func TestLedgerBeginsAtTheHorizon(t *testing.T) {
	for _, kind := range []string{wire.Private, wire.Public} {
		f := startWithStep(t, kind)
		f.SetClock(noon)
		old := f.add(in("idle")+"&tags=a", "old")
		f.add(in("busy"), "old")
		last := f.add(in("large"), strings.Repeat("old", inlineMax))
		horizon := f.prepare()

		// Members can still change their minds, so the blanks hide nothing yet.
		var current wire.Entry
		f.ready("/transactions/current" + v + in("idle")).Expect(200).JSON(&current)
		all, _ := f.list("&allCollections=true")
		if current.Contents != "old" || len(all) != 3 {
			t.Fatalf("before the move: got %q and %d entries, want all", current.Contents, len(all))
		}
		f.Write(func(tx app.Tx) {
			m := contentMapsByType[kind]
			for _, name := range []string{m.logs, m.large, recordsMap, metadataMap} {
				tx.ForEach(name, func(key, value []byte) bool {
					if !isBlank(value) {
						t.Errorf("the row %q of %s is not blank", key, name)
					}
					return true
				})
			}
		})

		f.move(horizon)
		f.SetClock(noon.Add(time.Hour))
		fresh := f.add(in("busy"), "new")
		f.settle()
		for _, path := range []string{
			"/transactions/current" + v + in("idle"), "/transactions/current" + v + in("large"),
			"/transactions/" + old + v + in("idle"), "/transactions/" + fresh + v + in("idle"), "/transactions/" + old + "/receipt" + v,
			"/transactions" + v + in("busy") + "&fromTransactionId=" + old, "/transactions" + v + in("busy") + "&fromTransactionId=2.1",
			"/transactions" + v + in("busy") + "&toTransactionId=" + last, "/entryCount" + v + in("busy") + "&fromTransactionId=" + old,
		} {
			a := f.admin.Get(path).ExpectError(410, synod.CodeHistoryGone)
			if a.Header(app.HorizonHeader) != horizon.String() {
				t.Errorf("%s: got the horizon %q, want %s", path, a.Header(app.HorizonHeader), horizon)
			}
		}
		f.admin.Get("/transactions/" + old + "/status" + v).Expect(200)
		f.admin.Get("/transactions/" + fresh + v + in("unknown")).Expect(404)
		for query, want := range map[string]int{
			"&allCollections=true": 1, in("busy") + "&order=desc": 1, in("busy") + "&since=2001-01-01T00:00:00Z": 1,
			in("busy") + "&until=" + wire.FormatTime(noon.Add(time.Minute)): 0, in("idle"): 0,
			in("idle") + "&fromTransactionId=" + last: 0, // this reader has all entries
		} {
			got, _ := f.list(query)
			if len(got) != want {
				t.Errorf("%s: got %+v, want %d entries", query, got, want)
			}
		}
		m, _ := f.manifest("&allCollections=true", "")
		whole := m
		whole.Horizon = 0
		if m.Horizon != horizon.SeqNo || m.First != horizon.SeqNo+1 || m.Entries != 2 || m.ID() == whole.ID() {
			t.Errorf("got %+v, want the two new entries, and a claim with the horizon %s", m, horizon)
		}
	}
}

func TestPollerThatHasMissedNothingGoesOn(t *testing.T) {
	f := startWithStep(t, wire.Private)
	after := func(id string) string {
		last := testkit.Must(synod.ParseTxID(id))
		return "&fromTransactionId=" + synod.TxID{View: last.View, SeqNo: last.SeqNo + 1}.String()
	}
	gets := func(query, want string) {
		t.Helper()
		got, _ := f.list(query)
		if len(got) != 1 || got[0].Contents != want {
			t.Errorf("%s: got %+v, want the entry %q", query, got, want)
		}
	}
	fails := func(query string) {
		t.Helper()
		f.admin.Get("/transactions"+v+query).ExpectError(410, synod.CodeHistoryGone)
	}
	first := f.add(in("quiet"), "first")
	second := f.add(in("quiet"), "second")
	seen := f.add(in("racing"), "seen")
	horizon := f.settle()
	f.add(in("racing"), "not polled yet")
	f.settle()
	f.list(in("racing")) // the index has loaded
	f.admin.Post("/step", horizon.String()).Expect(204)
	f.move(horizon)
	gets("&allCollections=true"+after(seen), "not polled yet")
	gets(in("racing")+after(seen), "not polled yet")
	f.move(f.prepare())
	// The step of an idle ledger writes nothing, or the horizon would never rest.
	idle := f.settle()
	f.admin.Post("/step", idle.String()).Expect(204)
	f.Write(func(tx app.Tx) {
		written, _ := tx.VersionOfPreviousWrite(goneMap, onlyKey)
		if written > idle.SeqNo {
			t.Errorf("the idle ledger has written transaction %d", written)
		}
	})
	f.move(idle)
	third := f.add(in("quiet"), "third")
	f.settle()
	gets(in("quiet")+after(second), "third")
	fails(in("quiet") + after(first))
	fails(in("racing") + after(seen))

	t.Log("an earlier release moves the horizon, and records nothing")
	f.move(f.settle())
	fourth := f.add(in("quiet"), "fourth")
	f.settle()
	fails(in("quiet") + after(second))
	f.move(f.prepare())
	f.add(in("quiet"), "fifth")
	f.settle()
	gets(in("quiet")+after(fourth), "fifth")
	fails(in("quiet") + after(third))
}

func TestClosedPeriodOutlastsItsManifest(t *testing.T) {
	f := startWithStep(t, wire.Private)
	f.SetClock(noon.Add(2 * time.Hour))
	f.add("", "ahead")
	end := noon.Add(time.Hour)
	m, _ := f.manifest("&until="+wire.FormatTime(end), "")
	if !m.Closed {
		t.Fatal("a past period is open")
	}
	f.move(f.prepare())
	f.move(f.prepare())
	f.SetClock(noon)
	f.wantReset(noon, end)
}
