package entries

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

func validated(t *testing.T, text string, raw bool) (*importFile, error) {
	f := fileOf([]byte(text), raw)
	return f, f.validate(t.Context())
}

func fileOf(text []byte, raw bool) *importFile {
	o := &ImportOptions{Format: FormatEntries, Defaults: wire.Entry{CollectionID: wire.DefaultCollection}, Warn: func(string) {}}
	if raw {
		o.Format = FormatRaw
	}
	return newImportFile(ImportFile{Name: "file", Text: io.NewSectionReader(bytes.NewReader(text), 0, int64(len(text)))}, o)
}

func asUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestFileThatIsSavedAgainIsTheSameSource(t *testing.T) {
	// In UTF-16, the first two characters have the byte of a line feed.
	text := strings.Repeat(`{"contents":"Ċਊ😀 \ud83d\ude00 \\ud800"}`+"\n\n", batchMax+1)
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	for name, save := range map[string]func(string) string{
		"mark":         func(s string) string { return "\uFEFF" + s },
		"CR LF":        crlf,
		"CR":           strings.NewReplacer("\n", "\r").Replace,
		"no last line": strings.TrimSpace,
		"UTF-16 LE":    func(s string) string { return asUTF16(binary.LittleEndian, crlf(s)) },
		"UTF-16 BE":    func(s string) string { return asUTF16(binary.BigEndian, s) },
	} {
		for _, raw := range []bool{false, true} {
			want, _ := validated(t, text, raw)
			if got, err := validated(t, save(text), raw); err != nil || sourceName("", got.first[0]) != sourceName("", want.first[0]) || got.end != want.end || got.end.Sequence != batchMax+1 {
				t.Errorf("%s, raw %t: got %v, %v, want %v", name, raw, got.end, err, want.end)
			}
		}
		if _, err := validated(t, save("1\n\n2\n}\n"), true); err == nil || !strings.HasPrefix(err.Error(), "line 4: ") {
			t.Errorf("%s: got %v, want an error in line 4", name, err)
		}
	}
}

func TestImportRefusesWhatItWouldLose(t *testing.T) {
	for _, c := range [][2]string{
		{"[\n{}\n]", "begins a JSON array"},
		{`{"contents":"a","who":1}`, `unknown field "who"`},
		{`{"contents":"a","state":"paid"}`, `unknown field "state"`},
		{`{"contents":"a","Contents":"b"}`, `unknown field "Contents"`},
		{`{"contents":"a","\u0063ontents":"b"}`, "appears twice"},
		{`{"contents":"a","receipt":"no. 7"}`, "fields of an export"},
		{`{"contents":"a","transactionId":"order-7"}`, "fields of an export"},
		{`{"contents":"a","writer":"me"}`, "fields of an export"},
		{`{"contents":"a","time":"noon"}`, "fields of an export"},
		{`{"contents":"a","manifest":{}}`, `unknown field "manifest"`},
		{`{"manifest":"of the cargo","contents":"a"}`, "no manifest of an export"},
		{`{"manifest":{"ship":"Ann"}}`, "no manifest of an export"},
		{`{"contents":{"a":1}}`, "contents is not a string"},
		{`{"contents":null}`, "contents is not a string"},
		{`{"tags":[]}`, "contents is missing"},
		{`{"contents":"a","tags":["a,b"]}`, "has a comma"},
		{`{"contents":"a","collectionId":""}`, "is empty"},
		{`{"contents":"\ud83d!"}`, "half of a surrogate pair"},
		{"{\"contents\":\"J\xf6rg\"}", "0xF6 is not UTF-8"},
		{`{"contents":"a"}{"contents":"b"}`, "not one complete JSON value"},
		{`[{"contents":"a"}]`, "not a JSON object"},
		{`{"contents":"` + strings.Repeat("x", wire.ContentsMax+1) + `"}`, "the maximum is 1048576"},
		{strings.Repeat("x", lineMax+1), "longer than"},
	} {
		if _, err := validated(t, c[0], false); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.60q: got %v, want %q", c[0], err, c[1])
		}
	}
}

func TestFileThatIsRewrittenDuringAnImportGivesNoEntry(t *testing.T) {
	text := []byte("1\n2\n3\n")
	f := fileOf(text, true)
	testkit.NoError(t, f.validate(t.Context()))
	copy(text, "4\n5\n6\n")
	err := f.eachBatch(t.Context(), 1, func(entries []sourceEntry) error {
		t.Errorf("got %v", entries)
		return nil
	})
	if !errors.Is(err, errChanged) {
		t.Errorf("got %v, want %v", err, errChanged)
	}
}

func TestBadLinesAreSetAsideOnceAlsoAfterAKill(t *testing.T) {
	name := filepath.Join(t.TempDir(), "rejects")
	run := func(text string) []byte {
		f := fileOf([]byte(text), true)
		f.Rejects = testkit.Must(OpenRejects(name))
		testkit.NoError(t, f.validate(t.Context()))
		testkit.NoError(t, f.Rejects.Close())
		return testkit.Must(os.ReadFile(name))
	}
	text := "1\nbad\nbad\n2\n" + strings.Repeat("\xf6", 5000) + "\n"
	want := run(text)
	if bytes.Count(want, []byte(`"text":"bad"`)) != 2 || bytes.Count(want, []byte(`"base64":"9vb2`)) != 1 {
		t.Fatalf("got %s", want)
	}
	for _, size := range []int{3, 30, len(want) / 2, len(want) - 1, len(want)} {
		testkit.NoError(t, os.Truncate(name, int64(size)))
		if got := run(text + "3\n"); !bytes.Equal(got, want) {
			t.Errorf("after %d bytes: got %s", size, got)
		}
	}
}

func TestImportWaitsForOneCommitOfManyLines(t *testing.T) {
	m := newMockLedger(t)
	ann := m.user("ann").in("c")
	var text strings.Builder
	for i := range 500 {
		fmt.Fprintln(&text, "line", i)
	}
	testkit.NoError(t, ann.importText(ImportOptions{}, text.String()))
	_, entries := ann.stored()
	if entries != 500 || m.waits != 1 {
		t.Errorf("got %d entries and %d waits for a commit, want 500 and 1", entries, m.waits)
	}
}
