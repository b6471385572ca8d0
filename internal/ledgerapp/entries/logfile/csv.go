package logfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

	literal     bool     // see Options
	titleEnd    int      // the first line that is read
	spaced      bool     // each separator of the header is followed by a space, so spaces around cells are no data
	literalKeys [][]byte // the names with their spaces; nil if they have none
}

// cellQuoting returns the state at the start of a row below the header.
func (t *table) cellQuoting() quoting {
	return quoting{separators: t.separator, spaced: t.spaced && !t.literal}
}

// headerQuoting is cellQuoting for the header. The spaces around a name are never a part of it.
func (t *table) headerQuoting() quoting {
	return quoting{separators: cmp.Or(t.separator, separators), spaced: !t.literal}
}

// ErrRepeatedHeader is the Fault of a row that is left out, because it equals the header.
var ErrRepeatedHeader = errors.New("it equals the header")

// ErrOpenQuote is the Reason or the Fault of a row that takes all the rest of the text.
var ErrOpenQuote = errors.New("a quotation mark is not closed")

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

var errNoHeader = errors.New("the text ends before the header that --header-line names")

// next is row, but does not let a wrong number of the header's line pass for an empty table.
func (t *table) next() (Record, error) {
	r, err := t.row()
	if errors.Is(err, io.EOF) && t.titleEnd > 0 && t.keys == nil {
		return r, &UnfinishedError{Line: t.titleEnd, Reason: errNoHeader}
	}
	return r, err
}

func (t *table) row() (Record, error) {
	if t.line < t.titleEnd { // a title is no CSV, so its quotation marks need not be closed
		_, err := t.collect(lineEnd, t.countLines)
		return Record{}, err
	}
	q := t.cellQuoting()
	if t.keys == nil {
		q = t.headerQuoting()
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
	empty := r.Fault == nil && isEmpty(r.Text, quoting{separators: q.separators, spaced: true})
	if empty && (!t.literal || t.keys == nil) { // a spreadsheet saves a blank line in this way
		return Record{}, nil
	}
	r.OnlyLiteral = t.literal && (empty || t.literalKeys != nil)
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

// isEmpty reports whether a row has several cells, but no value.
func isEmpty(row []byte, q quoting) bool {
	several := false
	for _, c := range row {
		value, separates := q.step(c)
		if value {
			return false
		}
		several = several || separates
	}
	return several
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
	r.Text, r.Fault = object(t.keys, row, t.cellQuoting())
	former := r.Text
	switch {
	case r.Fault != nil:
	case !t.literal && t.literalKeys != nil:
		r.Former, _ = object(t.literalKeys, row, quoting{separators: t.separator}) // if it fails, no ledger has the row
	case bytes.Contains(row, []byte("\r\n")):
		r.Former, _ = object(t.keys, withoutCR(row), t.cellQuoting()) // it has as many cells
		former = r.Former
	}
	stray, err := checkQuoting(row, t.cellQuoting(), r.Line)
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
func checkQuoting(row []byte, q quoting, line int) (stray bool, err error) {
	if !bytes.Contains(row, []byte(`"`)) {
		return false, nil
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
			return false, fmt.Errorf("cell %d has text after its closing quotation mark%s: close each quoted cell, and double the quotation marks in it", cell, place)
		case c != '"' || before.open || q.open:
		case len(bytes.Trim(row[start:i], " ")) == 0:
			return false, fmt.Errorf("cell %d has a quotation mark, but does not begin with one: quote the whole cell, and double the quotation marks in it", cell)
		case q.separators != "\t": // tab-separated values are usually written without quoting
			stray = true
		}
	}
	return stray, nil
}

// cells passes each value of a row to do, which must not keep it.
func cells(row []byte, q quoting, do func(value []byte)) {
	var cell []byte
	quoted := false
	end := func() {
		if q.spaced && !quoted {
			cell = bytes.TrimRight(cell, " ")
		}
		do(cell)
		cell, quoted = cell[:0], false
	}
	for _, c := range row {
		value, separates := q.step(c)
		quoted = quoted || q.open
		if separates {
			end()
		} else if value {
			cell = append(cell, c)
		}
	}
	end()
}

func countCells(row []byte, q quoting) (n int) {
	cells(row, q, func([]byte) { n++ })
	return n
}

// rowMax limits the work for a row that no entry can hold. JSON can make it six times as long.
const rowMax = 4 << 20

func object(keys [][]byte, row []byte, q quoting) ([]byte, error) {
	if len(row) > rowMax {
		return nil, fmt.Errorf("it has %d bytes, which is too long for an entry", len(row))
	}
	if n := countCells(row, q); n != len(keys) {
		return nil, fmt.Errorf("the number of its columns is %d, but the header has %d", n, len(keys))
	}
	var text []byte
	column := 0
	cells(row, q, func(value []byte) {
		text = append(text, ',')
		text = append(text, keys[column]...)
		text = append(text, ':')
		text = append(text, quote(string(value))...)
		column++
	})
	text[0] = '{'
	return append(text, '}'), nil
}

// quote returns a JSON string. Its spelling must never change, or imports would not resume.
func quote(text string) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(text) // a string cannot fail
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}
