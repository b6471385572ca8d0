package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

const (
	columnsMax = 16384   // as in spreadsheets
	rowMax     = 4 << 20 // bytes. It limits the work for a row that no entry can hold
)

var (
	// ErrRepeatedHeader is the Fault of a row that is left out, because it equals the header.
	ErrRepeatedHeader = errors.New("it equals the header")
	// ErrEmptyRow is the Fault of a record that stands for rows without any value, which are left out.
	ErrEmptyRow = errors.New("it has no value")

	errOpenQuote = errors.New("a quotation mark is not closed")
)

// table reads CSV. encoding/csv changes CR LF within a cell, ends no row at CR, would hold a row of any size,
// and does not return a bad row's text.
type table struct {
	*scanner
	Table
	quoting  quoting  // at the start of a row. Until the header is read, it has all separators that are possible
	possible string   // the separators that were possible when the header was read
	ahead    []Record // rows that were read to find the header
	end      error    // what came after them
	previous []byte   // the row that was read last
	sawEmpty bool
	header   header
}

func newTable(s *scanner, o Table) *table {
	t := &table{scanner: s, Table: o, quoting: quoting{separators: separators, spaced: true}}
	if o.Separator != "" {
		t.quoting.separators = o.Separator
	}
	return t
}

func (t *table) next() (Record, error) {
	if t.header.keys == nil {
		return Record{}, t.readHeader()
	}
	more := t.has(1)
	if t.sawEmpty {
		t.sawEmpty = false
		return Record{Fault: ErrEmptyRow}, nil
	}
	if !more {
		return Record{}, t.end
	}
	r := t.ahead[0]
	t.ahead = slices.Delete(t.ahead, 0, 1)
	return t.entry(r), nil
}

// has reads until ahead has a number of rows with values, and reports whether the text had enough.
func (t *table) has(rows int) bool {
	for len(t.ahead) < rows && t.end == nil {
		t.end = t.readRow()
	}
	return len(t.ahead) >= rows
}

func (t *table) readRow() error {
	q := t.quoting
	marked := 0 // bytes of a byte-order mark, after which the first cell begins
	ended, err := t.collect(func(part []byte) int {
		for i, c := range part {
			if marked < len(mark) && c == mark[marked] {
				marked++
				continue
			}
			marked = len(mark)
			_, separates := q.step(c)
			if separates && (c == '\n' || c == '\r') {
				return i
			}
		}
		return -1
	}, t.countLines)
	switch {
	case err != nil || t.blank():
		return err
	case q.open && !t.finished:
		return t.openQuote()
	case !ended && !t.finished:
		_, err = t.unfinished(ErrNoLineEnd)
		return err
	}
	r := t.decoded()
	switch {
	case r.Fault != nil:
	case q.open:
		r.Fault = errOpenQuote
	case len(r.Text) > rowMax:
		r.Fault = fmt.Errorf("it has %d bytes, which is too long for an entry", len(r.Text))
	case isEmpty(r.Text, q.separators): // a spreadsheet saves a blank line in this way
		t.sawEmpty = true
		return nil
	}
	t.previous = r.Raw
	t.ahead = append(t.ahead, r)
	return nil //nolint:nilerr // a bad row is a record, which can be set aside
}

// openQuote ends a growing text within a quoted cell. If the cell has taken in a line like the row before it, the
// mark is probably stray, and all later rows would wait for ever.
func (t *table) openQuote() error {
	first, rest, _ := bytes.Cut(bytes.ReplaceAll(t.record.Raw, []byte("\r"), []byte("\n")), []byte("\n"))
	counts := t.countSeparators(t.previous)
	if t.previous == nil { // the first row can be compared only with itself
		counts = t.countSeparators(bytes.ReplaceAll(first, []byte(`"`), nil))
	}
	for line := range bytes.Lines(rest) {
		if bytes.HasSuffix(line, []byte("\n")) && fitting(counts, t.countSeparators(line)) != "" {
			return formatError(t.record.Line, "%w, and takes in the rows below it: close or remove it", errOpenQuote)
		}
	}
	_, err := t.unfinished(errOpenQuote)
	return err
}

// entry turns the text of a row below the header into a JSON object.
func (t *table) entry(r Record) Record {
	h := &t.header
	row := r.Text
	r.Text = nil
	r.Warning, h.warning = h.warning, ""
	if r.Fault != nil {
		return r
	}
	if h.fenced && string(row) == fence {
		r.Fault = ErrEmptyRow
		return r
	}
	values := cells(row, t.quoting)
	if bytes.Equal(row, h.text) || slices.Equal(values, t.Columns) {
		return repeatedHeader(r, len(values))
	}
	r.Fault = t.checkRow(r, values)
	if r.Fault == nil {
		r.Fault = checkQuoting(row, t.quoting, r.Line)
	}
	switch {
	case r.Fault != nil:
	case len(values) == len(h.keys):
		r.Text = object(h.keys, values)
	case len(h.keys) == 1:
		r.Fault = errors.New("it has several columns, but the header has one: quote the cell, or pass --separator with a character that no row has")
	default:
		r.Fault = fmt.Errorf("the number of its columns is %d, but the header has %d", len(values), len(h.keys))
	}
	return r
}

func repeatedHeader(r Record, columns int) Record {
	if columns == 1 {
		r.Fault = errors.New("it equals the header, and may be data or not: remove it, or give it other quotation marks than the header has")
		return r
	}
	r.Fault = ErrRepeatedHeader
	r.Warning = fmt.Sprintf("line %d equals the header, as where files were joined, and is left out. "+
		"If it is data, add it again with other quotation marks than the header has", r.Line)
	return r
}

// object returns a row as JSON. Its spelling must never change, or imports would not resume.
func object(keys, values []string) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	write := func(text string, after byte) {
		_ = enc.Encode(text)         // a string cannot fail
		b.Bytes()[b.Len()-1] = after // in place of the encoder's line end
	}
	b.WriteByte('{')
	for i, key := range keys {
		write(key, ':')
		write(values[i], ',')
	}
	b.Bytes()[b.Len()-1] = '}'
	return b.Bytes()
}

// quoting follows the quotation marks of a row. As in spreadsheets, one opens only at a cell's start.
type quoting struct {
	separators           string
	spaced               bool // spaces before a cell, and after one that is not quoted, are left out
	begun, open, closing bool
}

// step reports whether a byte is a part of its cell's value, and whether it separates cells or rows.
func (q *quoting) step(c byte) (value, separates bool) {
	switch {
	case q.open:
		q.open = c != '"'
		q.closing = !q.open
		return q.open, false
	case c == '"' && (q.closing || !q.begun):
		doubled := q.closing
		q.begun, q.open, q.closing = true, true, false
		return doubled, false
	case c == ' ' && q.spaced && !q.begun && q.separators != " ":
		return false, false
	}
	separates = c == '\n' || c == '\r' || strings.IndexByte(q.separators, c) >= 0
	q.begun, q.closing = !separates, false
	return !separates, separates
}

// cells returns the values of a row, but only one more than columnsMax.
func cells(row []byte, q quoting) (values []string) {
	var cell []byte
	quoted := false
	end := func() {
		if q.spaced && !quoted {
			cell = bytes.TrimRight(cell, " ")
		}
		values = append(values, string(cell))
		cell, quoted = cell[:0], false
	}
	for _, c := range row {
		value, separates := q.step(c)
		quoted = quoted || q.open
		if separates && len(values) < columnsMax {
			end()
		} else if value {
			cell = append(cell, c)
		}
	}
	end()
	return values
}

// isEmpty reports whether one of the separators gives a row several cells, but no value.
func isEmpty(row []byte, separators string) bool {
	first := bytes.IndexAny(row, separators)
	if first < 0 {
		return false
	}
	q := quoting{separators: string(row[first : first+1]), spaced: true}
	for _, c := range row {
		value, _ := q.step(c)
		if value {
			return false
		}
	}
	return true
}

// checkQuoting names the first quotation mark about which readers disagree. A mark that was meant to open or close a
// cell moves text into another column or row. One after other text, as in 5" disk, is text, as in spreadsheets.
func checkQuoting(row []byte, q quoting, line int) error {
	if !bytes.Contains(row, []byte(`"`)) {
		return nil
	}
	cell, start := 1, 0
	for i, c := range row {
		before := q
		_, separates := q.step(c)
		switch {
		case separates:
			cell++
			start = i + 1
		case before.closing && c != '"':
			place := ""
			if breaks := countBreaks(row[:i]); breaks > 0 {
				place = fmt.Sprintf(" in line %d", line+breaks)
			}
			return fmt.Errorf("cell %d has text after its closing quotation mark%s: close each quoted cell, and double the quotation marks in it", cell, place)
		case c == '"' && !before.open && !q.open && len(bytes.TrimLeft(row[start:i], " ")) == 0:
			return fmt.Errorf("cell %d has a quotation mark, but does not begin with one: quote the whole cell, and double the quotation marks in it", cell)
		}
	}
	return nil
}
