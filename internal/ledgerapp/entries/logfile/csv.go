package logfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

const (
	separators = ",;\t"
	columnsMax = 16384   // as in spreadsheets
	headerMax  = 1 << 20 // bytes. Each row repeats the header, so no row of a longer one fits into an entry
)

// straysNamed limits the warnings for a producer that never quotes.
const straysNamed = 10

// table reads CSV. encoding/csv would hold a row of any size, and does not return a bad row's text.
type table struct {
	*scanner
	separator string   // one of separators; empty before the header
	header    []byte   // its text
	keys      [][]byte // its names, as JSON
	strays    int      // rows that were named for a quotation mark within a cell
	headerCheck
}

// ErrRepeatedHeader is the Fault of a row that is left out, because it equals the header.
var ErrRepeatedHeader = errors.New("it equals the header")

// ErrOpenQuote is the Reason or the Fault of a row that takes all the rest of the text.
var ErrOpenQuote = errors.New("a quotation mark is not closed")

// quoting follows the quotation marks of a row. As in spreadsheets, one opens only at a cell's start.
type quoting struct {
	separators           string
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
	}
	separates = c == '\n' || c == '\r' || strings.IndexByte(q.separators, c) >= 0
	q.begun, q.closing = !separates, false
	return !separates, separates
}

func (t *table) row() (Record, error) {
	q := quoting{separators: t.separator}
	if t.separator == "" {
		q.separators = separators
	}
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
	if err != nil || t.blank() {
		return Record{}, err
	}
	switch {
	case q.open && !t.finished:
		return t.unfinished(ErrOpenQuote)
	case !ended && !t.finished:
		return t.unfinished(ErrNoLineEnd)
	}
	r := t.decoded()
	if r.Fault == nil && q.open {
		r.Fault = ErrOpenQuote
	}
	if t.keys == nil {
		err := r.Fault
		if err == nil {
			err = t.readHeader(r)
		}
		if err != nil {
			return Record{}, &FormatError{fmt.Errorf("line %d, the header: %w", r.Line, err)}
		}
		return Record{}, nil
	}
	return t.entry(r), nil
}

// entry turns the text of a row below the header into a JSON object.
func (t *table) entry(r Record) Record {
	row := r.Text
	r.Text = nil
	if r.Fault == nil && bytes.Equal(row, t.header) {
		r.Fault = ErrRepeatedHeader
		r.Warning = fmt.Sprintf("line %d equals the header, as where files were joined, and is left out. "+
			"If it is data, add it again with other quotation marks than the header has", r.Line)
		return r
	}
	if r.Fault != nil {
		return r
	}
	r.Text, r.Fault = t.object(row)
	former := r.Text
	if r.Fault == nil && bytes.Contains(row, []byte("\r\n")) {
		r.Former, _ = t.object(withoutCR(row)) // it has as many cells
		former = r.Former
	}
	stray, err := checkQuoting(row, t.separator, r.Line)
	fault := cmp.Or(t.checkHeader(&r, row), err)
	if fault != nil {
		r.Text, r.Former, r.Fault = nil, former, fault
	}
	if stray && r.Fault == nil && r.Warning == "" && t.strays < straysNamed {
		t.strays++
		r.Warning = fmt.Sprintf("line %d has a quotation mark within a cell that is not quoted. It is kept as text", r.Line)
	}
	return r
}

// withoutCR changes line ends as release 0.4.0 did. They are only in quoted cells.
func withoutCR(row []byte) []byte { return bytes.ReplaceAll(row, []byte("\r\n"), []byte("\n")) }

// checkQuoting names the first quotation mark that RFC 4180 forbids. Readers disagree about such a row, and a
// mark that was meant to open or close a cell moves text into another column or row. A mark after other text, as
// in 5" disk, is only reported as stray: spreadsheets and Python take it for text, and so did release 0.4.0.
func checkQuoting(row []byte, separator string, line int) (stray bool, err error) {
	if !bytes.Contains(row, []byte(`"`)) {
		return false, nil
	}
	q := quoting{separators: separator}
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
			return false, fmt.Errorf("cell %d has text after its closing quotation mark%s: close each quoted cell, and double the quotation marks in it", cell, place)
		case c != '"' || before.open || q.open:
		case len(bytes.Trim(row[start:i], " ")) == 0:
			return false, fmt.Errorf("cell %d has a quotation mark, but does not begin with one: quote the whole cell, and double the quotation marks in it", cell)
		case separator != "\t": // tab-separated values are usually written without quoting
			stray = true
		}
	}
	return stray, nil
}

// cells passes each value of a row to do, which must not keep it.
func cells(row []byte, separator string, do func(value []byte)) {
	q := quoting{separators: separator}
	var cell []byte
	for _, c := range row {
		value, separates := q.step(c)
		if separates {
			do(cell)
			cell = cell[:0]
		} else if value {
			cell = append(cell, c)
		}
	}
	do(cell)
}

func countCells(row []byte, separator string) (n int) {
	cells(row, separator, func([]byte) { n++ })
	return n
}

// rowMax limits the work for a row that no entry can hold. JSON can make it six times as long.
const rowMax = 4 << 20

func (t *table) object(row []byte) ([]byte, error) {
	if len(row) > rowMax {
		return nil, fmt.Errorf("it has %d bytes, which is too long for an entry", len(row))
	}
	if n := countCells(row, t.separator); n != len(t.keys) {
		return nil, fmt.Errorf("the number of its columns is %d, but the header has %d", n, len(t.keys))
	}
	var object []byte
	column := 0
	cells(row, t.separator, func(value []byte) {
		object = append(object, ',')
		object = append(object, t.keys[column]...)
		object = append(object, ':')
		object = append(object, quote(string(value))...)
		column++
	})
	object[0] = '{'
	return append(object, '}'), nil
}

// quote returns a JSON string. Its spelling must never change, or imports would not resume.
func quote(text string) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(text) // a string cannot fail
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}
