package logfile

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
)

// FirstEntries returns the first entries that other readings can make of a table. Such a reading takes any row up to
// a line for the header, has any separator, and may keep spaces and rows without values, or change CR LF in a cell.
// That covers all earlier releases, and all options but Table.Columns. No result is ever stored: it only finds an earlier import.
func FirstEntries(r io.Reader, o Options, lastHeaderLine int) (entries []string, _ error) {
	rows, err := firstRows(r, o, lastHeaderLine)
	if err != nil {
		return nil, err
	}
	possible := separators + o.Table.Separator
	for i, row := range rows {
		if row.Line > lastHeaderLine {
			break
		}
		if len(row.Text) == len("sep=;") && bytes.HasPrefix(row.Text, []byte("sep=")) {
			possible += string(row.Text[len("sep="):])
		}
		for _, separator := range strings.Split(possible, "") {
			for _, spaced := range []bool{false, true} {
				keys, err := keysOf(cells(withLF(row.Text), quoting{separators: separator, spaced: spaced}))
				if err == nil {
					entries = append(entries, firstObjects(keys, rows[i+1:], separator)...)
				}
			}
		}
	}
	slices.Sort(entries)
	return slices.Compact(entries), nil
}

// firstRows returns the rows up to a line and the next ones, also those without values.
func firstRows(r io.Reader, o Options, line int) (rows []Record, _ error) {
	o.Finished = true
	s, err := newScanner(r, o)
	t := newTable(s, o.Table)
	for below := 0; err == nil && below < titleMax; {
		err = t.readRow()
		if err == nil && !t.blank() {
			rows = append(rows, t.decoded())
		}
		if t.record.Line > line {
			below++
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, ErrCutOff) || errors.Is(err, errHalfCharacter) {
		return rows, nil
	}
	return rows, err
}

// firstObjects returns the entries of the rows that have a cell for each key, up to the first such row with a value.
func firstObjects(keys []string, rows []Record, separator string) (entries []string) {
	for _, row := range rows {
		before := len(entries)
		for _, text := range [][]byte{row.Text, withLF(row.Text)} {
			for _, spaced := range []bool{false, true} {
				values := cells(text, quoting{separators: separator, spaced: spaced})
				if row.Fault == nil && len(values) == len(keys) {
					entries = append(entries, string(object(keys, values)))
				}
			}
		}
		if len(entries) > before && !isEmpty(row.Text, separator) {
			break
		}
	}
	return entries
}
