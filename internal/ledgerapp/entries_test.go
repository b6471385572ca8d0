package ledgerapp

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/wire"
	"synod/receipt"
)

func TestReceiptsProveContentsOfEachSize(t *testing.T) {
	tier.Check(t)
	for _, kind := range []string{wire.Private, wire.Public} {
		f := start(t, kind)
		trust := receipt.Options{ServiceCert: []byte(f.Certificate())}
		for i, contents := range []string{"", "a\x00<é>\"node_id\"", strings.Repeat("x", inlineMax), strings.Repeat("y", inlineMax+1), strings.Repeat("z", wire.ContentsMax)} {
			once := f.admin.With("idempotency-key", strconv.Itoa(i))
			var appended wire.Appended
			first := once.Post("/transactions"+v+"&waitForCommit=true"+in("c"), body{"contents": contents}).Expect(200).JSON(&appended)
			once.Post("/transactions"+v+"&waitForCommit=true"+in("c"), body{"contents": contents}).ExpectBody(first.Body())
			want := wire.Entry{CollectionID: "c", Contents: contents, TransactionID: first.TxID().String()}
			later := f.add("", strings.Repeat("o", inlineMax+1))

			var asked wire.Proof
			f.ready("/transactions/" + want.TransactionID + "/receipt" + v).JSON(&asked)
			for _, p := range []wire.Proof{appended.Proof, asked} {
				if got, err := p.Verify(trust); err != nil || !reflect.DeepEqual(got, want) {
					t.Fatalf("%s %d: %v", kind, i, err)
				}
				p.ApplicationClaims[0].LedgerEntry.Contents += " "
				if _, err := p.Verify(trust); err == nil {
					t.Fatal("changed contents were proved")
				}
			}
			var current wire.Entry
			var found wire.Found
			a := f.ready("/transactions/current"+v+in("c")).ExpectHeader(wire.WrittenHeader, want.TransactionID).JSON(&current)
			f.ready("/transactions/"+later+v+in("c")).ExpectHeader(wire.WrittenHeader, want.TransactionID).JSON(&found)
			if current.Contents != contents || current.TransactionID != a.TxID().String() || found.Entry.Contents != contents || found.Entry.TransactionID != later {
				t.Fatalf("%s %d: current is %.40v, and %s has %.40v", kind, i, current, later, *found.Entry)
			}
		}
		f.Read(func(tx app.Tx) {
			for other, m := range contentMapsByType {
				if held, _ := tx.Get(m.logs, []byte("c")); (tx.Len(m.logs)+tx.Len(m.large) > 0) != (other == kind) || len(held) > 1 {
					t.Errorf("a %s ledger has %d bytes in %s", kind, len(held), m.logs)
				}
			}
		})
	}
}

func TestListsEqualAModel(t *testing.T) {
	tier.Check(t)
	f, random := start(t, wire.Private), rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded test
	collections, tags := []string{wire.DefaultCollection, "a", "a&b=c/{é} +%2F#"}, []string{"", "t", "t&u v"}
	var all []wire.Entry
	f.SetClock(noon)
	for i := range 300 {
		e := wire.Entry{CollectionID: collections[random.IntN(3)], Contents: strconv.Itoa(i), Tags: wire.SortTags(tags[1+random.IntN(3):])}
		e.Writer, e.Time = f.id("admin"), wire.FormatTime(noon)
		e.TransactionID = f.add(in(e.CollectionID)+"&tags="+url.QueryEscape(strings.Join(e.Tags, ", ")), e.Contents)
		if all = append(all, e); i%4 != 0 {
			continue
		}
		collection, tag, want := collections[random.IntN(3)], tags[random.IntN(3)], slices.Clone(all)
		query := in(collection)
		if random.IntN(4) == 0 {
			collection, query = "", "&allCollections=true"
		}
		if random.IntN(2) == 0 {
			want = want[random.IntN(len(want)):]
			query += "&fromTransactionId=" + want[0].TransactionID
		}
		if random.IntN(2) == 0 {
			want = want[:1+random.IntN(len(want))]
			query += "&toTransactionId=" + want[len(want)-1].TransactionID
		}
		if random.IntN(2) == 0 {
			slices.Reverse(want)
			query += "&order=desc"
		}
		want = slices.DeleteFunc(want, func(e wire.Entry) bool {
			return collection != "" && e.CollectionID != collection || tag != "" && !slices.Contains(e.Tags, tag)
		})
		size := 1 + random.IntN(9)
		got, pages := f.list(fmt.Sprintf("%s&tag=%s&maxpagesize=%d", query, url.QueryEscape(tag), size))
		if fmt.Sprint(got) != fmt.Sprint(want) || pages != max(1, (len(want)+size-1)/size) {
			t.Fatalf("%s, tag %q: %d pages with\n%v, want\n%v", query, tag, pages, got, want)
		}
	}
	var names wire.Collections
	f.admin.Get("/collections" + v + "&maxpagesize=1").JSON(&names)
	if f.admin.Get(names.NextLink).JSON(&names); len(names.Collections) != 1 || names.Collections[0].CollectionID != collections[2] {
		t.Errorf("the second page has %v", names)
	}
	f.admin.Get(names.NextLink).ExpectBody(`{"collections":[{"collectionId":"subledger:0"}]}`)
	f.admin.Get("/collections/tags" + v + in("a")).ExpectBody(`{"tags":["t","t&u v"]}`)
	f.admin.Get("/collections/tags" + v + in("none")).ExpectBody(`{"tags":[]}`)
	f.admin.Get("/transactions" + v + in("none")).ExpectBody(`{"entries":[],"state":"Ready"}`)
}

func TestLargeEntriesShortenAPage(t *testing.T) {
	tier.Check(t)
	f := start(t, wire.Private)
	for range 5 {
		f.add("", strings.Repeat("x", wire.ContentsMax))
	}
	for _, order := range []string{"asc", "desc"} {
		if got, pages := f.list("&order=" + order); len(got) != 5 || pages != 2 {
			t.Errorf("%s: %d entries on %d pages", order, len(got), pages)
		}
	}
}

func TestEscapesCountInTheSizeOfAPage(t *testing.T) {
	tier.Check(t)
	f := start(t, wire.Private)
	for range 7 {
		f.add("", strings.Repeat("\x01", pageBytes/6/6+1))
	}
	if got, pages := f.list(""); len(got) != 7 || pages != 2 {
		t.Errorf("%d entries on %d pages", len(got), pages)
	}
}

// A load balancer can send a nextLink to a node that is behind.
func TestAListDoesNotEndAtAnUnknownStart(t *testing.T) {
	f := start(t, wire.Private)
	next := f.admin.Post("/transactions"+v, body{"contents": "x"}).Committed().TxID()
	next.SeqNo++
	f.admin.Get("/transactions" + v + "&fromTransactionId=" + next.String()).ExpectBody(`{"entries":[],"state":"Ready"}`)
	f.admin.Get("/transactions"+v+"&fromTransactionId=2.9999").ExpectError(404, synod.CodeTransactionPendingOrUnknown)
}

func TestRefusedFieldsAreNotDecoded(t *testing.T) {
	f := start(t, wire.Private)
	for _, field := range []string{"tags", "preHooks", "postHooks"} {
		text := `{"contents":"","` + field + `":[` + strings.Repeat("0,", 400_000) + `null]}`
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		f.admin.Post("/transactions"+v, text).Expect(400)
		runtime.ReadMemStats(&after)
		if copies := (after.TotalAlloc - before.TotalAlloc) / uint64(len(text)); copies > 20 {
			t.Errorf("%s: memory for %d copies of the body", field, copies)
		}
	}
	f.admin.Post("/transactions"+v, `{"contents":"","tags":null,"preHooks":[ ],"postHooks":null}`).Expect(200)
}

func TestBadInputNamesItsCauseAndWritesNothing(t *testing.T) {
	f := start(t, wire.Private)
	const good, input, query = `{"contents":"x"}`, synod.CodeInvalidInput, synod.CodeInvalidQueryParameterValue
	for _, c := range [][4]string{
		{"", good, synod.CodeMissingAPIVersionParameter, "api-version"},
		{"?api-version=2022-04-20-preview", good, synod.CodeUnsupportedAPIVersionValue, "2022-05-13"},
		{"?api-version=latest", good, synod.CodeUnsupportedAPIVersionValue, "latest"},
		{v, ``, input, "contents"},
		{v, `null`, input, ""},
		{v, `{"contents":null}`, input, "contents"},
		{v, `{"contents":{"a":1}}`, input, "contents"},
		{v, `{"contents":"a","Contents":"b"}`, input, "contents"},
		{v, `{"contents":"\ud800"}`, input, "UTF-8"},
		{v, "{\"contents\":\"\xe9\"}", input, "UTF-8"},
		{v, good + good, input, "after"},
		{v, `{"contents":"x","collectionId":"c"}`, input, "query"},
		{v, `{"contents":"x","tags":["t"]}`, input, "query"},
		{v, `{"contents":"x","preHooks":[{"functionId":"f"}]}`, wire.CodeNoUserCode, "proposal"},
		{v, `{"contents":"` + strings.Repeat("x", wire.ContentsMax+1) + `"}`, wire.CodeEntryTooLarge, "1048577"},
		{v + in(strings.Repeat("c", wire.CollectionIDMax+1)), good, wire.CodeCollectionTooLong, "1025"},
		{v + in(""), good, query, "empty"},
		{v + in("a\x00t"), good, input, "control"},
		{v + in("\xff"), good, query, "UTF-8"},
		{v + "&collectionId.base64=!", good, query, "base64"},
		{v + "&tags=a,,b", good, input, "empty"},
		{v + "&tags=a&tags=b", good, query, "two values"},
		{v + "&tags=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", good, input, "17 tags"},
		{v + "&waitForCommit=yes", good, query, "waitForCommit"},
		{v + "&tag=a", good, query, "tags"},
		{v + "&collectionID=a", good, query, "collectionId"},
		{v + "&waitforcommit=true", good, query, "waitForCommit"},
		{v + "&source=s", good, query, "sequence"},
	} {
		a := f.admin.With("x-ms-client-request-id", "7").Post("/transactions"+c[0], c[1]).ExpectError(400, c[2]).ExpectHeader("x-ms-client-request-id", "7")
		if !strings.Contains(a.Error().Message, c[3]) || a.Header("x-ms-request-id") == "" {
			t.Errorf("%.60q: %s", c, a.Body())
		}
	}
	f.admin.Get("/collections" + v).ExpectBody(`{"collections":[]}`)
	f.admin.Get("/transactions/current"+v).ExpectError(404, synod.CodeResourceNotFound)
	f.admin.Post("/transactions?api-version=2022-05-13", "\uFEFF"+good+"\r\n").ExpectBody(`{"collectionId":"subledger:0"}`)
	utf16 := "\xfe\xff\x00" + strings.Join(strings.Split(good, ""), "\x00")
	f.admin.Post("/transactions"+v+"&waitForCommit=true", utf16).Expect(200)
	f.ready("/transactions/2.1"+v).ExpectError(404, synod.CodeResourceNotFound)
	f.admin.Get("/transactions"+v+"&fromTransactionId=2.2&toTransactionId=2.1").ExpectError(400, query)
	// An export takes a list that has succeeded as searched up to its end.
	f.admin.Get("/transactions"+v+"&toTransactionId=2.99999").ExpectError(404, synod.CodeTransactionPendingOrUnknown)
	f.admin.Get("/transactions"+v+"&tags=a").ExpectError(400, query)
	f.admin.Get("/transactions/current"+v+"&subLedgerId=a").ExpectError(400, query)
	f.admin.Post("/userDefinedFunctions/f:execute"+v, nil).ExpectError(400, wire.CodeNoUserCode)
	for _, route := range []string{"", "/status", "/receipt"} {
		f.admin.Get("/transactions/x"+route+v).ExpectError(400, wire.CodeInvalidTransaction)
		f.admin.Get("/transactions/1.1"+route+v).ExpectError(404, wire.CodeInvalidTransaction)
		f.admin.Get("/transactions/2.9999"+route+v).ExpectError(404, synod.CodeTransactionPendingOrUnknown)
	}
}

func TestASourceWritesEachEntryOnceAndInOrder(t *testing.T) {
	f := start(t, wire.Private)
	want := wire.Source{}.After(wire.Entry{CollectionID: "c", Contents: "1", Tags: []string{"b", "a"}})
	last := f.add("&source=s&sequence=1&tags=a,b,a"+in("c"), "1")
	f.add("", "of no source")
	for _, query := range []string{"1", "3", "2&after=00"} {
		f.admin.Post("/transactions"+v+"&source=s&sequence="+query, body{"contents": "x"}).ExpectError(409, wire.CodeSequence)
	}
	f.admin.Get("/sources" + v + "&source=s").ExpectBody(`{"digest":"` + want.Digest + `","sequence":1,"writer":"` + f.id("admin") + `","seqno":` + seqnoText(last) + `}`)
	f.add("&source=s&sequence=2&after="+want.Digest, "2")
	f.Interrupt(1, func(tx app.Tx) { tx.Put(sources.Name(), []byte("s"), []byte(`{"sequence":3}`)) })
	f.admin.Post("/transactions"+v+"&source=s&sequence=3", body{"contents": "x"}).ExpectError(409, wire.CodeSequence)
}

func TestAppendsInOneSecondDoNotConflict(t *testing.T) {
	f, runs := start(t, wire.Private), 0
	f.SetClock(noon)
	f.add("", "the first of this second")
	f.Interrupt(2, func(tx app.Tx) {
		runs++
		tx.Put(tagsMap, listKey("c", "t"), nil)
		tx.Put(metadataMap, onlyKey, metadata{salt: make([]byte, wire.SaltSize)}.encode())
		contentMapsByType[wire.Private].put(tx, record{Entry: wire.Entry{CollectionID: "c"}, secretKey: make([]byte, wire.SecretKeySize)})
	})
	if f.add("&tags=t"+in("c"), "x"); runs != 1 {
		t.Errorf("the handler ran %d times", runs)
	}
}

func TestAMillionCollectionsFit(t *testing.T) {
	tier.Check(t)
	f := start(t, wire.Private)
	f.add("", "x")
	const step = 10_000
	for from := 0; from < wire.CollectionsMax; from += step {
		f.Write(func(tx app.Tx) {
			for i := max(from, 1); i < from+step; i++ {
				tx.Put(contentMapsByType[wire.Private].logs, fmt.Appendf(nil, "%07d", i), nil)
			}
		})
	}
	f.add(in("last"), "x")
	f.add(in("last"), "x")
	f.admin.Post("/transactions"+v+in("more"), body{"contents": "x"}).ExpectError(400, wire.CodeTooManyCollections)
}

func TestAWaitWithoutCommitIsNoSuccess(t *testing.T) {
	for status, c := range map[synod.TxStatus]struct {
		given *app.Response
		want  string
	}{
		synod.TxPending: {refusal(synod.Errorf(424, synod.CodeTransactionOutcomeUnknown, "Unknown.")), "424 " + synod.CodeTransactionOutcomeUnknown},
		synod.TxUnknown: {&app.Response{Status: 504, Body: []byte("No response")}, "424 " + synod.CodeTransactionOutcomeUnknown},
		synod.TxInvalid: {refusal(synod.Errorf(503, synod.CodeTransactionReplicationFailed, "Undone.")), "503 " + wire.CodeRolledBack},
	} {
		c.given.Header.Set(statusHeader, string(status))
		resp := new(front).intercept(&app.Request{Method: "POST", Query: "waitForCommit=true"}, func(*app.Request) *app.Response { return c.given })
		if strconv.Itoa(resp.Status) != c.want[:3] || !strings.Contains(string(resp.Body), c.want[4:]) {
			t.Errorf("%s: %d %s", status, resp.Status, resp.Body)
		}
	}
}
