package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

const (
	separators = ",;\t"
	columnsMax = 16384   // as in spreadsheets
	headerMax  = 1 << 20 // bytes. Each row repeats the header, so no row of a longer one fits into an entry
)

// table reads CSV. encoding/csv would hold a row of any size, and does not return a bad row's text.
type table struct {
	*scanner
	separator string   // one of separators; empty before the header
	header    []byte   // its text
	keys      [][]byte // its names, as JSON
}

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
	errOpen := errors.New("a quotation mark is not closed")
	switch {
	case q.open && !t.finished:
		return t.unfinished(errOpen)
	case !ended && !t.finished:
		return t.unfinished(ErrNoLineEnd)
	}
	r := t.decoded()
	if r.Fault == nil && q.open {
		r.Fault = errOpen
	}
	switch {
	case t.keys == nil:
		err := r.Fault
		if err == nil {
			err = t.readHeader(r.Text)
		}
		if err != nil {
			return Record{}, &FormatError{fmt.Errorf("line %d, the header: %w", r.Line, err)}
		}
		return Record{}, nil
	case r.Fault != nil:
		r.Text = nil
	case bytes.Equal(r.Text, t.header): // files were joined
		return Record{}, nil
	default:
		r.Text, r.Fault = t.object(r.Text)
	}
	return r, nil
}

// cells passes each value of a row to do, which must not keep it.
func cells(row []byte, separator string, do func(value []byte)) {
	q := quoting{separators: separator}
	var cell []byte
	for i, c := range row {
		value, separates := q.step(c)
		crlf := c == '\r' && i+1 < len(row) && row[i+1] == '\n' // becomes LF, so that a file that is saved again has the same rows
		if separates {
			do(cell)
			cell = cell[:0]
		} else if value && !crlf {
			cell = append(cell, c)
		}
	}
	do(cell)
}

func countCells(row []byte, separator string) (n int) {
	cells(row, separator, func([]byte) { n++ })
	return n
}

func (t *table) readHeader(text []byte) (err error) {
	if named, ok := bytes.CutPrefix(text, []byte("sep=")); ok && len(named) == 1 && t.separator == "" { // Excel's line
		t.separator = string(named)
		return nil
	}
	if len(text) > headerMax {
		return fmt.Errorf("it has %d bytes; the maximum is %d", len(text), headerMax)
	}
	if text[0] == '{' || string(text) == "[" || bytes.HasPrefix(text, []byte("[{")) {
		return errors.New("it is JSON, not CSV")
	}
	if t.separator == "" {
		t.separator = commonestSeparator(text)
	}
	if n := countCells(text, t.separator); n > columnsMax {
		return fmt.Errorf("it has %d columns; the maximum is %d", n, columnsMax)
	}
	t.header = text
	seen := map[string]bool{}
	unnamed := 0
	cells(text, t.separator, func(value []byte) {
		name := string(value)
		if name == "" {
			unnamed++
			name = "column " + strconv.Itoa(len(t.keys)+1)
		}
		if seen[name] {
			err = fmt.Errorf("two columns have the name %.80q: rename one, or add a header row", name)
		}
		seen[name] = true
		t.keys = append(t.keys, quote(name))
	})
	// A spreadsheet pads a title with separators. Taken for the header, it would be in each entry for good.
	if unnamed > 1 && unnamed >= len(t.keys)-1 {
		return fmt.Errorf("%d of its %d columns have no name, as in a title: remove the rows above the header", unnamed, len(t.keys))
	}
	return err
}

func commonestSeparator(header []byte) string {
	q := quoting{separators: separators}
	var count [256]int
	for _, c := range header {
		if _, separates := q.step(c); separates {
			count[c]++
		}
	}
	best := separators[0]
	for _, c := range []byte(separators) {
		if count[c] > count[best] {
			best = c
		}
	}
	return string(rune(best))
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
