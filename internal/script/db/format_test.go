package db_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/app"
	"synod/internal/lab/testkit"
)

func TestTuplesHaveFoundationDBsBytes(t *testing.T) {
	text := testkit.Must(os.ReadFile(testkit.Repo("app/testdata/tuples.json")))
	var vectors struct{ Ascending []struct{ Hex string } }
	testkit.NoError(t, json.Unmarshal(text, &vectors))
	s := start(t, console(t, `
		const part = (p) => ("bytes" in p ? Uint8Array.fromHex(p.bytes) : "number" in p ? Number(p.number) : p.text ?? p.bool)
		const key = (r) => r.parts.map(part)
		const t = table("t", { key, sums: { s: { by: key, of: () => 1 } } })`))
	s.eval(string(text) + `.ascending.map(t.insert)`).Expect(200)
	var want, stored, decoded []string
	for _, v := range vectors.Ascending {
		want = append(want, v.Hex)
	}
	s.eval(`ccf.kv.t.range({ limit: 1000 }).map(([key]) => new Uint8Array(key).toHex())`).JSON(&stored)
	s.eval(`t.sums.s.list().items.map(({ key }) => t.get(key).hex)`).JSON(&decoded)
	if len(want) == 0 || !slices.Equal(stored, want) || !slices.Equal(decoded, want) {
		t.Errorf("stored  %v\ndecoded %v\nwant    %v", stored, decoded, want)
	}
}

// Each record has a table whose job is half done. Services hold such data, so never change one.
const (
	recordOf040  = "testdata/format-1.txt"
	recordOf050  = "testdata/format-1-checked.txt"
	recordOf060  = "testdata/format-1-ordered.txt"
	formatRecord = "testdata/format-1-defaults.txt"
)

const recordedCode = `
	const t = table("t", {
		key: (r) => r.id, version: 2, defaults: { n: 0 },
		indexes: { tag: { key: (r) => r.tag, unique: true } },
		sums: { total: { by: (r) => r.tag, of: (r) => r.n } },
		upgrade: { 1: (r) => ({ ...r, n: -7 }) },
	})
	export const once = job({}, () => {})
	export const long = job({}, ({ cursor }) => ({ cursor: cursor ? undefined : "half" }))`

// codeDigest changes with each edit of the module.
var codeDigest = regexp.MustCompile(`"(code|source)":"[0-9a-f]{16}"`)

func TestWritesHaveTheRecordedFormat(t *testing.T) {
	s := start(t, console(t, `const t = table("t", { key: (r) => r.id })`))
	written := s.eval(`[t.put({ id: 0, tag: "w" }), t.put({ id: 2, tag: "y" })]`).TxID()
	s.deploy(t, patched(t, console(t, recordedCode), "STEP_ROWS = 100", "STEP_ROWS = 1"))
	s.SetClock(time.UnixMilli(1_900_000_000_000))
	for _, name := range []string{"table.t", "table.t", "table.t", "once", "long"} {
		s.step(name).Expect(200)
	}
	s.eval(`t.put({ id: 1, tag: "x", n: 5 })`).Expect(200)
	var lines []string
	s.Read(func(tx app.Tx) {
		for _, name := range []string{"t", "t#by.tag", "t#sums.total", "t#check", "t#state", "#jobs"} {
			tx.ForEach(name, func(key, value []byte) bool {
				lines = append(lines, fmt.Sprintf("%s %x %#q\n", name, key, value))
				return true
			})
		}
	})
	slices.Sort(lines)
	got := strings.Replace(strings.Join(lines, ""), fmt.Sprintf(`"writtenAt":%d,`, written.SeqNo), `"writtenAt":4,`, 1)
	got = codeDigest.ReplaceAllString(got, `"$1":"0000000000000000"`)
	if got != string(testkit.Must(os.ReadFile(formatRecord))) {
		t.Errorf("the store differs from %s:\n%s", formatRecord, got)
	}
}

func TestRecordedFormatOpens(t *testing.T) {
	for _, record := range []string{recordOf040, recordOf050, recordOf060, formatRecord} {
		t.Run(record, func(t *testing.T) { openRecord(t, testkit.Must(fs.ReadFile(os.DirFS("."), record))) })
	}
}

func openRecord(t *testing.T, record []byte) {
	t.Helper()
	s := start(t, console(t, recordedCode))
	s.Write(func(tx app.Tx) {
		for line := range strings.Lines(string(record)) {
			var name, key, value string
			testkit.Must(fmt.Sscanf(line, "%s %x %q", &name, &key, &value))
			tx.Put(name, []byte(key), []byte(value))
		}
	})
	s.step("once").ExpectBody(notRun)
	s.step("long").ExpectBody(ended)
	s.step("table.t").ExpectBody(ended)
	s.eval(`[t.writtenAt(0), t.delete(0), t.by.tag.list().items.map((r) => r.id), t.sums.total.list().items.map((g) => g.sum)]`).
		ExpectBody(`[4,true,[1,2],[5,-7]]`)
}
