package logfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// This file has the signs that a row is not the header that it seems to be. Its names would be in each entry for good,
// so a sign refuses the file, and so does the lack of any sign that the row is the header. Table.HeaderLine and Table.Columns leave no doubt.

var (
	// data matches a number, an amount, a date, a time, an address of mail, a URL, a UUID, true and false.
	data = regexp.MustCompile(`^[-+(]?(\p{Sc}\s*|[A-Z]{3} )?[-+]?[.,]?\d[-+\d.,:/'’\pZ)eETZ%]*(\p{Sc}|[A-Z]{3})?$` +
		`|^(\d\d?[-. ]+\pL{3,9}|\pL{3} \d\d?)[-., ]+\d{2,4}\b|^\S+@\S+\.\S+$|^\w+://` +
		`|^\d{1,4}[-./]\d\d?[-./]\d{1,4}\b|^\d\d?:\d\d\b|(?i:^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$|^(true|false)$)`)
	absent = regexp.MustCompile(`(?i)^(n/?a|null|nil|none|nan|unknown|[-?]*)$`) // where a row of data has no value
	year   = regexp.MustCompile(`^(19|20)\d\d$`)
	digits = regexp.MustCompile(`\d+`)
	unit   = regexp.MustCompile(`^(\(\D.*\)|\[[^\d"{[].*\])?$`)
)

func isData(value string) bool { return data.MatchString(strings.TrimSpace(value)) }

// hasData reports whether a row has a value that no header has. Years can be names.
func hasData(values []string) bool {
	return slices.ContainsFunc(values, func(value string) bool { return isData(value) && !year.MatchString(value) })
}

func countFilled(values []string) (n int) {
	for _, value := range values {
		if value != "" {
			n++
		}
	}
	return n
}

// isCaption reports whether only the first cell of a row can have a value. A spreadsheet pads a title with separators.
func isCaption(values []string) bool { return countFilled(values[1:]) == 0 }

// isSetApart reports whether more lines are empty above a row of t.ahead than below it. Some programs write a blank
// line after each row.
func (t *table) isSetApart(i int) bool {
	gapAbove := func(i int) int { return t.ahead[i].Line - t.ahead[i-1].LastLine - 1 }
	return gapAbove(i) > 0 && (!t.has(i+2) || gapAbove(i) > gapAbove(i+1))
}

func eitherIsHeader(above, below int) error {
	return &FormatError{fmt.Errorf("the header may be line %d or line %d: pass --header-line %[1]d or --header-line %[2]d. "+
		"If it takes both lines, also name the columns with --columns", above, below)}
}

func (t *table) misfit() error {
	cause := cmp.Or(t.ahead[1].Fault, fmt.Errorf("it does not have the columns of line %d", t.ahead[0].Line))
	return formatError(t.ahead[1].Line, "%w. Correct it, or name the header's line with --header-line", cause)
}

// checkTitle returns nil if the rows of t.ahead above the header cannot be a header themselves.
func (t *table) checkTitle(header int, separator string) error {
	if header == 0 {
		return nil
	}
	names := valuesOf(t.ahead[header], separator)
	if hasData(names) {
		return t.misfit()
	}
	apart := t.isSetApart(header)
	for _, r := range t.ahead[:header] {
		values := valuesOf(r, separator)
		padded := len(values) > 1 && isCaption(values)
		// Several names, with any separator, can be a header above a bad row.
		single := isCaption(valuesOf(r, t.quoting.separators))
		narrower := len(values) < countFilled(names)
		if !padded && !single && (!narrower || !apart) {
			return eitherIsHeader(r.Line, t.ahead[header].Line)
		}
	}
	return nil
}

// checkHeader compares the header with the first row.
func (t *table) checkHeader(separator string) error {
	h := &t.header
	var first []string
	if t.has(2) {
		first = valuesOf(t.ahead[1], separator)
	}
	for i, name := range h.names {
		// Such as "A-17" above "A-18". A header that is repeated is no sign.
		alike := name != "" && i < len(first) && !slices.Equal(h.names, first) && digits.ReplaceAllString(name, "0") == digits.ReplaceAllString(first[i], "0")
		if alike || isData(name) {
			return formatError(h.line, "its cell %d looks like data, not like a name: if the file has no header, name the columns with --columns. "+
				"Otherwise name the header's line with --header-line", i+1)
		}
	}
	units := countFilled(first) > 1 && !slices.ContainsFunc(first, func(value string) bool { return !unit.MatchString(value) })
	switch {
	case units:
		return eitherIsHeader(h.line, t.ahead[1].Line)
	case t.namesData(separator):
		return nil
	case first == nil && !errors.Is(t.end, io.EOF):
		return t.end
	case first == nil && !t.finished: // the rows are still to come
		return nil
	}
	return formatError(h.line, "it may be the header, a title or a row of data, because no number or date follows below it: "+
		"name the header's line with --header-line. If the file has no header, name the columns with --columns")
}

// namesData reports whether a name of the header is above a column whose first value is data. Nothing else tells a
// header from a row of words. It reads on only below empty cells, so that a pipe is not held back.
func (t *table) namesData(separator string) bool {
	open := map[int]bool{} // the columns that have a name, and no value yet
	for i, name := range t.header.names {
		if !absent.MatchString(name) {
			open[i] = true
		}
	}
	for row := 1; len(open) > 0 && row <= titleMax && t.has(row+1); row++ {
		for i, value := range valuesOf(t.ahead[row], separator) {
			if open[i] && isData(value) {
				return true
			}
			if !absent.MatchString(value) {
				delete(open, i)
			}
		}
	}
	return false
}

// checkRow looks for the real header among the first rows. It waits for no later row, so that a pipe is not held back.
func (t *table) checkRow(r Record, values []string) error {
	h := &t.header
	if t.HeaderLine > 0 || t.Columns != nil {
		return nil
	}
	if len(h.names) == 1 && len(valuesOf(r, t.possible)) > 1 {
		return eitherIsHeader(h.line, r.Line)
	}
	h.rows++
	if h.rows > titleMax {
		return nil
	}
	above := h.last
	h.last = seenRow{values: values, line: r.Line}
	// A report can begin with details, such as its date, so any of the first rows may be the header.
	if isAboveData(above.values, values) {
		return eitherIsHeader(h.line, above.line)
	}
	for i, value := range values {
		unnamed := i >= len(h.names) || (i > 0 && h.names[i] == "") // a column of row labels often has no name
		if unnamed && value != "" && !hasData(values) {
			return eitherIsHeader(h.line, r.Line)
		}
	}
	return nil
}

// isAboveData reports whether a row has only text, and some of it could name data in the next row. As in namesData,
// a word for a missing value is no name.
func isAboveData(row, next []string) bool {
	if len(row) != len(next) || slices.ContainsFunc(row, isData) {
		return false
	}
	for i, value := range row {
		if !absent.MatchString(value) && isData(next[i]) {
			return true
		}
	}
	return false
}
