package ledgerapp

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

// addOld appends an entry as a node of 0.3.0 does.
func (f fixture) addOld(collection, contents string) {
	f.Write(func(tx app.Tx) {
		contentMapsByType[wire.Private].put(tx, record{Entry: wire.Entry{CollectionID: collection, Contents: contents}, secretKey: make([]byte, wire.SecretKeySize)})
	})
}

func TestAProofCoversWriterTimeAndTags(t *testing.T) {
	f := start(t, wire.Private)
	f.SetClock(noon)
	trust := receipt.Options{ServiceCert: []byte(f.Certificate())}
	id := f.As("writer").Post("/transactions"+v+"&tags=b,a", body{"contents": "x"}).Committed().TxID().String()
	other := f.add("&tags=a,b", "x")

	if plain := f.ready("/transactions/" + id + "/receipt" + v).Body(); strings.Contains(plain, "metadata") {
		t.Errorf("a response with metadata that nobody has asked for: %s", plain)
	}
	proofOf := func(id string) wire.Record {
		r, err := wire.ParseRecord([]byte(f.ready("/transactions/" + id + "/receipt" + v + "&metadata=true").Body()))
		testkit.NoError(t, err)
		return r
	}
	want := wire.Entry{CollectionID: wire.DefaultCollection, Contents: "x", Tags: []string{"a", "b"}, TransactionID: id, Time: wire.FormatTime(noon), Writer: f.id("writer")}
	got, err := proofOf(id).Verify(trust)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v, want %+v", got, err, want)
	}
	for name, change := range map[string]func(*wire.Record){
		"writer":       func(r *wire.Record) { r.Metadata.Writer = f.id("admin") },
		"time":         func(r *wire.Record) { r.Metadata.Time = wire.FormatTime(noon.Add(-time.Second)) },
		"one tag less": func(r *wire.Record) { r.Metadata.Tags = []string{"a"} },
		"joined tags":  func(r *wire.Record) { r.Metadata.Tags = []string{"ab"} },
		"padded salt":  func(r *wire.Record) { r.Metadata.Salt = append(r.Metadata.Salt, 0) },
		"another's":    func(r *wire.Record) { r.Metadata = proofOf(other).Metadata },
		"with its own key": func(r *wire.Record) {
			r.Metadata.Writer = "x"
			r.ApplicationClaims[0].LedgerEntry.SecretKey = r.Metadata.SecretKey()
		},
		"the line's writer": func(r *wire.Record) { r.Writer = f.id("admin") },
		"the line's time":   func(r *wire.Record) { r.Time = "2001-01-01T00:00:00Z" },
		"the line's tags":   func(r *wire.Record) { r.Tags = []string{"a"} },
		"line without tags": func(r *wire.Record) { r.Contents = new("x") },
		"no metadata":       func(r *wire.Record) { r.Writer, r.Metadata = want.Writer, nil },
	} {
		r := proofOf(id)
		change(&r)
		if _, err := r.Verify(trust); err == nil {
			t.Errorf("%s: the changed proof was accepted", name)
		}
	}
}

func TestAHiddenClaimProvesNoContents(t *testing.T) {
	f := start(t, wire.Private)
	trust := receipt.Options{ServiceCert: []byte(f.Certificate())}
	id := f.add("", "")
	var whole wire.Proof
	f.ready("/transactions/" + id + "/receipt" + v + "&metadata=true").JSON(&whole)
	text, err := json.Marshal(whole.Hide())
	testkit.NoError(t, err)
	if strings.Contains(string(text), "ledgerEntry") || strings.Contains(string(text), "metadata") {
		t.Fatalf("not hidden: %s", text)
	}
	hidden := func() wire.Record {
		r, err := wire.ParseRecord(text)
		testkit.NoError(t, err)
		return r
	}
	if got, err := hidden().VerifyHidden(trust); err != nil || got.String() != id {
		t.Fatalf("got %s, %v", got, err)
	}
	if _, err := hidden().Verify(trust); err == nil {
		t.Error("the hidden entry passed for an empty one")
	}
	for name, change := range map[string]func(*wire.Record){
		"digest":      func(r *wire.Record) { r.ApplicationClaims[0].Hidden.Value = strings.Repeat("0", 64) },
		"short":       func(r *wire.Record) { r.ApplicationClaims[0].Hidden.Value = "00" },
		"none":        func(r *wire.Record) { r.ApplicationClaims[0].Hidden = nil },
		"protocol":    func(r *wire.Record) { r.ApplicationClaims[0].Hidden.Protocol = "x" },
		"contents":    func(r *wire.Record) { r.Contents = new("forged") },
		"entry":       func(r *wire.Record) { r.ApplicationClaims[0].LedgerEntry.Contents = "forged" },
		"writer":      func(r *wire.Record) { r.Writer = "forged" },
		"transaction": func(r *wire.Record) { r.TransactionID = "2.1" },
	} {
		r := hidden()
		change(&r)
		if _, err := r.VerifyHidden(trust); err == nil {
			t.Errorf("%s: the changed proof was accepted", name)
		}
	}
}

func TestTimeNeverRunsBackwards(t *testing.T) {
	f := start(t, wire.Private)
	f.SetClock(noon)
	f.add("", "first")
	f.SetClock(noon.Add(-time.Hour))
	f.add("", "the clock was set back")
	f.SetClock(noon.Add(time.Second))
	f.Interrupt(1, func(tx app.Tx) { tx.Put(clockMap, onlyKey, secondsOf(noon.Add(time.Minute)).encode()) })
	f.add("", "a later append was ordered first")

	got, _ := f.list("")
	for i, want := range []time.Time{noon, noon, noon.Add(time.Minute)} {
		if got[i].Time != wire.FormatTime(want) {
			t.Errorf("%s: the time is %s, want %s", got[i].Contents, got[i].Time, wire.FormatTime(want))
		}
	}
}

func TestListsByTimeAndWriterEqualAModel(t *testing.T) {
	tier.Check(t)
	f, random := start(t, wire.Private), rand.New(rand.NewPCG(3, 4)) //nolint:gosec // a seeded test
	f.addOld("a", "old")
	if got, _ := f.list(in("a")); len(got) != 1 || got[0].Writer != "" || got[0].Time != "" {
		t.Fatalf("the old entry is %+v", got)
	}
	var all []wire.Entry
	var times []time.Time
	now := noon
	for i := range 200 {
		now = now.Add(time.Duration(random.IntN(1<<random.IntN(13))) * time.Second)
		f.SetClock(now.Add(time.Duration(random.IntN(1000)) * time.Millisecond))
		user := []string{"admin", "writer"}[random.IntN(2)]
		e := wire.Entry{CollectionID: []string{"a", "b"}[random.IntN(2)], Contents: strconv.Itoa(i), Time: wire.FormatTime(now), Writer: f.id(user)}
		e.TransactionID = f.As(user).Post("/transactions"+v+in(e.CollectionID), body{"contents": e.Contents}).Expect(200).TxID().String()
		all, times = append(all, e), append(times, now)

		near := func() time.Time {
			return times[random.IntN(len(times))].Add(time.Duration(random.IntN(5)-2) * time.Second / 2)
		}
		ends := []time.Time{near(), near()}
		slices.SortFunc(ends, time.Time.Compare)
		want := slices.Clone(all)
		query := fmt.Sprint("&maxpagesize=", 5+random.IntN(50))
		keep := func(parameter, value string, matches func(wire.Entry, time.Time) bool) {
			query += "&" + parameter + "=" + url.QueryEscape(value)
			want = slices.DeleteFunc(want, func(e wire.Entry) bool {
				at, _ := time.Parse(time.RFC3339, e.Time)
				return !matches(e, at)
			})
		}
		chosen := 1 + random.IntN(7)
		if chosen&1 != 0 {
			keep("since", ends[0].In(time.FixedZone("", 7200)).Format(time.RFC3339Nano), func(_ wire.Entry, at time.Time) bool { return !at.Before(ends[0]) })
		}
		if chosen&2 != 0 {
			keep("until", ends[1].Format(time.RFC3339Nano), func(_ wire.Entry, at time.Time) bool { return at.Before(ends[1]) })
		}
		if chosen&4 != 0 {
			keep("writer", f.ID("writer"), func(e wire.Entry, _ time.Time) bool { return e.Writer == f.id("writer") })
		}
		if random.IntN(2) == 0 {
			keep("collectionId", "a", func(e wire.Entry, _ time.Time) bool { return e.CollectionID == "a" })
		} else {
			query += "&allCollections=true"
		}
		if random.IntN(2) == 0 {
			slices.Reverse(want)
			query += "&order=desc"
		}
		if got, _ := f.list(query); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%s: got\n%v, want\n%v", query, got, want)
		}
	}
	for query, want := range map[string]int{
		"since=0001-01-01T00:00:00Z": len(all), "until=0001-01-01T00:00:00Z": 0, "until=9999-12-31T23:59:59-01:00": len(all), "since=9999-12-31T23:59:59Z": 0,
	} {
		if got, _ := f.list("&allCollections=true&" + query); len(got) != want {
			t.Errorf("%s: %d entries, want %d", query, len(got), want)
		}
	}
	for _, query := range []string{"since=2026-05-01", "until=2026-05-01T12:00:00+02:00", "since=2026-05-02T00:00:00Z&until=2026-05-01T00:00:00Z", "digest=00"} {
		f.admin.Get("/transactions"+v+"&"+query).ExpectError(400, synod.CodeInvalidQueryParameterValue)
	}
}

func TestANotarizedFileIsFoundByItsDigest(t *testing.T) {
	f := start(t, wire.Private)
	digest := wire.FileDigest{Kind: wire.PlainDigest, Value: [32]byte{0xab}}
	first := f.add("", digest.Contents())
	f.add("", wire.FileDigest{Kind: wire.PlainDigest}.Contents())
	f.add("", digest.Contents()+" ")
	f.add("", strings.Replace(digest.Contents(), "ab", "AB", 1))
	second := f.add(in("c"), digest.Contents())

	query := fmt.Sprintf("&digest=%x", digest.Value)
	if got, _ := f.list(query + "&allCollections=true"); len(got) != 2 || got[0].TransactionID != first || got[1].TransactionID != second {
		t.Errorf("got %v, want %s and %s", got, first, second)
	}
	if got, _ := f.list(query + in("c")); len(got) != 1 || got[0].TransactionID != second {
		t.Errorf("got %v, want %s", got, second)
	}
}
