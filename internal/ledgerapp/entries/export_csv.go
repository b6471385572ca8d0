package entries

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/wholefile"
)

// csvHeader begins with the mark by which spreadsheets recognize UTF-8.
const csvHeader = "\ufefftransactionId,time,writer,collectionId,tags,contents\n"

// toCSVFile writes a new file. Nothing in CSV says which export it is, so none is continued,
// and that of a failed export is removed.
func (x *exporter) toCSVFile(ctx context.Context, name string) error {
	err := wholefile.CreateFunc(name, 0o600, func(f *os.File) error { return x.run(ctx, f) })
	if errors.Is(err, fs.ErrExist) {
		return hint.Add(err, "a CSV export is not continued: remove the file, or export to a new one")
	}
	return err
}

func (x *exporter) writeCSV(ctx context.Context, out io.Writer) error {
	header := csvHeader
	if x.Lines {
		header = strings.Replace(header, ",", ",line,", 1)
	}
	if _, err := io.WriteString(out, header); err != nil {
		return err
	}
	return x.Pages(ctx, maps.Clone(x.Query), func(page []wire.Entry) (bool, error) {
		return true, x.writeCSVRows(ctx, out, page)
	})
}

// csvWriteSize is the size from which whole rows are written. A terminal's writer needs whole characters.
const csvWriteSize = 64 << 10

func (x *exporter) writeCSVRows(ctx context.Context, out io.Writer, page []wire.Entry) error {
	var text bytes.Buffer
	w := csv.NewWriter(&text) // UseCRLF would also change the line breaks in the contents
	rows := 0
	for e := range Rows(page, x.Lines, false) {
		_ = w.Write(x.csvCells(e)) // a buffer never fails
		w.Flush()
		rows++
		if text.Len() < csvWriteSize {
			continue
		}
		_, err := text.WriteTo(out)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	_, err := text.WriteTo(out)
	x.wrote(ctx, rows)
	return err
}

func (x *exporter) csvCells(e Row) []string {
	row := []string{e.TransactionID, e.Time, e.Writer, e.CollectionID, strings.Join(e.Tags, ","), e.Contents}
	for i := range row {
		row[i] = textCell(row[i])
	}
	switch {
	case !x.Lines:
		return row
	case e.Line == 0:
		return slices.Insert(row, 1, "")
	}
	return slices.Insert(row, 1, strconv.Itoa(e.Line))
}

// innerFormula finds formulas for spreadsheets that separate cells at semicolons or tabs. They see no quoted field, and so also
// end a row at each line break. It finds apostrophes too, so that those of textCell can be told from the text's own.
var innerFormula = regexp.MustCompile(`([;\t\r\n][ "]*)([=+\-@＝＋－＠'])`)

// textCell adds apostrophes, so that a spreadsheet neither runs a text nor converts it. docs/ledger/import.md
// says how to remove them.
func textCell(text string) string {
	text = innerFormula.ReplaceAllString(text, "$1'$2")
	if staysText(text) {
		return text
	}
	return "'" + text
}

func staysText(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	switch {
	case text == "", first == '{', first == '[':
		return true
	case !unicode.IsLetter(first), strings.ContainsFunc(text, unicode.IsDigit): // MARCH1 becomes a date
		return false
	}
	word := strings.TrimSpace(text)
	return !strings.EqualFold(word, "true") && !strings.EqualFold(word, "false")
}
