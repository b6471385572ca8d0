package entries

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
)

func textOf(lines []string) (text []byte) {
	for _, line := range lines {
		text = append(text, line+"\n"...)
	}
	return text
}

func asGzip(text []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(text) // a buffer takes all
	_ = w.Close()
	return b.Bytes()
}

// numbers returns the words of a file with different lines.
func numbers(from, to int) (text string) {
	for n := from; n <= to; n++ {
		text += fmt.Sprint(" ", n, " ")
	}
	return text
}

func TestWhichLinesAnImportStores(t *testing.T) {
	m := newMockLedger(t)
	ann, bob := m.user("ann"), m.user("bob")
	long, many, scattered := numbers(1, innerRunMax), numbers(1, 30), ""
	for n := range runMax {
		scattered += strings.Repeat(" x", 10) + numbers(n+1, n+1)
	}
	// A run is "OVERLAP: FILE | FILE", with a word for each line. It is Bob's if it begins with "bob ".
	for name, c := range map[string]struct {
		runs          []string
		want, warning string // the lines of the last run's user, and a part of that run's warnings or error
	}{
		"repeat at a rotation":      {[]string{": s a b t", ": s a b t | a b u"}, "s a b t", "2 lines from line 1 on"},
		"keep after that refusal":   {[]string{": s a b t", ": s a b t | a b u", "keep: s a b t | a b u", "keep: s a b t | a b u | v"}, "s a b t a b u v", ""},
		"one equal line":            {[]string{": a b c", ": x y b z"}, "a b c", "1 line from line 3 on"},
		"append equal lines":        {[]string{": a b c", "append: x b", ": x b y"}, "a b c x b y", ""},
		"skip a corrected row":      {[]string{": a b c d", "skip: a x c d"}, "a b c d", "3 lines from line 1 on"},
		"skip a corrected last row": {[]string{": a b c d", "skip: a b c x"}, "a b c d", "3 lines from line 1 on"},
		"skip keeps a banner":       {[]string{": s a b", "skip: s x y"}, "s a b s x y", "taken for a new file"},
		"window after its file":     {[]string{": s a b", "bob : x", ": s a b | a b u"}, "s a b", "overlaps"},
		"equal files warn":          {[]string{": a b", ": a b | a b c"}, "a b c", "equal those of"},
		"equal lines warn":          {[]string{": a a", ": a a a"}, "a a a", "all equal"},
		"another user's file":       {[]string{": a", "bob : a"}, "", "from another user"},
		"another user's start":      {[]string{": a b", "bob : a b c"}, "", "from another user"},
		"another user's longer one": {[]string{": a b c", "bob : a b"}, "", "overlaps"},
		"skip another user's":       {[]string{": a b", "bob skip: a b c", "bob : a b c d"}, "c d", ""},
		"growth is quiet":           {[]string{": a b", ": a b c"}, "a b c", ""},
		"keep another user's":       {[]string{"keep: a", "bob keep: a", "bob keep: a"}, "a", ""},
		"keep beside an import":     {[]string{": a", "bob keep: a"}, "a", "has the same"},
		"keep equal files":          {[]string{"keep: a a", "keep: a a | a a a"}, "a a a a a", "has the same"},
		"keep after an import":      {[]string{"append: a b | a c", "keep: a b | a c d | a", "keep: a b | a c d | a e", "keep: a c d | a e f"}, "a b a c d a e f", ""},
		"keep with an older file":   {[]string{": a b", "keep: x | a b c", "keep: x | a b c d | e"}, "a b x c d e", "a file before it was not"},
		"keep after one's own":      {[]string{": a b", "bob keep: b", "bob keep: b | a b"}, "b a b", "has the same"},
		"keep a forgotten file":     {[]string{"keep: a b | c", "keep: c | a b d"}, "a b c a b d", "has the same"},
		"keep after a late write":   {[]string{"keep: s " + long + "| s", "keep: s " + long + " x | s y"}, "s " + long + " s x y", ""},
		"keep in the wrong order":   {[]string{"keep: " + long, "keep: a | " + long, "keep: a b | " + long}, long + " a b", "oldest first"},
		"keep two logs as one":      {[]string{"keep: a b", "keep: c d", "keep: a b e"}, "a b c d e", "its own --source"},
		"refuse in any order":       {[]string{": a b c d", "refuse: x d y b"}, "a b c d", "2 lines from line 2 on"},
		"refuse in reverse":         {[]string{": a b", "refuse: b a"}, "a b", "overlaps"},
		"any order":                 {[]string{": a b c d", ": x d y b"}, "a b c d", "2 lines from line 2 on"},
		"skip in any order":         {[]string{": a b c", "skip: x c y y a a"}, "a b c x y y a", "2 lines skipped"},
		"skip resumes":              {[]string{": a b c", "skip: x c y y a a", "skip: x c y y a a y z", "skip: x c y y a a y z"}, "a b c x y y a y z", ""},
		"skip must be given again":  {[]string{": a b c", "skip: x c a", ": x c a"}, "a b c x", "--overlap skip before"},
		"skip the newest first":     {[]string{": c b a", "skip:" + many + "c b"}, "c b a" + many, "2 lines skipped"},
		"skip the newest again":     {[]string{": c b a", "skip: e d c b", "skip:" + many + "e d"}, "c b a e d" + many, "2 lines skipped"},
		"skip scattered rows":       {[]string{":" + many, "skip:" + scattered}, many + strings.Repeat(" x", 10*runMax), "16 lines skipped"},
		"skip keeps an equal line":  {[]string{": a h b h", "skip: x a h"}, "a h b h x a h", "1 line from line 2 on"},
		"skip keeps a new event":    {[]string{": a b c", "skip: b c x a"}, "a b c x a", "1 line from line 4 on"},
		"skip keeps a few of many":  {[]string{": a b c", "skip: x b" + many + "a"}, "a b c x b" + many + "a", "2 lines from line 2 on"},
		"skip keeps a stack trace":  {[]string{": a t u", "skip: x y z t u"}, "a t u x y z t u", "lines 4 to 5"},
		"keep warns of a lone one":  {[]string{"keep: a a", "keep: a a a"}, "a a a", "name the rotated file"},
		"keep warns of a guess":     {[]string{"keep: a", "keep: a b", "keep: a b", "keep: a b a"}, "a b a", "a new file can begin"},
		"keep warns of many lines":  {[]string{"keep: " + long, "keep: " + long + " a"}, long + " a", "up to line 500 are skipped"},
		"keep grows quietly":        {[]string{"keep: x | a", "keep: x | a b"}, "x a b", ""},
	} {
		for _, packed := range [][2]bool{{false, true}, {true, false}} {
			var u *mockUser
			for i, run := range c.runs {
				run, isBob := strings.CutPrefix(run, "bob ")
				u = map[bool]*mockUser{false: ann, true: bob}[isBob].in(fmt.Sprint(name, packed))
				overlap, texts, _ := strings.Cut(run, ":")
				var files []ImportFile
				for text := range strings.SplitSeq(texts, "|") {
					files = append(files, fileWith("log", textOf(strings.Fields(text)), time.Time{}))
				}
				err := u.run(ImportOptions{Overlap: Overlap(overlap), Packed: packed[i%2] || len(run) > 100}, 0, files...)
				if err != nil {
					u.warnings += err.Error()
				}
			}
			got, _ := u.stored()
			if !slices.Equal(got, strings.Fields(c.want)) || !strings.Contains(u.warnings, c.warning) || (c.warning == "" && u.warnings != "") {
				t.Errorf("%s, packed %v: got %.80q with %q", name, packed, strings.Join(got, " "), u.warnings)
			}
		}
	}
}

func TestLoneFileThatWasWrittenAgainGetsAWarning(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	first := u.tick()
	for _, c := range []struct {
		text             string
		written, doubted bool
	}{
		{"a\nb\n", false, false},
		{"a\nb\n", false, false},
		{"a\nb\nhalf", true, false},
		{"a\nb\n", true, true},
		{"a\nb\nc\n", true, true},
	} {
		modified := first
		if c.written {
			modified = u.tick()
		}
		u.warnings = ""
		testkit.NoError(t, u.run(ImportOptions{Overlap: OverlapKeep}, 0, fileWith("log", []byte(c.text), modified)))
		if strings.Contains(u.warnings, "name the rotated file") != c.doubted {
			t.Errorf("%+v: got %q", c, u.warnings)
		}
	}
}

func TestLogThatIsNamedBeforeItsRotatedFileIsRefused(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	older, newer := ann.tick(), ann.tick()
	for _, c := range []struct {
		second   string
		modified time.Time
		refused  bool
	}{
		{"app.log.1", older, true},
		{"app.log-20260301", newer, true},
		{"app.log.2", ann.tick(), false}, // numbered upwards
		{"app.log.errors", older, false},
	} {
		for _, o := range []ImportOptions{{Overlap: OverlapKeep}, {Source: "log"}} {
			u := ann.in(c.second + o.Source)
			err := u.run(o, 0, fileWith("app.log", []byte("a\n"), newer), fileWith(c.second, []byte("b\n"), c.modified))
			refused := err != nil && strings.Contains(err.Error(), "named before its rotated file "+c.second)
			want := []string{"a", "b"}
			if c.refused {
				want = nil
			}
			got, _ := u.stored()
			if refused != c.refused || !slices.Equal(got, want) {
				t.Errorf("%s: got %q, %v", u.collection, got, err)
			}
		}
	}
}

func TestFileThatIsBeingCompressedCountsOnce(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	want := strings.Fields(numbers(1, 300))
	plain, whole := textOf(want), asGzip(textOf(want))
	for _, compressed := range [][]byte{whole[:len(whole)/2], whole} {
		testkit.NoError(t, u.run(ImportOptions{Overlap: OverlapKeep, Packed: true}, 0, fileWith("log.1.gz", compressed, time.Time{}), fileWith("log.1", plain, time.Time{})))
		if got, _ := u.stored(); !slices.Equal(got, want) {
			t.Errorf("got %d lines, want %d", len(got), len(want))
		}
	}
}

func TestPacksEndAtLinesThatDoNotFit(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	want := []string{"a", "", "two\nlines", "b", "c", strings.Repeat("x", wire.ContentsMax), "d", "e"}
	var text []byte
	for _, line := range want {
		text = append(text, jsonLine(wire.Record{Contents: &line})...)
	}
	file := fileWith("entries", text, time.Time{})
	o := ImportOptions{Format: FormatEntries, Packed: true}
	testkit.NoError(t, u.run(o, 0, file))
	if got, entries := u.stored(); !slices.Equal(got, want) || entries != 5 {
		t.Errorf("got %.20q in %d entries", got, entries)
	}
}

func TestPipesResumeAfterPacks(t *testing.T) {
	u := newMockLedger(t).user("ann").in("c")
	for _, c := range []struct {
		overlap    Overlap
		text, want string
	}{
		{"", "a b c", "a b c"},
		{"", "a b c d e", "a b c d e"},
		{"", "d e f g", "a b c d e f g"},
		{OverlapKeep, "a b", "a b c d e f g a b"},
		{OverlapKeep, "a b", "a b c d e f g a b a b"},
	} {
		_, err := u.ledger.Follow(t.Context(), "pipe", bytes.NewReader(textOf(strings.Fields(c.text))), u.options(ImportOptions{Overlap: c.overlap, Packed: true}))
		if got, _ := u.stored(); err != nil || strings.Join(got, " ") != c.want {
			t.Fatalf("%v: got %q, %v", c, got, err)
		}
	}
}

// seededHost writes a log with few different lines, and keeps its newest files.
type seededHost struct {
	*mockUser
	random *rand.Rand
	words  int
	files  []seededFile
	want   []string
}

type seededFile struct {
	lines    []string
	modified time.Time
}

func (h *seededHost) write(count int) {
	live := &h.files[len(h.files)-1]
	for range count {
		line := fmt.Sprint("event ", h.random.IntN(h.words))
		live.lines = append(live.lines, line)
		live.modified = h.tick()
		h.want = append(h.want, line)
	}
}

func (h *seededHost) rotate() {
	if h.random.IntN(2) == 0 { // a copy has a new time
		h.files[len(h.files)-1].modified = h.tick()
	}
	h.files = append(h.files[max(0, len(h.files)-3):], seededFile{})
}

func (h *seededHost) job(overlap Overlap, beforeKill int) {
	var files []ImportFile
	for i, f := range h.files {
		text := textOf(f.lines)
		if i < len(h.files)-2 {
			text = asGzip(text)
		}
		files = append(files, fileWith(fmt.Sprint("log.", i), text, f.modified))
	}
	err := h.run(ImportOptions{Overlap: overlap, Packed: h.random.IntN(2) == 0}, beforeKill, files...)
	if !errors.Is(err, context.Canceled) {
		testkit.NoError(h.t, err)
	}
}

func isSubsequence(part, all []string) bool {
	for _, line := range all {
		if len(part) > 0 && part[0] == line {
			part = part[1:]
		}
	}
	return len(part) == 0
}

func TestSeededRotationsLoseNoLine(t *testing.T) {
	m := newMockLedger(t)
	users := []*mockUser{m.user("ann"), m.user("bob")}
	for _, seed := range []uint64{1, 2, 3, 9, 33, 37, 38} {
		random := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // it must repeat
		words := 1 + random.IntN(3)
		var hosts []*seededHost
		for _, u := range users {
			hosts = append(hosts, &seededHost{mockUser: u.in(fmt.Sprint(seed)), random: random, words: words, files: []seededFile{{}}})
		}
		hosts[0].write(random.IntN(3))
		hosts[0].job("", 0)
		for step := range 12 {
			h := hosts[random.IntN(2)]
			h.write(random.IntN(3))
			if random.IntN(2) == 0 {
				h.rotate()
				h.write(random.IntN(3))
			}
			if random.IntN(3) == 0 {
				h.job(OverlapKeep, 1+random.IntN(2))
			}
			h.job(OverlapKeep, 0)
			got, _ := h.stored()
			if !isSubsequence(h.want, got) || (len(got) > len(h.want) && h.warnings == "") {
				t.Errorf("seed %d, step %d, files %v:\n got %q\nwant %q\n%s", seed, step, h.files, got, h.want, h.warnings)
				break
			}
		}
	}
}

func TestLastLineOfARotatedFileIsStoredWholeOrRefused(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	// A run has the texts of the log's files, with a space for each line end. A file that begins with "z:" is compressed.
	for name, c := range map[string]struct {
		runs    [][]string
		refused int // the run, counted from 1
		want    string
	}{
		"the program has gone on":          {[][]string{{"a b", "c "}}, 1, ""},
		"the new file is empty":            {[][]string{{"a b", ""}}, 0, "a"},
		"an empty file between":            {[][]string{{"a b", "", "c "}}, 1, ""},
		"a half-made copy":                 {[][]string{{"a b", "a bc "}}, 1, ""},
		"the line ends before the next":    {[][]string{{"a b", ""}, {"a bc ", "d "}}, 0, "a bc d"},
		"the line ends after the next":     {[][]string{{"a b", "x "}, {"a bc ", "x y "}}, 1, "a bc x y"},
		"the line begins after the next":   {[][]string{{"a ", "x "}, {"a b", "x y "}, {"a bc ", "x y "}}, 2, "a x bc y"},
		"the file is compressed":           {[][]string{{"a b"}, {"a b", "c "}, {"z:a b", "c "}, {"z:a b", "c d "}}, 2, "a b c d"},
		"the log went on without the line": {[][]string{{"a ", "c "}, {"z:a b", "c d "}}, 0, "a c b d"},
	} {
		for _, o := range []ImportOptions{{Overlap: OverlapKeep}, {Source: "log"}} {
			u := ann.in(name + o.Source)
			for i, texts := range c.runs {
				var files []ImportFile
				for _, text := range texts {
					plain, compressed := bytes.CutPrefix([]byte(strings.ReplaceAll(text, " ", "\n")), []byte("z:"))
					if compressed {
						plain = asGzip(plain)
					}
					files = append(files, fileWith("log", plain, time.Time{}))
				}
				err := u.run(o, 0, files...)
				if (err != nil) != (i+1 == c.refused) || (err != nil && !strings.Contains(err.Error(), "line 2: it has no line end")) {
					t.Errorf("%s, run %d: got %v", u.collection, i+1, err)
				}
			}
			got, _ := u.stored()
			if strings.Join(got, " ") != c.want {
				t.Errorf("%s: got %q, want %s", u.collection, got, c.want)
			}
		}
	}
}

func TestFileIsNotStoredAgainBecauseItsStoredLastLineHasNoEnd(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	file := func(text string) ImportFile { return fileWith("log", []byte(text), time.Time{}) }
	rejects := testkit.Must(OpenRejects(filepath.Join(t.TempDir(), "rejects")))
	defer rejects.Close()
	for first, o := range map[string]ImportOptions{"plain": {}, "finished": {Overlap: OverlapKeep, Finished: true}} {
		for then, files := range map[string][]ImportFile{"live": {file("a\nb\nc")}, "rotated": {file("a\nb\nc"), file("d\n")}} {
			u := ann.in(first + "-" + then)
			testkit.NoError(t, u.run(o, 0, file("a\nb\nc")))
			err := u.run(ImportOptions{Overlap: OverlapKeep, Rejects: rejects}, 0, files...)
			got, _ := u.stored()
			if strings.Join(got, " ") != "a b c" || !strings.Contains(fmt.Sprint(err), "has taken line 3 for whole") {
				t.Errorf("%s: got %q and %v, want a refusal", u.collection, got, err)
			}
			testkit.NoError(t, u.run(ImportOptions{Overlap: OverlapKeep}, 0, file("a\nb\nc\n"), file("d\n")))
			got, _ = u.stored()
			if strings.Join(got, " ") != "a b c d" {
				t.Errorf("%s: got %q after the line has got its end", u.collection, got)
			}
		}
	}
}

func TestLogGoesOnWhileTheLastLineOfARotatedFileIsSetAside(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	for _, c := range []struct {
		format       Format
		header, want string
	}{
		{FormatText, "", "1 7 23 8"},
		{FormatJSONLines, "", "1 7 23 8"},
		{FormatCSV, "n\n", `{"n":"1"} {"n":"7"} {"n":"23"} {"n":"8"}`},
	} {
		u := ann.in(string(c.format))
		rejects := filepath.Join(t.TempDir(), "rejects")
		o := ImportOptions{Format: c.format, Overlap: OverlapKeep, Rejects: testkit.Must(OpenRejects(rejects))}
		o.Table.HeaderLine = strings.Count(c.header, "\n")
		file := func(text string) ImportFile { return fileWith("log", []byte(c.header+text), time.Time{}) }
		testkit.NoError(t, u.run(o, 0, file("1\n2"), file("7\n")))
		testkit.NoError(t, u.run(o, 0, file("1\n23\n"), file("7\n8\n")))
		testkit.NoError(t, o.Rejects.Close())
		got, _ := u.stored()
		aside := string(testkit.Must(os.ReadFile(rejects)))
		if strings.Join(got, " ") != c.want || !strings.Contains(aside, `"text":"2"`) {
			t.Errorf("%s: got %q, and %s set aside", c.format, got, aside)
		}
	}
}

func TestFileIsNotStoredAgainBecauseItsStoredLastLineHasGrown(t *testing.T) {
	ann := newMockLedger(t).user("ann")
	file := func(text string) ImportFile { return fileWith("log", []byte(text), time.Time{}) }
	for first, o := range map[string]ImportOptions{"plain": {}, "finished": {Overlap: OverlapKeep, Finished: true}} {
		for then, files := range map[string][]ImportFile{"live": {file("a\nb\ncd\n")}, "rotated": {file("a\nb\ncd\n"), file("e\n")}} {
			u := ann.in(first + "-" + then)
			testkit.NoError(t, u.run(o, 0, file("a\nb\nc")))
			err := u.run(ImportOptions{Overlap: OverlapKeep}, 0, files...)
			got, _ := u.stored()
			if err == nil || !strings.Contains(err.Error(), "only the start of line 3") || len(got) != 3 {
				t.Errorf("%s, then %s: got %q and %v, want a refusal", first, then, got, err)
			}
		}
	}
}
