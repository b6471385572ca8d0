package entrycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/wire"
)

// fetchers is the number of receipts that are requested at the same time.
const fetchers = 16

func newExport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "export FILE",
		Short: "Write entries to a JSON Lines file",
		Long: `Writes committed entries in the ledger's order, to a file that only you can read
("-" for standard output). Run the command again to resume, or to add newer entries.
With --receipts, "synod entry verify" checks the file offline.`,
		Example: "  synod entry export audit.jsonl --receipts\n  synod entry export reports.jsonl --collection reports --tag q4",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n, x := newPrinter(env, c), newAccess(env, c), &exporter{}
	addFilters(c)
	c.Flags().BoolVar(&x.receipts, "receipts", false, "verify and include the receipt of each entry")
	c.RunE = func(cmd *cobra.Command, a []string) (err error) {
		if x.query, err = selection(cmd); err != nil {
			return err
		}
		if x.ledger, err = n.connect(cmd); err != nil {
			return err
		}
		defer x.Close()
		if a[0] == "-" {
			return x.run(cmd.Context(), env.Stdout)
		}
		if err := x.toFile(cmd.Context(), a[0]); err != nil {
			return err
		}
		result := struct {
			Exported int64  `json:"exported"`
			Entries  int64  `json:"entries"`
			File     string `json:"file"`
		}{x.added, x.kept + x.added, a[0]}
		return p.Line(result, "exported %s; %s has %d", command.Counted(x.added, "entry"), a[0], result.Entries)
	}
	return c
}

// exporter is one run of the command.
type exporter struct {
	*ledger
	query       url.Values
	receipts    bool
	last        synod.TxID // of the last line
	kept, added int64      // lines
}

// flags returns the flags that decide what the file has.
func (x *exporter) flags() string {
	var words []string
	for _, f := range filters {
		if x.query.Has(f.parameter) {
			words = append(words, "--"+f.flag, hint.Quote(x.query.Get(f.parameter)))
		}
	}
	if x.receipts {
		words = append(words, "--receipts")
	}
	return strings.Join(words, " ")
}

// originOf returns the origin of an export that begins with r. It fails if the ledger lacks r's entry.
func (x *exporter) originOf(ctx context.Context, r wire.Record) (*wire.Origin, error) {
	r.Proof = wire.Proof{TransactionID: r.TransactionID}
	if _, err := x.prove(ctx, &r); err != nil {
		return nil, err
	}
	return &wire.Origin{Ledger: fmt.Sprintf("%x", r.ApplicationClaims[0].Digest()), Query: x.flags()}, nil
}

func (x *exporter) run(ctx context.Context, out io.Writer) error {
	query := maps.Clone(x.query)
	if !x.last.IsZero() {
		query.Set("fromTransactionId", x.last.String())
	}
	return x.pages(ctx, query, func(page []wire.Entry) (bool, error) {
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
		_, unwritten := out.Write(slices.Concat(texts[:good]...))
		x.added += int64(good)
		progress.Report(ctx, progress.Status{Step: "exporting", Done: x.kept + x.added, Entries: true})
		return true, cmp.Or(unwritten, err)
	})
}

func (x *exporter) line(ctx context.Context, e wire.Entry, first bool) (_ []byte, err error) {
	r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: e.Tags, Proof: wire.Proof{TransactionID: e.TransactionID}}
	if first {
		r.Export, err = x.originOf(ctx, r)
	}
	if err == nil && x.receipts {
		_, err = x.prove(ctx, &r)
	}
	if err != nil {
		return nil, err
	}
	r.State = ""
	return jsonLine(r), nil
}
