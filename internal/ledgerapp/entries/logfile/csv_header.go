package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

func (t *table) readHeader(r Record) (err error) {
	text := r.Text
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
	t.guessed = t.separator == ""
	if t.guessed {
		t.separator = commonestSeparator(text, !t.literal)
	}
	if n := countCells(text, t.headerQuoting()); n > columnsMax {
		return fmt.Errorf("it has %d columns; the maximum is %d", n, columnsMax)
	}
	t.header = text
	t.headerLine = r.Line
	t.spaced = isSpaced(text, t.separator)
	literalKeys, literalErr := keysOf(text, quoting{separators: t.separator})
	t.keys, err = keysOf(text, quoting{separators: t.separator, spaced: true})
	if !slices.EqualFunc(t.keys, literalKeys, bytes.Equal) {
		t.literalKeys = literalKeys
	}
	if t.literal {
		t.keys, err = literalKeys, literalErr
	}
	return err
}

// keysOf returns the names of a header as JSON, also with an error.
func keysOf(header []byte, q quoting) (keys [][]byte, err error) {
	seen := map[string]bool{}
	unnamed := 0
	// A name is no data, and each later entry repeats it, so it does not depend on how the file was saved.
	cells(withoutCR(header), q, func(value []byte) {
		name := string(value)
		if name == "" {
			unnamed++
			name = "column " + strconv.Itoa(len(keys)+1)
		}
		if seen[name] {
			err = fmt.Errorf("two columns have the name %.80q: rename one, or add a header row", name)
		}
		seen[name] = true
		keys = append(keys, quote(name))
	})
	// A spreadsheet pads a title with separators. Taken for the header, it would be in each entry for good.
	if unnamed > 1 && unnamed >= len(keys)-1 {
		return keys, fmt.Errorf("%d of its %d columns have no name, as in a title: name the line of the header with --header-line", unnamed, len(keys))
	}
	return keys, err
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

func commonestSeparator(header []byte, spaced bool) string {
	q := quoting{separators: separators, spaced: spaced}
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

// headerCheck compares the header with the rows below it.
type headerCheck struct {
	headerLine int
	guessed    bool // no line names the separator
	rows       int
	first      []string // the cells of the first row
	firstLine  int
}

var (
	numeric = regexp.MustCompile(`^\s*[-+]?[.,]?[0-9][-+0-9.,:/ eETZ%]*$`)         // also a date or a time
	amount  = regexp.MustCompile(`^\s*[-+]?(\p{Sc}\s*|[A-Z]{3} )?[-+]?[.,]?[0-9]`) // also with a currency or a unit
	year    = regexp.MustCompile(`^(19|20)[0-9]{2}$`)
	unit    = regexp.MustCompile(`^\s*(\([^0-9].*\)|\[[^0-9"{[].*\])\s*$`)
)

// titleRowsMax is the number of first rows among which the real header is looked for, if the first line is a title.
const titleRowsMax = 10

func headerAdvice(line int) string {
	return fmt.Sprintf("if the lines above it are a title, pass --header-line %d", line)
}

// checkHeader returns an error for the first row, if the header is not what it seems: its names would be in each
// entry for good. If only a later row raises a doubt, that gets a warning, because the first may be written already.
func (t *table) checkHeader(r *Record, row []byte) error {
	t.rows++
	if t.rows == 1 && t.hasOtherSeparator(row) {
		return &FormatError{fmt.Errorf("it has several columns, but the header has one: %s. "+
			"If the table has one column, begin the file with the line sep=,", headerAdvice(r.Line))}
	}
	if t.rows <= titleRowsMax && r.Fault != nil && len(row) <= rowMax && countCells(row, t.cellQuoting()) > len(t.keys) {
		r.Fault = fmt.Errorf("%w: %s", r.Fault, headerAdvice(r.Line))
	}
	if r.Fault == nil && t.hasOtherSeparator(row) {
		t.guessed = false // one warning is enough
		r.Warning = fmt.Sprintf("line %d has a semicolon or a tab, but the header has one column, as a title has. Each row is taken for one cell", r.Line)
		if t.rows <= titleRowsMax {
			r.Warning += "; " + headerAdvice(r.Line)
		}
	}
	if t.rows > 2 {
		return nil
	}
	var values []string
	if r.Fault == nil {
		values = valuesOf(row, t.cellQuoting())
	}
	if t.rows == 2 {
		if isAboveNumbers(t.first, values) {
			r.Warning = fmt.Sprintf("line %d has only text above numbers, as the second row of a header has. It is taken for data", t.firstLine)
		}
		return nil
	}
	t.first, t.firstLine = values, r.Line
	if t.isBelowTitle(r.Line, row, values) {
		r.Warning = fmt.Sprintf("line %d is taken for the header, but looks like a title, and line %d like the header: %s", t.headerLine, r.Line, headerAdvice(r.Line))
	}
	_, err := checkQuoting(t.header, t.headerQuoting(), t.headerLine)
	switch {
	case err != nil:
		err = fmt.Errorf("the header above it: %w", err)
	case continuesHeader(valuesOf(t.header, t.headerQuoting()), values):
		err = fmt.Errorf("it looks like the second row of a header: join the two into one row that names each column, or, %s. "+
			"If it is data, give each column a name, and do not begin with a row of only bracketed cells", headerAdvice(r.Line))
	default:
		return nil
	}
	return &FormatError{err}
}

// isBelowTitle reports whether the first row could be a header, and the line above it is set apart by a blank line, or
// has the spaces of a sentence. A title with a comma can have as many cells as the table, so nothing is certain.
func (t *table) isBelowTitle(line int, row []byte, values []string) bool {
	if t.titleEnd > 0 || len(values) == 0 || slices.Contains(values, "") || slices.ContainsFunc(values, amount.MatchString) {
		return false
	}
	apart := line > t.headerLine+countBreaks(t.header)+1
	return apart || (t.spaced && !isSpaced(row, t.separator))
}

// hasOtherSeparator reports whether a row has a separator, although the header has none.
func (t *table) hasOtherSeparator(row []byte) bool {
	return len(t.keys) == 1 && t.guessed && len(row) <= rowMax && countCells(row, quoting{separators: separators}) > 1
}

func valuesOf(row []byte, q quoting) (values []string) {
	cells(row, q, func(value []byte) { values = append(values, string(value)) })
	return values
}

// continuesHeader reports whether a row has only units, or names the columns that a merged cell above it has left without one.
func continuesHeader(header, row []string) bool {
	units, others, named := 0, 0, 0
	for i, value := range row {
		switch {
		case strings.TrimSpace(value) == "":
			continue
		case numeric.MatchString(value) && !year.MatchString(value):
			return false
		case unit.MatchString(value):
			units++
		default:
			others++
		}
		if i > 0 && header[i] == "" { // a column of row labels often has no name
			named++
		}
	}
	return named > 0 || (units > 1 && others == 0)
}

// isAboveNumbers reports whether a row has no number, but has text above one in the next row.
func isAboveNumbers(row, next []string) bool {
	if len(row) != len(next) || slices.ContainsFunc(row, amount.MatchString) {
		return false
	}
	for i, value := range row {
		if value != "" && numeric.MatchString(next[i]) {
			return true
		}
	}
	return false
}
