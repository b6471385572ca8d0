package entries

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"sync/atomic"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/verify/report"
)

// fetchers is the number of receipts that are requested at the same time.
const fetchers = 16

// ExportOptions decide what an export has.
type ExportOptions struct {
	Query    url.Values // selects the entries, as for Pages
	Receipts bool       // verify and include the receipt of each entry
	Metadata bool       // let the receipts also prove writers, times and tags
	Complete bool       // instead of receipts, include manifests
	CSV      bool       // instead of JSON Lines, and without any proof
	Lines    bool       // each line of a pack instead of the pack, and without any proof
	// Label stands for the query and the receipts in the user's words, and is stored in the first line. A file is
	// continued only with the same label, because it would otherwise mix two selections.
	Label string
}

// Exported is the result of an export.
type Exported struct {
	Exported int64  `json:"exported"` // by this call
	Entries  int64  `json:"entries"`  // in the file; with Lines, each line of a pack counts
	File     string `json:"file"`
	// Complete is the transaction up to which manifests prove that the file has all entries.
	Complete synod.TxID `json:"completeUpTo,omitzero"`

	WithoutMetadata int64 `json:"-"` // new lines that should have it, and do not
	// NoPosition says why the file may not be continued once retention has removed its last entry.
	NoPosition error `json:"-"`
}

// Export writes committed entries to out, in the ledger's order.
func (l *Ledger) Export(ctx context.Context, out io.Writer, o ExportOptions) (Exported, error) {
	x := &exporter{Ledger: l, ExportOptions: o}
	err := x.run(ctx, out)
	return x.result("-"), err
}

// ExportFile is Export to a file. If that has the start of the same export, it is continued, unless it is CSV.
func (l *Ledger) ExportFile(ctx context.Context, name string, o ExportOptions) (Exported, error) {
	x := &exporter{Ledger: l, ExportOptions: o}
	write := x.toFile
	if o.CSV {
		write = x.toCSVFile
	}
	err := write(ctx, name)
	return x.result(name), err
}

// exporter is one export in progress.
type exporter struct {
	*Ledger
	ExportOptions
	last            synod.TxID // of the last line
	lastPlace       InPack     // of the last line that was kept
	kept, added     int64      // entries, or lines of packs
	withoutMetadata atomic.Int64

	positionFile string
	searched     synod.SeqNo // the output has all entries up to it; 0 if only last is known
	noPosition   error

	previous *manifest.Line // the last manifest in the file
	tail     tail           // what follows it
}

func (x *exporter) result(name string) Exported {
	result := Exported{Exported: x.added, Entries: x.kept + x.added, File: name, WithoutMetadata: x.withoutMetadata.Load(), NoPosition: x.noPosition}
	if x.previous != nil {
		result.Complete = x.previous.Manifest.Last
	}
	return result
}

func (x *exporter) run(ctx context.Context, out io.Writer) error {
	switch {
	case x.Complete:
		return x.writeParts(ctx, out)
	case x.CSV:
		return x.writeCSV(ctx, out)
	}
	return x.writeLines(ctx, out)
}

// wrote counts new entries.
func (x *exporter) wrote(ctx context.Context, entries int) {
	x.added += int64(entries)
	progress.Report(ctx, progress.Status{Step: "exporting", Done: x.kept + x.added, Entries: true})
}

// originOf returns the origin of an export that begins with a row. It fails if the ledger lacks that row.
func (x *exporter) originOf(ctx context.Context, row exportedRow) (*wire.Origin, error) {
	r := row.Record
	r.Proof = wire.Proof{TransactionID: r.TransactionID}
	if row.Line > 0 {
		r.Contents = nil
	}
	e, err := x.Prove(ctx, &r)
	if err != nil {
		return nil, err
	}
	if row.Line > 0 {
		texts, _ := wire.PackLines(e.Contents)
		if len(texts) != row.Lines || row.Contents == nil || *row.Contents != texts[row.Line-1] {
			return nil, report.Unverified(fmt.Errorf("transaction %s: line %d differs from the one that the receipt proves", e.TransactionID, row.Line))
		}
	}
	return &wire.Origin{Ledger: fmt.Sprintf("%x", r.ApplicationClaims[0].Digest()), Query: x.Label}, nil
}

func (x *exporter) writeLines(ctx context.Context, out io.Writer) error {
	query := maps.Clone(x.Query)
	switch {
	case x.searched != 0 && x.isSearched():
		return nil
	case x.searched != 0:
		query.Set("fromTransactionId", x.afterSearched())
	case !x.last.IsZero():
		query.Set("fromTransactionId", x.last.String())
	}
	err := x.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		if page[0].TransactionID == x.last.String() {
			if err := x.writeRows(ctx, out, page[:1], max(1, x.lastPlace.Line)); err != nil { // the rest of a pack
				return false, err
			}
			page = page[1:]
		}
		for _, e := range page {
			id, err := synod.ParseTxID(e.TransactionID)
			if err != nil || id.SeqNo <= x.last.SeqNo {
				return false, fmt.Errorf("the ledger lists transaction %.40q after %s", e.TransactionID, x.last)
			}
			x.last = id
		}
		if x.Lines {
			return true, x.writeRows(ctx, out, page, 0)
		}
		texts := make([][]byte, len(page))
		good, err := inParallel(len(page), fetchers, func(i int) (err error) {
			texts[i], err = x.line(ctx, Row{Entry: page[i]}, i == 0 && x.kept+x.added == 0)
			return err
		})
		// Only the lines before the first failure are written, so that the export has no gap.
		_, writeErr := out.Write(slices.Concat(texts[:good]...))
		x.wrote(ctx, good)
		return true, cmp.Or(writeErr, err)
	})
	x.searched = max(x.searched, seqnoOf(query.Get("toTransactionId")))
	return err
}

// writeRows writes the rows of entries, without the first ones. Each repeats its entry's tags, so they are not held together.
func (x *exporter) writeRows(ctx context.Context, out io.Writer, page []wire.Entry, skip int) error {
	buffered := bufio.NewWriterSize(out, 64<<10)
	written := 0
	for row := range Rows(page, x.Lines, false) {
		if skip > 0 {
			skip--
			continue
		}
		text, err := x.line(ctx, row, written == 0 && x.kept+x.added == 0)
		if err == nil {
			_, err = buffered.Write(text)
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		written++
	}
	x.wrote(ctx, written)
	return buffered.Flush()
}

func (x *exporter) line(ctx context.Context, e Row, first bool) (_ []byte, err error) {
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: e.Tags, Proof: wire.Proof{TransactionID: e.TransactionID}}
	if first {
		r.Export, err = x.originOf(ctx, exportedRow{r, e.InPack})
	}
	if err == nil && x.Receipts {
		_, err = x.Prove(ctx, &r)
	}
	if err != nil {
		return nil, err
	}
	r.State = ""
	switch {
	case !x.Metadata:
		r.Metadata = nil
	case r.Metadata == nil:
		x.withoutMetadata.Add(1)
	default:
		r.Time, r.Writer = r.Metadata.Time, r.Metadata.Writer
	}
	return jsonLine(exportedRow{r, e.InPack}), nil
}
