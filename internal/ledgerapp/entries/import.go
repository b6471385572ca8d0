package entries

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

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
)

const (
	changedHint = "entries cannot be changed: restore the file, or put only the new lines into another. To import all its lines as new entries, pass --source with a new name"
	// stallsMax is the number of attempts in a row after which a source must have grown.
	stallsMax = 5
)

// ImportOptions say how the lines of a file become entries.
type ImportOptions struct {
	Raw      bool       // each line of JSON is the contents of an entry
	Defaults wire.Entry // the collection of lines that name none, and tags for all
	Source   string     // the name by which the ledger knows the file; if empty, its first entry names it
}

// Imported is the result of Import.
type Imported struct {
	Imported   uint64 `json:"imported"`
	Skipped    uint64 `json:"skipped"` // the ledger had these already
	Source     string `json:"source"`
	FromExport bool   `json:"-"` // the file has transaction IDs, which the entries do not keep
}

// CheckSource checks the name of a source, with a plain error as Check has.
func CheckSource(name string) error {
	if err := wire.CheckName("source", name, wire.SourceIDMax); err != nil {
		return errors.New(refusal(err).Message)
	}
	return nil
}

// Import appends the entries of a JSON Lines text that the ledger lacks, and waits for their commit.
// Entries cannot be deleted, so it checks the whole text before it writes any. name is for messages.
func (l *Ledger) Import(ctx context.Context, name string, text *io.SectionReader, o ImportOptions) (Imported, error) {
	file := &importFile{text: text, raw: o.Raw, defaults: o.Defaults}
	if err := file.validate(ctx); err != nil {
		return Imported{}, fmt.Errorf("nothing was imported: %s: %w", name, err)
	}
	im := &importer{Ledger: l, source: cmp.Or(o.Source, file.source)}
	skipped, err := im.run(ctx, file)
	if err != nil {
		resume := fmt.Sprintf("at least %d of %d entries are committed. Run the command again to resume", im.committed.Sequence, file.end.Sequence)
		return Imported{}, hint.Add(fmt.Errorf("%s: %w", name, err), cmp.Or(hint.Of(err), resume))
	}
	return Imported{Imported: file.end.Sequence - skipped, Skipped: skipped, Source: im.source, FromExport: file.exported}, nil
}

// importer writes the entries of one source. The ledger takes each only directly after the one
// before it, so no repeat, rollback or second importer can cause a duplicate or a gap.
type importer struct {
	*Ledger
	source    string
	committed wire.Source // how far the ledger has the source
}

// run returns the number of entries that the ledger had already.
func (im *importer) run(ctx context.Context, file *importFile) (skipped uint64, err error) {
	if err := im.refresh(ctx); err != nil {
		return 0, err
	}
	if im.committed.Sequence == 0 && im.source == file.source {
		if err := im.checkTail(ctx, file.tail); err != nil {
			return 0, err
		}
	}
	skipped = im.committed.Sequence
	if im.committed != file.end && skipped <= file.end.Sequence {
		err = im.commitAll(ctx, file)
	}
	switch {
	case err != nil:
	case im.committed.Sequence > file.end.Sequence:
		err = hint.Add(fmt.Errorf("it has %s, but %d were imported from it: it was shortened, or is another file with the same first entry or --source",
			report.Counted(file.end.Sequence, "entry"), im.committed.Sequence), changedHint)
	case im.committed != file.end:
		err = hint.Add(errors.New("it was changed during the import"), "`synod entry list --reverse` shows what was written")
	}
	return skipped, err
}

func (im *importer) commitAll(ctx context.Context, file *importFile) error {
	began := time.Now()
	skipped := int64(im.committed.Sequence) //nolint:gosec // at most the file's lines
	total := int64(file.end.Sequence)       //nolint:gosec // likewise
	return file.eachBatch(progress.Unheard(ctx), func(entries []sourceEntry) error {
		done := int64(entries[0].before.Sequence) //nolint:gosec // likewise
		if done <= skipped {
			began = time.Now() // skipped batches take no time, and would spoil the estimate
		}
		left := progress.Estimate(done-skipped, total-skipped, time.Since(began))
		progress.Report(ctx, progress.Status{Step: "importing", Done: done, Total: total, Left: left, Entries: true})
		return im.commit(ctx, entries)
	})
}

// refresh waits until all that the source has is committed.
func (im *importer) refresh(ctx context.Context) error {
	_, err := im.Read(ctx, path("sources", url.Values{"source": {im.source}}), &im.committed)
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
	err := im.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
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
	if err := im.refresh(ctx); err != nil || im.committed.Sequence > 0 { // another importer was faster
		return err
	}
	return hint.Add(fmt.Errorf("the ledger already has its last %s, from %s on: its start was changed after an import, or it is a copy of these entries",
		report.Counted(len(tail), "entry"), found), changedHint)
}

// commit returns when the source has all these entries, or more. In that case, a later batch compares the digests.
func (im *importer) commit(ctx context.Context, entries []sourceEntry) error {
	first := entries[0].before.Sequence
	failed := false
	stalls := 0
	for {
		was := im.committed
		if was.Sequence < first || stalls == stallsMax {
			return fmt.Errorf("the ledger does not keep the entries after the first %d", was.Sequence)
		}
		done := was.Sequence - first
		if done > 0 && done <= uint64(len(entries)) && entries[done-1].after != was {
			return hint.Add(fmt.Errorf("lines 1 to %d differ from the %s imported before: it was changed, or is another file with the same first entry or --source",
				entries[done-1].line, report.Counted(was.Sequence, "entry")), changedHint)
		}
		if done >= uint64(len(entries)) {
			return nil
		}
		requests := im.requests(entries[done:])
		if failed {
			// A pipeline fails at an election just as at a refused entry. A single call outlasts an
			// election, so its error is final. CodeSequence only means that the source has moved meanwhile.
			if _, err := im.Call(ctx, requests[0]); err != nil && refusal(err).Code != wire.CodeSequence {
				return LineError{entries[done].line, err}
			}
			requests = requests[1:]
		}
		_, err := im.Client().Pipeline(ctx, requests)
		failed = err != nil
		if err := im.refresh(ctx); err != nil {
			return err
		}
		stalls++
		if im.committed.Sequence > was.Sequence {
			stalls = 0
		}
	}
}

func (im *importer) requests(entries []sourceEntry) []client.Request {
	requests := make([]client.Request, len(entries))
	for i, s := range entries {
		query := url.Values{"source": {im.source}, "sequence": {strconv.FormatUint(s.after.Sequence, 10)}}
		if s.before.Digest != "" {
			query.Set("after", s.before.Digest)
		}
		requests[i] = appendRequest(s.Entry, query)
	}
	return requests
}
