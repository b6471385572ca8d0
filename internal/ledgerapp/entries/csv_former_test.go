package entries

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// The lines in stored are what release 0.5.0 makes of each table. As JSON lines, they get the same source as they did there.
func TestTableOfAnEarlierReleaseGoesOnWithoutDuplicates(t *testing.T) {
	m := newMockLedger(t)
	for name, c := range map[string]struct {
		table, more  string
		stored, want []string
	}{
		"spaces": {
			"a, b\n1, x\n2, y\n", "3, z\n",
			[]string{`{"a":"1"," b":" x"}`, `{"a":"2"," b":" y"}`},
			[]string{`{"a":"3"," b":" z"}`},
		},
		"empty row": {
			"a,b\n1,x\n,\n2,y\n", "3,z\n",
			[]string{`{"a":"1","b":"x"}`, `{"a":"","b":""}`, `{"a":"2","b":"y"}`},
			[]string{`{"a":"3","b":"z"}`},
		},
		"empty row later": {
			"a,b\n1,x\n2,y\n", ",\n3,z\n",
			[]string{`{"a":"1","b":"x"}`, `{"a":"2","b":"y"}`},
			[]string{`{"a":"3","b":"z"}`},
		},
		"not begun": {"a, b\n1, x\n", ",\n2, y\n", nil, []string{`{"a":"1","b":"x"}`, `{"a":"2","b":"y"}`}},
	} {
		for _, way := range []string{"file", "keep", "source", "pipe"} {
			u := m.user("ann").in(name + " " + way)
			o := ImportOptions{Format: FormatJSONLines, Overlap: map[string]Overlap{"keep": OverlapKeep}[way]}
			if way == "source" {
				o.Source, o.Overlap = u.collection, OverlapKeep
			}
			testkit.NoError(t, u.run(o, 0, fileWith("t.csv", []byte(strings.Join(append(c.stored, ""), "\n")), time.Time{})))
			o.Format = FormatCSV
			for _, text := range []string{c.table, c.table + c.more, c.table + c.more} {
				if way == "pipe" {
					testkit.Must(u.ledger.Follow(t.Context(), "pipe", strings.NewReader(text), u.options(o)))
				} else {
					testkit.NoError(t, u.run(o, 0, fileWith("t.csv", []byte(text), time.Time{})))
				}
			}
			got, _ := u.stored()
			if want := slices.Concat(c.stored, c.want); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", u.collection, got, want)
			}
			if warned := strings.Contains(u.warnings, "an earlier release has begun"); warned != (name == "spaces" || name == "empty row") {
				t.Errorf("%s: got the warnings %q", u.collection, u.warnings)
			}
		}
	}
}

func TestDownloadThatOverlapsRowsWithSpacesSkipsThem(t *testing.T) {
	u := newMockLedger(t).user("ann").in("orders")
	stored := []string{`{"a":"1"," b":" x"}`, `{"a":"2"," b":" y"}`, `{"a":"3"," b":" z"}`}
	testkit.NoError(t, u.run(ImportOptions{Format: FormatJSONLines}, 0, fileWith("old", []byte(strings.Join(stored, "\n")), time.Time{})))
	for range 2 {
		testkit.NoError(t, u.run(ImportOptions{Format: FormatCSV, Overlap: OverlapSkip}, 0, fileWith("new", []byte("a, b\n2, y\n3, z\n4, w\n"), time.Time{})))
	}
	got, _ := u.stored()
	if want := append(stored, `{"a":"4","b":"w"}`); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The search for an earlier import must not wait for a row that release 0.5.0 could read: such a row may never come.
func TestOpenPipeWithQuotedCellsAfterSpacesIsNotHeldBack(t *testing.T) {
	m := newMockLedger(t)
	for name, c := range map[string]struct {
		row     string
		count   int
		rejects *Rejects
	}{
		"quoted":       {"1, \"x\"\n", 1, nil},
		"with a comma": {"1, \"x, y\"\n", 1, nil},
		"code page":    {"1, K\xf6ln\n", 1, nil},
		"rejects":      {"1, \"x, y\"\n", runMax, &Rejects{}},
	} {
		u := m.user("ann").in(name)
		in, out := io.Pipe()
		go func() { _, _ = io.WriteString(out, "a, b\n"+strings.Repeat(c.row, c.count)) }() // it ends when the pipe is closed
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		_, _, remove, err := u.ledger.optionsForPipe(ctx, "pipe", in, u.options(ImportOptions{Format: FormatCSV, Encoding: "windows-1252", Rejects: c.rejects}))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		cancel()
		testkit.NoError(t, out.Close())
		remove()
	}
}

// Release 0.5.0 could import a file in a code page only with --rejects.
func TestEncodingAfterRowsWereSetAsideStoresNoRowTwice(t *testing.T) {
	const begun, more = "\"Bern\"\n\"K\xf6ln\"\n\"Graz\"\n", "\"Z\xfcrich\"\n\"Linz\"\n"
	m := newMockLedger(t)
	rejects := testkit.Must(OpenRejects(filepath.Join(t.TempDir(), "rejects.jsonl")))
	defer func() { testkit.NoError(t, rejects.Close()) }()
	for format, header := range map[Format]string{FormatCSV: "a\n", FormatText: "\n", FormatJSONLines: "\n"} {
		for _, way := range []string{"file", "keep", "source", "pipe"} {
			for want, setAside := range map[string]bool{"Bern Graz Zürich Linz": true, "Bern Köln Graz Zürich Linz": false} {
				u := m.user("ann").in(string(format) + way + strconv.FormatBool(setAside))
				o := ImportOptions{Format: format, Encoding: "windows-1252", Overlap: map[string]Overlap{"keep": OverlapKeep}[way]}
				if way == "source" {
					o.Source, o.Overlap = u.collection, OverlapKeep
				}
				first := o
				if setAside {
					first.Encoding, first.Rejects = "", rejects
				}
				testkit.NoError(t, u.run(first, 0, fileWith("t", []byte(header+begun), time.Time{})))
				for _, text := range []string{begun, begun + more, begun + more} {
					if way == "pipe" {
						testkit.Must(u.ledger.Follow(t.Context(), "pipe", strings.NewReader(header+text), u.options(o)))
					} else {
						testkit.NoError(t, u.run(o, 0, fileWith("t", []byte(header+text), time.Time{})))
					}
				}
				stored, _ := u.stored()
				got := strings.NewReplacer(`{"a":`, "", `}`, "", `"`, "").Replace(strings.Join(stored, " "))
				if got != want || strings.Contains(u.warnings, "such as line 3") != setAside {
					t.Errorf("%s: got %q with the warnings %q, want %q", u.collection, got, u.warnings, want)
				}
			}
		}
	}
}

func TestHeaderLineBelowTheEndIsReported(t *testing.T) {
	const want = "ends before the header that --header-line names"
	u := newMockLedger(t).user("ann").in("orders")
	for _, finished := range []bool{false, true} {
		u.warnings = ""
		err := u.run(ImportOptions{Format: FormatCSV, HeaderLine: 9, Finished: finished}, 0, fileWith("t.csv", []byte("a\n1\n"), time.Time{}))
		if (err != nil) != finished || !strings.Contains(fmt.Sprint(err, u.warnings), want) {
			t.Errorf("with Finished %v: got %v and the warnings %q", finished, err, u.warnings)
		}
	}
}
