package entrycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/wire"
)

const (
	changedHint = "entries cannot be changed: restore the file, or put only the new lines into another. To import all its lines as new entries, pass --source with a new name"
	// stallsMax is the number of attempts in a row after which a source must have grown.
	stallsMax = 5
)

func newImport(env *command.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "import FILE",
		Short: "Append the entries of a JSON Lines file, each once",
		Long: `Each line is an object with contents, and optionally collectionId and tags, as in an
export. The whole file ("-" for standard input) is checked first. The entries keep
their order, and are committed when the command succeeds.

Run the command again to resume, or after the file has grown. The ledger knows a
file by its first entry, or by --source, and counts its entries.`,
		Example: "  synod entry import entries.jsonl\n  synod entry import events.jsonl --raw --collection events",
		Args:    command.Args(cobra.ExactArgs(1)),
	}
	p, n, f, file := newPrinter(env, c), newAccess(env, c), c.Flags(), &importFile{}
	f.BoolVar(&file.raw, "raw", false, "store each line of JSON as the contents of an entry")
	f.StringVar(&file.defaults.CollectionID, "collection", wire.DefaultCollection, "collection of the lines that name none")
	f.StringSliceVar(&file.defaults.Tags, "tag", nil, "add this tag to each entry; may be repeated")
	source := f.String("source", "", "name by which the ledger knows the file, instead of its first entry")
	c.RunE = func(cmd *cobra.Command, a []string) error {
		if err := check(file.defaults); err != nil {
			return command.Usagef(cmd, "%w", err)
		}
		if err := wire.CheckName("source", *source, wire.SourceIDMax); err != nil && f.Changed("source") {
			return command.Usagef(cmd, "%s", refusal(err).Message)
		}
		l, err := n.connect(cmd)
		if err != nil {
			return err
		}
		defer l.Close()
		l.warnIfPublic(env)
		return rereadable(env.Stdin, a[0], func(text *io.SectionReader) error {
			file.text = text
			if err := file.survey(cmd.Context()); err != nil {
				return fmt.Errorf("nothing was imported: %s: %w", command.InputName(a[0]), err)
			}
			im := &importer{ledger: l, source: cmp.Or(*source, file.source)}
			skipped, err := im.run(cmd.Context(), file)
			if err != nil {
				return hint.Add(fmt.Errorf("%s: %w", command.InputName(a[0]), err), cmp.Or(hint.Of(err),
					fmt.Sprintf("at least %d of %d entries are committed. Run the command again to resume", im.at.Sequence, file.whole.Sequence)))
			}
			result := struct {
				Imported uint64 `json:"imported"`
				Skipped  uint64 `json:"skipped"`
				Source   string `json:"source"`
			}{file.whole.Sequence - skipped, skipped, im.source}
			if file.exported && result.Imported > 0 {
				command.Warn(env, "the entries have new transaction IDs and receipts; those in the file were neither verified nor stored")
			}
			return p.Line(result, "imported %s, committed; skipped %d imported before", command.Counted(result.Imported, "entry"), skipped)
		})
	}
	return c
}

// importer writes the entries of one source. The ledger takes each only directly after the one
// before it, so no repeat, rollback or second importer can cause a duplicate or a gap.
type importer struct {
	*ledger
	source string
	at     wire.Source // committed
}

// run returns the number of entries that the ledger had already.
func (im *importer) run(ctx context.Context, file *importFile) (skipped uint64, err error) {
	if err := im.refresh(ctx); err != nil {
		return 0, err
	}
	if im.at.Sequence == 0 && im.source == file.source {
		if err := im.checkTail(ctx, file.tail); err != nil {
			return 0, err
		}
	}
	if skipped = im.at.Sequence; im.at != file.whole && skipped <= file.whole.Sequence {
		err = im.commitAll(ctx, file)
	}
	switch {
	case err != nil:
	case im.at.Sequence > file.whole.Sequence:
		err = hint.Add(fmt.Errorf("it has %s, but %d were imported from it: it was shortened, or is another file with the same first entry or --source",
			command.Counted(file.whole.Sequence, "entry"), im.at.Sequence), changedHint)
	case im.at != file.whole:
		err = hint.Add(errors.New("it was changed during the import"), "`synod entry list --reverse` shows what was written")
	}
	return skipped, err
}

func (im *importer) commitAll(ctx context.Context, file *importFile) error {
	began, skipped, total := time.Now(), int64(im.at.Sequence), int64(file.whole.Sequence) //nolint:gosec // at most the file's lines
	return file.each(progress.Unheard(ctx), func(steps []step) error {
		done := int64(steps[0].before.Sequence) //nolint:gosec // likewise
		if done <= skipped {
			began = time.Now()
		}
		left := progress.Estimate(done-skipped, total-skipped, time.Since(began))
		progress.Report(ctx, progress.Status{Step: "importing", Done: done, Total: total, Left: left, Entries: true})
		return im.commit(ctx, steps)
	})
}

// refresh waits until all that the source has is committed.
func (im *importer) refresh(ctx context.Context) error {
	_, err := im.Read(ctx, path("sources", url.Values{"source": {im.source}}), &im.at)
	return err
}

// checkTail refuses a new source whose last entries are among the ledger's newest. A file with
// another first line would otherwise be imported again.
func (im *importer) checkTail(ctx context.Context, tail []wire.Entry) error {
	same := func(a, b wire.Entry) bool {
		return a.CollectionID == b.CollectionID && a.Contents == b.Contents && slices.Equal(wire.SortTags(a.Tags), wire.SortTags(b.Tags))
	}
	found := ""
	query := url.Values{"allCollections": {"true"}, "order": {"desc"}, "maxpagesize": {strconv.Itoa(wire.PageMax)}}
	err := im.pages(ctx, query, func(page []wire.Entry) (bool, error) {
		slices.Reverse(page)
		for ; len(tail) > 0 && len(page) >= len(tail); page = page[1:] {
			if slices.EqualFunc(page[:len(tail)], tail, same) {
				found = page[0].TransactionID
			}
		}
		return false, nil
	})
	if found == "" {
		return err
	}
	if err := im.refresh(ctx); err != nil || im.at.Sequence > 0 { // another importer was faster
		return err
	}
	return hint.Add(fmt.Errorf("the ledger already has its last %s, from %s on: its start was changed after an import, or it is a copy of these entries",
		command.Counted(len(tail), "entry"), found), changedHint)
}

// commit returns when the source has all these entries, or more. In that case, a later batch compares the digests.
func (im *importer) commit(ctx context.Context, steps []step) error {
	first, failed := steps[0].before.Sequence, false
	for stalls := 0; ; {
		was := im.at
		if was.Sequence < first || stalls == stallsMax {
			return fmt.Errorf("the ledger does not keep the entries after the first %d", was.Sequence)
		}
		done := was.Sequence - first
		if done > 0 && done <= uint64(len(steps)) && steps[done-1].after != was {
			return hint.Add(fmt.Errorf("lines 1 to %d differ from the %s imported before: it was changed, or is another file with the same first entry or --source",
				steps[done-1].line, command.Counted(was.Sequence, "entry")), changedHint)
		}
		if done >= uint64(len(steps)) {
			return nil
		}
		requests := im.requests(steps[done:])
		if failed { // a call outlasts an election, and its error is final
			if _, err := im.Call(ctx, requests[0]); err != nil && refusal(err).Code != wire.CodeSequence {
				return lineError{steps[done].line, err}
			}
			requests = requests[1:]
		}
		_, err := im.Client().Pipeline(ctx, requests)
		failed = err != nil
		if err := im.refresh(ctx); err != nil {
			return err
		}
		if stalls++; im.at.Sequence > was.Sequence {
			stalls = 0
		}
	}
}

func (im *importer) requests(steps []step) []client.Request {
	requests := make([]client.Request, len(steps))
	for i, s := range steps {
		query := url.Values{"source": {im.source}, "sequence": {strconv.FormatUint(s.after.Sequence, 10)}}
		if s.before.Digest != "" {
			query.Set("after", s.before.Digest)
		}
		requests[i] = write(s.Entry, query)
	}
	return requests
}
