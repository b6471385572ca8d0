package entries

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"
	"regexp"
	"strconv"

	"synod/internal/base/hint"
	"synod/internal/base/jsonwalk"
	"synod/internal/ledgerapp/wire"
)

// InPack is the place of a line in its pack. It is zero for a whole entry.
type InPack struct {
	Line  int `json:"line,omitempty"` // counted from 1
	Lines int `json:"lines,omitempty"`
}

// Row is an entry, or a line of a pack with the other fields of its entry.
type Row struct {
	wire.Entry
	InPack
}

// Rows yields each entry. With split, it yields the lines of a pack instead, and with reverse, the last line first.
func Rows(page []wire.Entry, split, reverse bool) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for _, e := range page {
			var texts []string
			if split {
				texts, _ = wire.PackLines(e.Contents)
			}
			if texts == nil && !yield(Row{Entry: e}) {
				return
			}
			for i := range texts {
				if reverse {
					i = len(texts) - 1 - i
				}
				e.Contents = texts[i]
				if !yield(Row{e, InPack{i + 1, len(texts)}}) {
					return
				}
			}
		}
	}
}

// exportedRow is a line of an export without proofs. InPack comes last, for placeOf.
type exportedRow struct {
	wire.Record
	InPack
}

var placeAtEnd = regexp.MustCompile(`,"line":(\d{1,7}),"lines":(\d{1,7})}\n$`)

// placeOf returns the place in a whole line that an export has written. It is much faster than parseExported.
func placeOf(text []byte) (p InPack) {
	if match := placeAtEnd.FindSubmatch(text[max(0, len(text)-40):]); match != nil {
		p.Line, _ = strconv.Atoi(string(match[1])) // they are few digits
		p.Lines, _ = strconv.Atoi(string(match[2]))
	}
	return p
}

// follows reports whether a row with this place can come next in an export.
func (p InPack) follows(last InPack) bool {
	if last.Line < last.Lines {
		return p == InPack{last.Line + 1, last.Lines}
	}
	return p.Line <= 1
}

// parseExported is wire.ParseRecord, but also takes an exported line of a pack. No proof covers such a line's
// place, so verifiers must not accept what this does.
func parseExported(text []byte) (exportedRow, error) {
	var row exportedRow
	r, err := wire.ParseRecord(text)
	if err == nil {
		return exportedRow{Record: r}, nil
	}
	var others [][]byte
	bad := jsonwalk.Object(text, func(key string, value json.RawMessage) error {
		switch key {
		case "line":
			return json.Unmarshal(value, &row.Line)
		case "lines":
			return json.Unmarshal(value, &row.Lines)
		}
		others = append(others, append(append(jsonLine(key), ':'), value...))
		return nil
	})
	if bad != nil || row.Line < 1 || row.Line > row.Lines {
		return exportedRow{}, err
	}
	row.Record, bad = wire.ParseRecord([]byte("{" + string(bytes.Join(others, []byte(","))) + "}"))
	if bad != nil || row.TransactionID == "" {
		return exportedRow{}, err
	}
	return row, nil
}

// parseProof reads a line that is to be verified.
func parseProof(text []byte) (wire.Record, error) {
	row, err := parseExported(text)
	if err == nil && row.Line > 0 {
		return wire.Record{}, hint.Add(errors.New("it is one line of a pack, but only a whole pack has a proof"),
			"export with --complete or --receipts, and without --lines")
	}
	return row.Record, err
}
