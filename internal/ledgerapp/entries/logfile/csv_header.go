package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file finds the separator and the names of a table's columns. Only the first rows decide, so the reading stays
// the same while a file grows.

const (
	separators = ",;\t|"
	headerMax  = 1 << 20 // bytes. Each row repeats the header, so no row of a longer one fits into an entry
	titleMax   = 10      // rows
	fence      = "```"   // of Markdown
)

// Table has what the user has said about a file of CSV. The file itself must show the rest.
type Table struct {
	Separator  string   // one byte
	HeaderLine int      // the lines above this one are left out
	Columns    []string // the names of the columns. They replace HeaderLine; without that, the file has no header
}

type header struct {
	text    []byte // nil with Table.Columns
	line    int
	names   []string // as in the file, so some can be empty
	keys    []string
	fenced  bool   // the table was copied with its code fence
	warning string // for the first row

	rows int     // that checkRow has seen
	last seenRow // of them
}

type seenRow struct {
	values []string
	line   int
}

var errNoHeader = errors.New("the text ends before the header that --header-line names")

func formatError(line int, format string, a ...any) error {
	return &FormatError{fmt.Errorf("line %d: %w", line, fmt.Errorf(format, a...))}
}

// readHeader leaves only the rows below the header in t.ahead.
func (t *table) readHeader() error {
	err := t.skipToTable()
	if err != nil {
		return err
	}
	if t.Columns != nil {
		return t.useColumns()
	}
	title := 0
	if t.HeaderLine == 0 {
		title, err = t.findHeader()
	}
	if err != nil {
		return err
	}
	if title > 0 {
		t.header.warning = fmt.Sprintf("the header is in line %d, and the title above it is left out", t.ahead[title].Line)
	}
	t.header.fenced = title > 0 && bytes.HasPrefix(t.ahead[title-1].Text, []byte(fence))
	t.ahead = t.ahead[title:]
	return t.useHeader()
}

// skipToTable reads the lines that the user has left out, Excel's line "sep=;", and the first row.
func (t *table) skipToTable() error {
	last := t.HeaderLine - 1
	if t.Columns != nil {
		last++
	}
	marks := 0
	for t.line <= last && t.end == nil { // a title is no CSV, so its quotation marks need not be closed
		_, t.end = t.collect(lineEnd, t.countLines)
		marks += bytes.Count(t.record.Raw, []byte(`"`))
	}
	// The last line of a name can be only its closing mark. Then the lines have an even number of marks.
	if t.Columns != nil && t.end == nil && marks%2 == 1 && t.endsInCell(t.record.Raw) {
		return formatError(t.HeaderLine, "%w, so the header goes on below it: pass its last line as --header-line", errOpenQuote)
	}
	if t.has(1) && len(t.ahead[0].Text) == len("sep=;") && bytes.HasPrefix(t.ahead[0].Text, []byte("sep=")) {
		t.quoting.separators = cmp.Or(t.Separator, string(t.ahead[0].Text[len("sep="):]))
		t.ahead = nil
	}
	switch {
	case t.has(1):
	case errors.Is(t.end, io.EOF) && t.HeaderLine > 0 && (t.Columns == nil || t.line < t.HeaderLine):
		return &UnfinishedError{Line: t.HeaderLine, Reason: errNoHeader}
	default:
		return t.end
	}
	text := t.ahead[0].Text
	if bytes.HasPrefix(text, []byte("{")) && t.Columns == nil || string(text) == "[" || bytes.HasPrefix(text, []byte("[{")) {
		return formatError(t.ahead[0].Line, "it is JSON, not CSV: pass --format jsonl or --format json-array")
	}
	return nil
}

// endsInCell reports whether a line ends within quotation marks.
func (t *table) endsInCell(line []byte) bool {
	q := t.quoting
	for _, c := range bytes.TrimPrefix(line, []byte(mark)) {
		q.step(c)
	}
	return q.open
}

// findHeader returns the index in t.ahead of the first row that has several names, and as many cells as the next one.
func (t *table) findHeader() (int, error) {
	for i := 0; i <= titleMax && t.has(i+2); i++ {
		fits := t.fits(t.ahead[i], t.ahead[i+1])
		if fits != "" && !isCaption(valuesOf(t.ahead[i], fits[:1])) {
			return i, t.checkTitle(i, fits[:1])
		}
	}
	unfinished, waits := errors.AsType[*UnfinishedError](t.end)
	switch {
	case len(t.ahead) == 1:
		return 0, nil
	case waits:
		unfinished.Line = t.ahead[1].Line
		return 0, unfinished
	case t.end != nil && !errors.Is(t.end, io.EOF):
		return 0, t.end
	case len(t.countSeparators(t.ahead[0].Raw)) > 0 && t.fits(t.ahead[0], t.ahead[1]) == "":
		return 0, t.misfit()
	case !t.finished:
		return 0, formatError(t.ahead[0].Line, "it may be the header of one column, or a title above a table that is still to come: name the header's line with --header-line")
	}
	return 0, nil
}

// useHeader takes the first row of t.ahead for the header.
func (t *table) useHeader() error {
	r := t.ahead[0]
	if r.Fault == nil && len(r.Text) > headerMax {
		r.Fault = fmt.Errorf("it has %d bytes; the maximum is %d", len(r.Text), headerMax)
	}
	if r.Fault != nil {
		return formatError(r.Line, "the header: %w", r.Fault)
	}
	counts := t.countSeparators(r.Raw)
	fits := fitting(counts, counts)
	if len(fits) > 1 && t.has(2) {
		fits = cmp.Or(t.fits(r, t.ahead[1]), fits)
	}
	if len(fits) > 1 && len(t.ahead) > 1 {
		return severalFit(r.Line, fits)
	}
	separator := cmp.Or(fits, t.quoting.separators)[:1]
	q := quoting{separators: separator, spaced: true}
	h := &t.header
	h.text, h.line = r.Text, r.Line
	// A name is no data, and each entry repeats it, so it does not depend on how the file was saved.
	h.names = cells(withLF(r.Text), q)
	if len(h.names) > 1 { // checkRow must see each separator below a single name
		t.quoting.separators = separator
	}
	t.quoting.spaced = isSpaced(r.Text, separator)
	err := checkQuoting(r.Text, q, r.Line)
	if err != nil {
		return formatError(r.Line, "the header: %w", err)
	}
	if t.HeaderLine == 0 {
		err = t.checkHeader(separator)
	}
	if err != nil {
		return err
	}
	t.ahead = t.ahead[1:]
	t.possible, t.quoting.separators = t.quoting.separators, separator
	h.keys, err = keysOf(h.names)
	if err != nil {
		return formatError(r.Line, "the header: %w. Pass other names with --columns and --header-line %d", err, r.Line)
	}
	return nil
}

func withLF(text []byte) []byte { return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) }

// useColumns takes the separator that gives the first row a cell for each name.
func (t *table) useColumns() (err error) {
	r := t.ahead[0]
	counts := t.countSeparators(r.Raw)
	several := len(counts) > 0
	maps.DeleteFunc(counts, func(_ byte, count int) bool { return count+1 != len(t.Columns) })
	fits := fitting(counts, counts)
	switch {
	case len(fits) > 1:
		return severalFit(r.Line, fits)
	case fits == "" && t.Separator == "" && (several || len(t.Columns) > 1):
		return formatError(r.Line, "it does not have as many cells as --columns has names, which is %d: check the names, or pass --separator", len(t.Columns))
	}
	t.quoting = quoting{separators: cmp.Or(fits, t.quoting.separators)[:1]}
	t.header.keys, err = keysOf(t.Columns)
	return err
}

// Check returns the fault in what the user has said.
func (o Table) Check() error {
	_, err := keysOf(o.Columns)
	switch {
	case err != nil:
		return fmt.Errorf("--columns: %w", err)
	case o.Columns != nil && len(o.Columns) == 0:
		return errors.New("--columns is empty: pass names such as date,who,amount")
	case o.HeaderLine < 0:
		return fmt.Errorf("--header-line is %d: the first line has the number 1", o.HeaderLine)
	case len(o.Separator) > 1 || strings.ContainsAny(o.Separator, "\"\r\n"):
		return fmt.Errorf("--separator is %.40q: use tab, or one character of ASCII such as , ; or |", o.Separator)
	}
	return nil
}

func keysOf(names []string) (keys []string, _ error) {
	if len(names) > columnsMax {
		return nil, fmt.Errorf("it has more than %d columns", columnsMax)
	}
	seen := map[string]bool{}
	for i, name := range names {
		name = cmp.Or(name, "column "+strconv.Itoa(i+1))
		if seen[name] {
			return nil, fmt.Errorf("two columns have the name %.80q", name)
		}
		seen[name] = true
		keys = append(keys, name)
	}
	return keys, nil
}

// countSeparators counts the possible separators of a row, except those within quotation marks.
func (t *table) countSeparators(raw []byte) map[byte]int {
	q := quoting{separators: t.quoting.separators, spaced: true}
	counts := map[byte]int{}
	for _, c := range bytes.TrimPrefix(raw, []byte(mark)) {
		_, separates := q.step(c)
		if separates && c != '\n' && c != '\r' {
			counts[c]++
		}
	}
	return counts
}

// fitting returns the separators that two rows have equally often.
func fitting(a, b map[byte]int) (fits string) {
	for _, c := range slices.Sorted(maps.Keys(a)) {
		if a[c] == b[c] {
			fits += string([]byte{c})
		}
	}
	return fits
}

func (t *table) fits(a, b Record) string {
	return fitting(t.countSeparators(a.Raw), t.countSeparators(b.Raw))
}

func severalFit(line int, fits string) error {
	return formatError(line, "its separator may be %q or %q: name it with --separator", fits[:1], fits[1:2])
}

// valuesOf returns the cells of a row without their spaces, also if the row is not UTF-8.
func valuesOf(r Record, separator string) []string {
	return cells(bytes.TrimPrefix(r.Raw, []byte(mark)), quoting{separators: separator, spaced: true})
}

// isSpaced reports whether a header has separators, and a space after each of them. Only then it is certain that
// the spaces in the rows are layout: RFC 4180 counts them as data.
func isSpaced(header []byte, separator string) bool {
	q := quoting{separators: separator, spaced: true}
	spaced := false
	for i, c := range header {
		_, separates := q.step(c)
		if separates && i+1 < len(header) {
			if header[i+1] != ' ' {
				return false
			}
			spaced = true
		}
	}
	return spaced
}
