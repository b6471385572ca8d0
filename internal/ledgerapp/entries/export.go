package entries

import (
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
	// Label stands for the query and the receipts in the user's words, and is stored in the first line. A file is
	// continued only with the same label, because it would otherwise mix two selections.
	Label string
}

// Exported is the result of an export.
type Exported struct {
	Exported int64  `json:"exported"` // by this call
	Entries  int64  `json:"entries"`  // in the file
	File     string `json:"file"`
	// Complete is the transaction up to which manifests prove that the file has all entries.
	Complete synod.TxID `json:"completeUpTo,omitzero"`

	WithoutMetadata int64 `json:"-"` // new lines that should have it, and do not
	Uncounted       bool  `json:"-"` // the node could not say whether the file had lost lines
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
	kept, added     int64      // entries
	withoutMetadata atomic.Int64
	uncounted       bool

	previous *manifest.Line // the last manifest in the file
	tail     tail           // what follows it
}

func (x *exporter) result(name string) Exported {
	result := Exported{Exported: x.added, Entries: x.kept + x.added, File: name, WithoutMetadata: x.withoutMetadata.Load(), Uncounted: x.uncounted}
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

// originOf returns the origin of an export that begins with r. It fails if the ledger lacks r's entry.
func (x *exporter) originOf(ctx context.Context, r wire.Record) (*wire.Origin, error) {
	r.Proof = wire.Proof{TransactionID: r.TransactionID}
	if _, err := x.Prove(ctx, &r); err != nil {
		return nil, err
	}
	return &wire.Origin{Ledger: fmt.Sprintf("%x", r.ApplicationClaims[0].Digest()), Query: x.Label}, nil
}

func (x *exporter) writeLines(ctx context.Context, out io.Writer) error {
	query := maps.Clone(x.Query)
	if !x.last.IsZero() {
		query.Set("fromTransactionId", x.last.String())
	}
	return x.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		if page[0].TransactionID == x.last.String() {
			page = page[1:]
		}
		for _, e := range page {
			id, err := synod.ParseTxID(e.TransactionID)
			if err != nil || id.SeqNo <= x.last.SeqNo {
				return false, fmt.Errorf("the ledger lists transaction %.40q after %s", e.TransactionID, x.last)
			}
			x.last = id
		}
		texts := make([][]byte, len(page))
		good, err := inParallel(len(page), fetchers, func(i int) (err error) {
			texts[i], err = x.line(ctx, page[i], i == 0 && x.kept+x.added == 0)
			return err
		})
		// Only the lines before the first failure are written, so that the export has no gap.
		_, writeErr := out.Write(slices.Concat(texts[:good]...))
		x.wrote(ctx, good)
		return true, cmp.Or(writeErr, err)
	})
}

func (x *exporter) line(ctx context.Context, e wire.Entry, first bool) (_ []byte, err error) {
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: e.Tags, Proof: wire.Proof{TransactionID: e.TransactionID}}
	if first {
		r.Export, err = x.originOf(ctx, r)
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
	return jsonLine(r), nil
}
