package entries

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/base/hint"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// seededTable is a file of CSV that only one reading fits.
type seededTable struct {
	text string
	body int // the offset of the first row
	rows []map[string]string
}

func newSeededTable(random *rand.Rand, separator, lineEnd string, quotesAll bool) (table seededTable) {
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	write := func(values ...string) {
		for i, value := range values {
			if quotesAll || strings.ContainsAny(value, separator+"\"\r\n") {
				values[i] = `"` + strings.ReplaceAll(value, `"`, `""`) + `"`
			}
		}
		table.text += strings.Join(values, separator) + lineEnd
	}
	names := []string{"id", "who", "größe", "note"}[:2+random.IntN(3)]
	table.text = pick("", "\ufeff") + pick("", "Report"+lineEnd, "Report"+lineEnd+"of March"+strings.Repeat(separator, len(names)-1)+lineEnd+lineEnd)
	write(slices.Clone(names)...)
	table.body = len(table.text)
	for n := range 1 + random.IntN(5) {
		values := []string{fmt.Sprint(n)}
		row := map[string]string{"id": values[0]}
		for _, name := range names[1:] {
			row[name] = ""
			for range random.IntN(4) {
				row[name] += pick("a", "12", " ", "😀", ",", ";", "\t", "|", `"`, "\n", "\r\n", "\r", `\`)
			}
			values = append(values, row[name])
		}
		table.rows = append(table.rows, row)
		write(values...)
		table.text += pick("", "", "", lineEnd, strings.Repeat(separator, len(names)-1)+lineEnd)
	}
	return table
}

// storedRows returns how many of a table's rows the ledger has, or -1 if it has any other entry.
func (u *mockUser) storedRows(table seededTable) int {
	lines, _ := u.stored()
	for i, line := range lines {
		var row map[string]string
		testkit.NoError(u.t, json.Unmarshal([]byte(line), &row))
		if i >= len(table.rows) || !maps.Equal(row, table.rows[i]) {
			return -1
		}
	}
	return len(lines)
}

func (u *mockUser) importText(o ImportOptions, text string) error {
	return u.run(o, 0, fileWith("file", []byte(text), time.Time{}))
}

func TestSeededTablesAreStoredOnceAlsoWhileTheyGrow(t *testing.T) {
	separators, lineEnds := []string{",", ";", "\t", "|"}, []string{"\n", "\r\n", "\r"}
	ann := newMockLedger(t).user("ann")
	for seed := range tier.Size[uint64](t, "seeds", 24, 480) {
		ann.mu.Lock()
		ann.entries = nil // the mock copies them for each list
		ann.mu.Unlock()
		random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // it must repeat
		table := newSeededTable(random, separators[seed%4], lineEnds[seed/4%3], seed/12%2 == 0)
		for way, o := range []ImportOptions{{}, {}, {Source: "log"}, {Overlap: OverlapKeep}} {
			o.Format, o.Packed = FormatCSV, true
			u := ann.in(fmt.Sprint(seed, way))
			// Way 0 has only the whole file. In way 1, nobody says that the file grows, so two lines of a title would be a whole table.
			for size := []int{len(table.text), table.body, 0, 0}[way]; size < len(table.text); size += 1 + random.IntN(1<<random.IntN(6)) {
				_ = u.importText(o, table.text[:size]) // a start can be ambiguous. What it stores is checked below
			}
			for _, text := range []string{table.text, table.text} {
				if way == 0 && random.IntN(2) == 0 {
					text = strings.TrimRight(text, "\r\n")
				}
				err := u.importText(o, text)
				// In way 1, a run can have taken a part of a row.
				if (err != nil && way != 1) || (err == nil && u.storedRows(table) != len(table.rows)) {
					got, _ := u.stored()
					t.Fatalf("seed %d, way %d, %q: got %q and %v", seed, way, text, got, err)
				}
			}
		}
	}
}

func TestLineThatWasTakenForWholeIsNotStoredAgain(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	for _, c := range []struct {
		format      Format
		begun, more string
	}{
		{FormatText, "sta", "rted\n"},
		{FormatText, "started\nsto", "pped\n"},
		{FormatJSONLines, "1\n2", "0\n"},
		{FormatCSV, "a,b\n1,x", "y\n"},
		{FormatCSV, "a,b\n1,x\n2,", "y\n"},
	} {
		u := ann.in(fmt.Sprintf("%q", c.begun))
		testkit.NoError(t, u.importText(ImportOptions{Format: c.format}, c.begun))
		want, _ := u.stored()
		err := u.importText(ImportOptions{Format: c.format}, c.begun+c.more)
		got, _ := u.stored()
		if !strings.Contains(fmt.Sprint(err), "only the start of line") || !slices.Equal(got, want) {
			t.Errorf("%q: got %q and %v", c.begun, got, err)
		}
	}
}

// The lines in stored are what an earlier release has made of each table. As JSON lines, they get the same source as they did there.
func TestTableOfAnEarlierReleaseIsContinuedOrRefused(t *testing.T) {
	const refused = ""
	ann := newMockLedger(t).user("ann")
	for name, c := range map[string]struct {
		text, stored, added string
		table               logfile.Table
	}{
		"plain":                  {text: "a,b\n1,x\n2,y\n", stored: `{"a":"1","b":"x"}`, added: `{"a":"2","b":"y"}`},
		"spaces in 0.6.0":        {text: "a, b\n1, x\n2, y\n", stored: `{"a":"1","b":"x"}`, added: `{"a":"2","b":"y"}`},
		"title named in 0.6.0":   {text: "Report\na,b\n1,x\n,\n2,y\n", stored: `{"a":"1","b":"x"}`, added: `{"a":"2","b":"y"}`},
		"other rows":             {text: "a, b\n2, y\n", stored: `{"a":"1"," b":" x"} & {"a":""," b":""}`, added: `{"a":"2","b":"y"}`},
		"bars in 0.6.0":          {text: "a|b\n1|x\n2|y\n", stored: `{"a|b":"1|x"}`, added: refused},
		"no header in 0.6.0":     {text: "1,x\n2,y\n3,z\n", stored: `{"1":"2","x":"y"}`, added: refused, table: logfile.Table{Columns: []string{"a", "b"}}},
		"title in 0.6.0":         {text: "May,June\na,b\n1,x\n2,y\n", stored: `{"May":"a","June":"b"} & {"May":"1","June":"x"}`, added: refused, table: logfile.Table{HeaderLine: 2}},
		"separator in 0.6.0":     {text: "a;b,c\n1;2,5\n3;4,5\n", stored: `{"a;b":"1;2","c":"5"}`, added: refused, table: logfile.Table{Separator: ";"}},
		"spaces in 0.5.0":        {text: "a, b\n1, x\n2, y\n", stored: `{"a":"1"," b":" x"}`, added: refused},
		"empty first row":        {text: "a,b\n,\n1,x\n", stored: `{"a":"","b":""} & {"a":"1","b":"x"}`, added: refused},
		"CR LF in the first row": {text: "a,b\n1,\"x\r\ny\"\n2,z\n", stored: `{"a":"1","b":"x\ny"}`, added: refused},
		"first row set aside":    {text: "a,b\n1,\xf6\n2,y\n3,z\n", stored: `{"a":"2","b":"y"}`, added: refused},
		"empty row in 0.5.0":     {text: "a,b\n1,x\n,\n2,y\n3,z\n", stored: `{"a":"1","b":"x"} & {"a":"","b":""} & {"a":"2","b":"y"}`, added: refused},
		"CR LF in 0.4.0":         {text: "a,b\n1,x\n2,\"y\r\nz\"\n3,z\n", stored: `{"a":"1","b":"x"} & {"a":"2","b":"y\nz"}`, added: refused},
		"repaired row in 0.4.0":  {text: "a,b\n1,x\n2,\"y\"z\n3,z\n", stored: `{"a":"1","b":"x"} & {"a":"2","b":"yz"}`, added: refused},
		"set aside":              {text: "a,b\n1,x\n2,\xf6\n3,z\n4,w\n", stored: `{"a":"1","b":"x"} & {"a":"3","b":"z"}`, added: refused},
	} {
		for _, way := range []string{"file", "keep", "source", "pipe"} {
			u := ann.in(name + " " + way)
			o := ImportOptions{Format: FormatJSONLines, Overlap: map[string]Overlap{"keep": OverlapKeep, "source": OverlapKeep}[way]}
			if way == "source" {
				o.Source = u.collection
			}
			want := strings.Split(c.stored, " & ")
			testkit.NoError(t, u.importText(o, string(textOf(want))))
			testkit.NoError(t, ann.in(u.collection).importText(ImportOptions{Source: "later"}, "x\ny\nz\n"))
			want = append(want, "x", "y", "z")
			o.Lookback = 2 // so the earlier import is older than the usual search
			o.Format, o.Table, o.Encoding = FormatCSV, c.table, "windows-1252"
			o.Rejects = testkit.Must(OpenRejects(filepath.Join(t.TempDir(), "rejects")))
			var err error
			if way == "pipe" {
				_, err = u.ledger.Follow(t.Context(), "pipe", strings.NewReader(c.text), u.options(o))
			} else {
				err = u.importText(o, c.text)
			}
			testkit.NoError(t, o.Rejects.Close())
			if c.added != refused {
				want = append(want, c.added)
			}
			got, _ := u.stored()
			if !slices.Equal(got, want) || (err != nil) != (c.added == refused) {
				t.Errorf("%s: got %q and %v, want %q", u.collection, got, err, want)
			}
		}
	}
}

func TestPipeSkipsLinesOfAnotherUserOnlyIfAsked(t *testing.T) {
	m := newMockLedger(t)
	ann, bob := m.user("ann"), m.user("bob")
	for _, text := range []string{"a b c d", "b c d"} {
		u := bob.in(text)
		testkit.NoError(t, ann.in(text).importText(ImportOptions{}, "a\nb\nc\n"))
		for _, overlap := range []Overlap{"", OverlapSkip} {
			_, err := u.ledger.Follow(t.Context(), "pipe", strings.NewReader(string(textOf(strings.Fields(text)))), u.options(ImportOptions{Overlap: overlap}))
			got, _ := u.stored()
			if strings.Contains(fmt.Sprint(err), "from another user") != (overlap == "") || slices.Equal(got, []string{"d"}) != (overlap != "") {
				t.Errorf("%s, overlap %q: got %q and %v", text, overlap, got, err)
			}
		}
	}
}

func TestDeclinedPreviewOfAPipeStoresNothing(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	o := ImportOptions{Format: FormatCSV, Preview: func(_ string, contents []string) error { return errors.New(contents[0]) }}
	_, err := u.ledger.Follow(t.Context(), "pipe", strings.NewReader("a,b\n1,x\n"), u.options(o))
	got, _ := u.stored()
	if !strings.Contains(fmt.Sprint(err), `{"a":"1","b":"x"}`) || len(got) > 0 {
		t.Errorf("got %q and %v", got, err)
	}
}

func TestTableIsNotStoredAgainWithOtherOptions(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	const text = "who,paid\nann,5\nbob,7\n"
	for _, other := range []logfile.Table{{Columns: []string{"a", "b"}}, {HeaderLine: 1, Columns: []string{"a", "b"}}, {HeaderLine: 2}, {HeaderLine: 1, Separator: ";"}} {
		for _, o := range []ImportOptions{{}, {Source: "log"}, {Overlap: OverlapKeep}} {
			for _, order := range [][2]logfile.Table{{other, {}}, {{}, other}} {
				u := ann.in(fmt.Sprint(order, o.Source, o.Overlap))
				o.Format, o.Table = FormatCSV, order[0]
				testkit.NoError(t, u.importText(o, text))
				want, _ := u.stored()
				o.Table = order[1]
				err := u.importText(o, text)
				got, _ := u.stored()
				if !strings.Contains(fmt.Sprint(err), "may have imported it already") || !slices.Equal(got, want) {
					t.Errorf("%s: got %q and %v, want a refusal", u.collection, got, err)
				}
			}
		}
	}
}

func TestCorrectedFileIsNotStoredAgain(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	for format, layout := range map[Format]struct{ start, row string }{
		FormatCSV:       {"who,paid\n", "ann,%s\n"},
		FormatText:      {"", "ann paid %s\n"},
		FormatJSONLines: {"", `{"paid":%s}` + "\n"},
		FormatRaw:       {"", `{"paid":%s}` + "\n"},
		FormatEntries:   {"", `{"contents":"%s"}` + "\n"},
		FormatJSONArray: {"", "[%s]\n"},
	} {
		fileOf := func(amounts []string) string {
			text := layout.start
			for _, amount := range amounts {
				text += fmt.Sprintf(layout.row, amount)
			}
			return text
		}
		for _, rows := range []string{"5 7", "5 5 7 7", "5 7 8 9"} {
			amounts := strings.Fields(rows)
			for wrong := range amounts {
				corrected := slices.Clone(amounts)
				corrected[wrong] = "1"
				for _, source := range []string{"", "another name"} {
					u := ann.in(fmt.Sprint(format, corrected, wrong, source))
					testkit.NoError(t, u.importText(ImportOptions{Format: format}, fileOf(amounts)))
					want, _ := u.stored()
					o := ImportOptions{Format: format}
					if source != "" {
						o.Source = u.collection
					}
					err := u.importText(o, fileOf(corrected))
					got, _ := u.stored()
					if !strings.Contains(hint.Of(err), "--overlap append") || !slices.Equal(got, want) {
						t.Errorf("%s: got %q and %v, want a refusal", u.collection, got, err)
					}
				}
			}
		}
	}
}

// addOld gives the collection entries that no import has a source for.
func (u *mockUser) addOld(count int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.entries = append(u.entries, slices.Repeat([]wire.Entry{{CollectionID: u.collection, Contents: "x", Writer: "another"}}, count)...)
}

// importRows imports a table for each row in one command, with a lookback of one page.
func (u *mockUser) importRows(o ImportOptions, header string, rows ...string) error {
	var files []ImportFile
	for _, row := range rows {
		files = append(files, fileWith(row, []byte(header+"\n"+row+"\n"), time.Time{}))
	}
	o = u.options(o)
	o.Format, o.Lookback = FormatCSV, wire.PageMax
	return u.ledger.Import(u.t.Context(), files, o, func(Imported) error { return nil })
}

func TestNewTableDoesNotReadItsWholeCollection(t *testing.T) {
	const old = 5 * wire.PageMax
	for _, header := range []string{"who,paid", "who, paid", "Payments,\n,\nwho,paid", "wh\xf6,paid"} {
		for _, o := range []ImportOptions{{}, {Source: "log"}, {Overlap: OverlapKeep}} {
			u := newMockLedger(t).user("ann").in("c")
			u.addOld(old)
			o.Encoding = "windows-1252"
			for _, rows := range [][]string{{"ann,5"}, {"bob,7"}, {"bob,7", "cy,9"}} {
				listed := u.listedBy(func() { testkit.NoError(t, u.importRows(o, header, rows...)) })
				if listed >= old {
					t.Errorf("%q, %+v: %q has read %d entries, want fewer than the collection's %d", header, o, rows, listed, old)
				}
			}
		}
	}
}

func TestFilesOfOneCommandShareTheirSearch(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	u.addOld(5 * wire.PageMax)
	var rows []string
	for i := range 20 {
		rows = append(rows, fmt.Sprint("ann,", i))
	}
	listed := u.listedBy(func() { testkit.NoError(t, u.importRows(ImportOptions{Overlap: OverlapKeep}, "who,paid", rows...)) })
	if listed > 3*wire.PageMax {
		t.Errorf("%d files have read %d entries, want about one lookback of %d", len(rows), listed, wire.PageMax)
	}
	err := u.importRows(ImportOptions{}, "who,paid", "bob,1\nbob,2", "bob,3", "bob,4\nbob,2")
	if !strings.Contains(fmt.Sprint(err), "already has 1 line from line 3 on") {
		t.Errorf("got %v, want a refusal of the row that the first file has", err)
	}
}
