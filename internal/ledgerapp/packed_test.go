package ledgerapp

import (
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

const packedPath = "/batches?packed=true&format=text"

// packs returns the entries of a collection. A pack is its lines, and another entry is "single" and its contents.
func (f fixture) packs(collection string) (all [][]string) {
	entries, _ := f.list(in(collection))
	for _, e := range entries {
		lines, ok := wire.PackLines(e.Contents)
		if !ok {
			lines = []string{"single", e.Contents}
		}
		all = append(all, lines)
	}
	return all
}

func TestAPackedBatchKeepsEachLineInItsPlace(t *testing.T) {
	f := start(t, wire.Private)
	half, full := strings.Repeat("h", wire.ContentsMax/2), strings.Repeat("f", wire.ContentsMax)
	for name, c := range map[string]struct {
		format, body string
		lines        int
		want         [][]string
	}{
		"one pack":   {"text", "a\r\n\na\n", 3, [][]string{{"a", "", "a"}}},
		"two packs":  {"text", "a\n" + half + "\n" + half + "\nb", 4, [][]string{{"a", half}, {half, "b"}}},
		"full entry": {"text", "a\n" + full + "\nb", 3, [][]string{{"a"}, {"single", full}, {"b"}}},
		"line feed":  {"json", "[1,2,{\n},3]", 4, [][]string{{"1", "2"}, {"single", "{\n}"}, {"3"}}},
		"many lines": {"text", strings.Repeat("\n", batchLinesMax+1), batchLinesMax + 1, [][]string{make([]string, batchLinesMax+1)}},
		"empty":      {"text", "", 0, nil},
	} {
		var got batchResult
		resp := f.As("writer").Post("/batches?packed=true&format="+c.format+in(name), c.body).Expect(200)
		resp.JSON(&got)
		if got.Lines != c.lines || got.Entries != len(c.want) || resp.Header(statusHeader) != string(synod.TxCommitted) {
			t.Errorf("%s: %+v, with the status %q", name, got, resp.Header(statusHeader))
		}
		if packs := f.packs(name); !slices.EqualFunc(packs, c.want, slices.Equal) {
			t.Errorf("%s: %.20q", name, packs[:min(len(packs), 3)])
		}
	}
}

func TestOnlyWritersWritePacksOrLearnTheirFaults(t *testing.T) {
	f := start(t, wire.Private)
	for _, batch := range []string{"good", "\xe9", ""} {
		f.Anybody().Post(packedPath, batch).Expect(401)
		f.As("reader").Post(packedPath, batch).Expect(403)
	}
	f.admin.Post(packedPath, "\xe9").Expect(400)
	f.admin.Post(packedPath+"&tags=a,,b", "good").Expect(400)
	f.admin.Get("/collections" + v).ExpectBody(`{"collections":[]}`)
}

func TestARetryWithItsKeyWritesOnlyTheMissingPacks(t *testing.T) {
	f, steps := start(t, wire.Private), 0
	f.SetClock(noon)
	line := strings.Repeat("h", wire.ContentsMax/2)
	batch := strings.Repeat(line+"\n", 3) // equal packs, which only their numbers tell apart
	path, writer := packedPath+in("log"), f.As("writer").With(keyHeader, "k")
	f.Interrupt(3, func(tx app.Tx) { // the check, and two packs
		steps++
		if steps == 3 {
			tx.Put(granted.Name(), []byte(f.id("writer")), []byte(`{"roles":["Reader"]}`))
		}
	})
	failed := writer.Post(path, batch).ExpectError(503, synod.CodeTransactionOutcomeUnknown)
	wantMessage(t, failed, "1 of its 3 lines")
	if failed.Header("retry-after") != "" {
		t.Error("a verifying client would conclude that nothing was written")
	}
	f.govern(granted.Name(), f.id("writer"), `{"roles":["Contributor"]}`)

	writer.Post(path, batch+"another end").ExpectError(422, synod.CodeIdempotencyKeyReused)
	writer.Post("/transactions"+v, body{"contents": "x"}).ExpectError(422, synod.CodeIdempotencyKeyReused)
	completed := writer.Post(path, batch).Expect(200)
	repeated := writer.With("content-encoding", "gzip").Post(path, gzipped(batch)).Expect(200)
	if completed.Header(replayedHeader) != "" || repeated.Header(replayedHeader) == "" || completed.Body() != repeated.Body() {
		t.Errorf("%s, and then %s", completed.Body(), repeated.Body())
	}
	if got := f.packs("log"); !slices.EqualFunc(got, [][]string{{line}, {line}, {line}}, slices.Equal) {
		t.Errorf("%.20q", got)
	}

	f.admin.With(keyHeader, "k").Post(path, batch).Expect(200)
	if got := f.packs("log"); len(got) != 6 {
		t.Errorf("%d packs, after another user's batch with the same key", len(got))
	}
}

func TestABatchWithAKeyCannotPushOutTheRecordsOfKeys(t *testing.T) {
	f := start(t, wire.Private)
	indented := "[" + strings.Repeat("{\n},", keyedLinesMax) + "{\n}]"
	refused := f.As("writer").With(keyHeader, "k").Post("/batches?packed=true", indented).ExpectError(413, synod.CodeRequestBodyTooLarge)
	wantMessage(t, refused, "one value on each line")
	f.admin.Get("/collections" + v).ExpectBody(`{"collections":[]}`)
}

func TestEachPackMustBeCommittedButMayBeOfAnotherView(t *testing.T) {
	step := func(id string, status synod.TxStatus, more ...app.Field) *app.Response {
		return &app.Response{Status: 204, Header: append(more, app.Field{Name: app.TransactionHeader, Value: id}, app.Field{Name: statusHeader, Value: string(status)})}
	}
	replayed := step("2.5", synod.TxCommitted, app.Field{Name: replayedHeader, Value: "true"})
	pending := step("2.5", synod.TxPending)
	pending.Status = 424
	expired := refusal(synod.Errorf(410, synod.CodeIdempotencyKeyExpired, "Forgotten."))
	for name, c := range map[string]struct {
		steps  []*app.Response
		status int
	}{
		"after an election":     {[]*app.Response{replayed, step("3.9", synod.TxCommitted)}, 200},
		"no primary":            {[]*app.Response{refusal(synod.Errorf(503, synod.CodeInternalError, "No primary."))}, 503},
		"pending":               {[]*app.Response{pending}, 504},
		"expired":               {[]*app.Response{replayed, expired}, 410},
		"expired after a write": {[]*app.Response{step("2.5", synod.TxCommitted), expired}, 503},
	} {
		req := &app.Request{
			Method: "POST", Path: "/app/batches", Query: "packed=true", Body: []byte("[1,{\n}]"),
			Header: app.Header{{Name: keyHeader, Value: "k"}, {Name: retryHeader, Value: "4"}},
		}
		resp := new(front).intercept(req, func(req *app.Request) *app.Response {
			if !req.Header.Has(waitHeader) || req.Header.Get(retryHeader) != "4" {
				t.Errorf("%s: a step has the header %v", name, req.Header)
			}
			next := c.steps[0]
			c.steps = c.steps[1:]
			return next
		})
		unknown := errorIn(resp).Code == synod.CodeTransactionOutcomeUnknown
		if resp.Status != c.status || len(c.steps) > 0 || unknown != (name == "pending" || name == "expired after a write") {
			t.Errorf("%s: %d %s", name, resp.Status, resp.Body)
		}
	}
}
