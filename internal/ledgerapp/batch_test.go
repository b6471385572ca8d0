package ledgerapp

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"synod"
	"synod/app"
	"synod/app/apptest"
	"synod/internal/ledgerapp/wire"
)

func gzipped(text string) string {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return packed.String()
}

// withField adds a header such as "name: value", unless it is empty.
func withField(c *apptest.Client, field string) *apptest.Client {
	if name, value, ok := strings.Cut(field, ": "); ok {
		return c.With(name, value)
	}
	return c
}

func wantMessage(t *testing.T, a *apptest.Answer, part string) {
	t.Helper()
	if !strings.Contains(a.Error().Message, part) {
		t.Errorf("the message lacks %q: %s", part, a.Body())
	}
}

func bytesAllocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestEachLineOfABatchBecomesAnEntry(t *testing.T) {
	f := start(t, wire.Private)
	for i, c := range []struct {
		query, field, body string
		want               []string
	}{
		{"", "", ` [ {"a": 1.50}, "b\n", null,[2] ,7]`, []string{`{"a": 1.50}`, `"b\n"`, `null`, `[2]`, `7`}},
		{"", "", "{\"a\":1}\r\n\r\n {\"a\":1} \n[2]", []string{`{"a":1}`, `{"a":1}`, `[2]`}},
		{"", "", "[1]\n[2]\n", []string{`[1]`, `[2]`}},
		{"", "", "{\n \"contents\": \"x\"\n}\n", []string{"{\n \"contents\": \"x\"\n}"}},
		{"", "content-type: application/x-ndjson", "[1,2]\n", []string{`[1,2]`}},
		{"", "content-type: Text/Plain; charset=utf-8", "\uFEFFa \r\n\n[é\n", []string{"a ", "", "[é"}},
		{"&format=text", "content-type: application/json", "\xff\xfea\x00\n\x00b\x00", []string{"a", "b"}},
		{"", "content-encoding: GZIP", gzipped("1\n") + gzipped("2\n"), []string{"1", "2"}},
		{"&api-version=2022-05-13", "x-synod-wait: committed", "1\n2", []string{"1", "2"}},
		{"", "", "[]", nil},
		{"", "", "", nil},
	} {
		collection := fmt.Sprint("c ", i)
		var got batchResult
		withField(f.As("writer"), c.field).Post("/app/batches?tags=b,a"+in(collection)+c.query, c.body).Expect(200).JSON(&got)
		want := batchResult{CollectionID: collection, Entries: len(c.want), State: wire.Committed}
		if last, err := synod.ParseTxID(got.Last); err == nil && f.Status(last) != synod.TxCommitted {
			t.Errorf("%q was acknowledged before its commit", c.body)
		}
		entries, _ := f.list(in(collection))
		var contents []string
		for _, e := range entries {
			contents = append(contents, e.Contents)
			want.First, want.Last = entries[0].TransactionID, e.TransactionID
			if e.Writer != f.id("writer") || !slices.Equal(e.Tags, []string{"a", "b"}) {
				t.Errorf("%q: %+v", c.body, e)
			}
		}
		if got != want || !slices.Equal(contents, c.want) {
			t.Errorf("%q: %+v with %q", c.body, got, contents)
		}
	}
	if metrics := f.As("reader").Get("/metrics").Expect(200).Body(); !strings.Contains(metrics, "\nsynod_ledger_batch_entries_total 21\n") {
		t.Error(metrics)
	}
}

func TestABadBatchNamesItsCauseAndWritesNothing(t *testing.T) {
	f := start(t, wire.Private)
	const packed = "content-encoding: gzip"
	good := gzipped("1\n2\n")
	cases := []struct {
		query, field, body string
		status             int
		message            string
	}{
		{"", "", "1\n\n {\"a\":x}\n4", 400, "line 3, column 7 is not JSON: invalid character 'x'"},
		{"", "", "[\n1,\n2 3]", 400, "line 3, column 3"},
		{"", "", "[1,\n2", 400, "unexpected end"},
		{"", "", "1\n{}{}", 400, "line 2, column 3"},
		{"", "", "Dec 30 sshd", 400, "format=text"},
		{"format=text", "", "a\nb\x00", 400, "NUL"},
		{"", packed, good + "3\n", 400, "gzip"},
		{"", packed, good + good[:12], 400, "gzip"},
		{"format=text", "", "a\nb\xe9", 400, "line 2, column 2"},
		{"format=text", "", "a\n" + strings.Repeat("x", wire.ContentsMax+1), 400, "line 2, column 1: entry 2 has 1048577 bytes"},
		{"format=text", "", strings.Repeat("\n", batchLinesMax+1), 413, "150000 entries"},
		{"", "", "[" + strings.Repeat("0,", batchLinesMax) + "0]", 413, "150000 entries"},
		{"packed=true", "", "[" + strings.Repeat("[\n],", batchLinesMax) + "[\n]]", 413, "150000 entries"},
		{"packed=1", "", "1", 400, "packed"},
		{"", "", strings.Repeat(" ", batchBytesMax+1), 413, "16777216 bytes"},
		{"format=csv", "", "1", 400, "csv"},
		{"tag=a", "", "1", 400, "tags"},
		{"tags=a,,b", "", "1", 400, "empty"},
		{"source=s&sequence=1", "", "1", 400, "source"},
		{"", "", good, 400, "content-encoding: gzip"},
		{"", packed, "1\n2\n", 400, "gzip"},
		{"", packed, good[:len(good)-1], 400, "gzip"},
		{"", packed, good[:len(good)-8] + "\x00\x00\x00\x00" + good[len(good)-4:], 400, "checksum"},
		{"", "content-encoding: zstd", "1", 415, "zstd"},
		{"", "idempotency-key: k", "1\n2", 400, "Idempotency-Key"},
		{"", "x-synod-wait: receipt", "1\n2", 400, "x-synod-wait"},
		{"", stepHeader + ": " + stepLine, "1", 400, stepHeader},
	}
	for _, c := range cases {
		wantMessage(t, withField(f.admin, c.field).Post("/batches?"+c.query, c.body).Expect(c.status), c.message)
	}
	for _, path := range []string{"/batches/", "/app//batches", "/app/app/batches", "/appbatches", "/Batches"} {
		f.admin.Post(path+v, "1").Expect(404)
		f.admin.With(stepHeader, stepLine).Post(path+v, "1").Expect(400)
	}
	f.admin.Get("/collections" + v).ExpectBody(`{"collections":[]}`)

	f.Anybody().Post("/batches", "1").Expect(401)
	f.As("reader").Post("/batches", "1").Expect(403)
	f.admin.Put("/batches", "1").Expect(405)
	f.admin.Get("/batches").Expect(405)
	f.admin.Post("/transactions"+v, "1").Expect(400)
	const misspelled = 2 * 4 // all paths but /appbatches
	want := fmt.Sprintf("\nsynod_ledger_batches_refused_total %d\n", len(cases)+misspelled+3)
	if metrics := f.admin.Get("/metrics").Body(); !strings.Contains(metrics, want) {
		t.Errorf("want %q in %s", want, metrics)
	}
}

func TestOnlyWritersGetABatchUnpackedAndOnlyToItsLimit(t *testing.T) {
	f := start(t, wire.Private)
	large := strings.Repeat(gzipped(strings.Repeat(" ", 1<<20)), 200)
	for _, c := range []struct {
		caller *apptest.Client
		status int
		most   uint64
	}{{f.Anybody(), 401, 2 << 20}, {f.As("guest"), 401, 2 << 20}, {f.As("reader"), 403, 2 << 20}, {f.admin, 413, 2 << 20}} {
		used := bytesAllocatedBy(func() { c.caller.With("content-encoding", "gzip").Post("/batches", large).Expect(c.status) })
		if used > c.most {
			t.Errorf("status %d took %d bytes", c.status, used)
		}
	}
}

func TestUnpackedBatchesShareOneLimit(t *testing.T) {
	var u unpacker
	req := &app.Request{Header: app.Header{{Name: "content-encoding", Value: "gzip"}}, Body: []byte(gzipped("12"))}
	u.held.Store(unpackedMax() - 3)
	_, release, first := u.unpack(req)
	_, releaseSecond, second := u.unpack(req)
	releaseSecond()
	release()
	if first != nil || second == nil || second.Status != 503 || u.held.Load() != unpackedMax()-3 {
		t.Errorf("%v, then %v; %d bytes are held", first, second, u.held.Load())
	}
}

func TestABatchStopsWhenItsWriterLosesTheRole(t *testing.T) {
	f, steps := start(t, wire.Private), 0
	f.SetClock(noon)
	f.Interrupt(3, func(tx app.Tx) { // the check, and two lines
		steps++
		if steps == 3 {
			tx.Put(granted.Name(), []byte(f.id("writer")), []byte(`{"roles":["Reader"]}`))
		}
	})
	wantMessage(t, f.As("writer").Post("/batches", "1\n2\n3").ExpectError(503, synod.CodeTransactionOutcomeUnknown), "1 of its 3 entries")
	f.admin.Post("/batches", "4").Expect(200)
	if entries, _ := f.list(""); len(entries) != 2 || entries[0].Contents != "1" {
		t.Errorf("%+v", entries)
	}
	if metrics := f.admin.Get("/metrics").Body(); !strings.Contains(metrics, "\nsynod_ledger_batches_interrupted_total 1\n") {
		t.Error(metrics)
	}
}

func TestABatchSucceedsOnlyIfAllLinesAreCommitted(t *testing.T) {
	ordered := func(id string, status synod.TxStatus) *app.Response {
		return &app.Response{Status: 204, Header: app.Header{{Name: app.TransactionHeader, Value: id}, {Name: statusHeader, Value: string(status)}}}
	}
	failed := func(status int, code, message string) *app.Response {
		return refusal(synod.Errorf(status, code, "%s", message))
	}
	checked, first := ordered("2.1", ""), ordered("2.5", "")
	busy := failed(503, synod.CodeTooManyPendingTransactions, "Busy.")
	queued := failed(503, synod.CodeNodeBusy, "Too many requests wait.")
	left := failed(503, synod.CodeNodeBusy, "The client has left.")
	left.Close = true
	pending := ordered("2.7", synod.TxPending)
	pending.Status = 424
	unanswered := failed(424, synod.CodeTransactionOutcomeUnknown, "No response was received.")
	closed := func() *app.Response { return failed(404, synod.CodeFrontendNotOpen, "Frontend is not open.") }
	for name, c := range map[string]struct {
		steps   []*app.Response
		status  int
		message string
	}{
		"committed":   {[]*app.Response{checked, first, ordered("2.7", synod.TxCommitted)}, 200, `"lastTransactionId":"2.7"`},
		"new view":    {[]*app.Response{checked, first, ordered("3.7", synod.TxCommitted)}, 503, "another primary"},
		"pending":     {[]*app.Response{checked, first, pending}, 504, "2 of its 2 entries got a transaction, from 2.5 to 2.7"},
		"rolled back": {[]*app.Response{checked, first, failed(503, synod.CodeTransactionReplicationFailed, "Undone.")}, 503, "Undone. Send the batch again; this duplicates"},
		"no response": {[]*app.Response{checked, {Status: 504, Body: []byte("No response")}}, 504, "perhaps the next one. No response."},
		"refused":     {[]*app.Response{checked, failed(400, wire.CodeTooManyTags, "Full.")}, 400, "Full."},
		"busy":        {[]*app.Response{checked, first, busy, busy, ordered("2.7", synod.TxCommitted)}, 200, `"entries":2`},
		"always busy": {append([]*app.Response{checked, first}, slices.Repeat([]*app.Response{busy}, pausesMax+1)...), 503, "Busy."},
		"full queue":  {[]*app.Response{checked, first, queued, ordered("2.7", synod.TxCommitted)}, 200, `"entries":2`},
		"client left": {[]*app.Response{checked, first, left}, 503, "The client has left."},
		"few voters":  {[]*app.Response{checked, failed(503, synod.CodeTooFewVoters, "Wait.")}, 503, synod.CodeTooFewVoters},
		"full":        {[]*app.Response{checked, failed(507, synod.CodeStoreFull, "Full.")}, 507, synod.CodeStoreFull},
		"full later":  {[]*app.Response{checked, first, failed(507, synod.CodeStoreFull, "Full.")}, 507, "1 of its 2 entries"},
		"no check":    {[]*app.Response{unanswered}, 503, "Nothing was written"},
		"not open":    {[]*app.Response{closed()}, 503, "not open"},
		"closed now":  {[]*app.Response{checked, closed()}, 503, "not open"},
	} {
		synctest.Test(t, func(t *testing.T) {
			resp := new(front).intercept(&app.Request{Method: "POST", Path: "/app/batches", Body: []byte("1\n2")}, func(req *app.Request) *app.Response {
				waits := req.Header.Get(waitHeader) == "committed"
				if waits != (string(req.Body) == "2") || req.URL != "/app/batches"+v {
					t.Errorf("%s: the step %+v", name, req)
				}
				step := c.steps[0]
				c.steps = c.steps[1:]
				return step
			})
			claimsCommit := resp.Header.Get(statusHeader) == string(synod.TxCommitted)
			if resp.Status != c.status || !strings.Contains(string(resp.Body), c.message) || len(c.steps) > 0 || claimsCommit != (c.status == 200) {
				t.Errorf("%s: %d %v %s", name, resp.Status, resp.Header, resp.Body)
			}
		})
	}
}

func TestOneBatchAloneMayExceedTheNodesShare(t *testing.T) {
	var u unpacker
	if !u.reserve(unpackedMax()+1) || u.reserve(1) {
		t.Errorf("%d bytes are held", u.held.Load())
	}
}
