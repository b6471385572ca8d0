package entries

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"time"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
)

// isOwn also holds for the entries of 0.3.0, which name no writer.
func (l *Ledger) isOwn(writer string) bool {
	return writer == "" || slices.Contains(l.ownIDs(), wire.SpellUserID(writer))
}

// ownIDs returns the caller's present ID, and then its earlier ones.
func (l *Ledger) ownIDs() []string {
	return append([]string{wire.SpellUserID(l.about.Caller.UserID)}, l.EarlierIDs...)
}

// writers are the users who may have written the last entry of a source.
type writers struct {
	own   bool
	other string // one of the others
}

func (w *writers) add(l *Ledger, writer string) {
	if l.isOwn(writer) {
		w.own = true
	} else {
		w.other = writer
	}
}

// readWriter reads the last entry of the source. It finds no writer if retention has removed that entry.
func (im *importer) readWriter(ctx context.Context) (found writers, _ error) {
	from := synod.TxID{View: im.readAt.View, SeqNo: im.seqno} // the view of a list's start does not count
	query := url.Values{"allCollections": {"true"}, "maxpagesize": {"1"}, "fromTransactionId": {from.String()}, "toTransactionId": {im.readAt.String()}}
	err := im.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		if seqnoOf(page[0].TransactionID) == im.seqno {
			found.add(im.Ledger, page[0].Writer)
		}
		return false, nil
	})
	return found, unlessGone(err)
}

// searchWriters returns the writers of all entries that equal a line. The same search serves the last lines of all files.
func (im *importer) searchWriters(ctx context.Context, in *input, line wire.Entry) (writers, error) {
	want := fingerprintOf(line)
	if in.ends[want] != nil {
		return *in.ends[want], nil
	}
	found := map[fingerprint]*writers{want: {}}
	err := im.newestLines(ctx, line.CollectionID, in.wholeSearch(), func(e wire.Entry) bool {
		got := fingerprintOf(e)
		_, isEnd := in.ends[got]
		if isEnd && found[got] == nil {
			found[got] = &writers{}
		}
		if found[got] != nil {
			found[got].add(im.Ledger, e.Writer)
		}
		return true
	})
	maps.Copy(in.ends, found)
	return *found[want], err
}

// otherWriter returns the user who has last written a source, or nothing if that was the caller. last is the last line
// that an input shares with the source. If the ledger does not tell, the user must, by naming its own ID as an earlier one.
func (l *Ledger) otherWriter(ctx context.Context, in *input, source string, last sourceEntry) (string, error) {
	im, err := l.openSource(ctx, source)
	var found writers
	switch {
	case err != nil:
	case im.writer != "":
		found.add(l, im.writer)
	case im.seqno > 0:
		found, err = im.readWriter(ctx)
	default:
		found, err = im.searchWriters(ctx, in, last.Entry)
	}
	self := l.ownIDs()[0]
	switch {
	case err != nil:
		return "", err
	case found.own != (found.other != ""):
		return found.other, nil
	case slices.Contains(l.EarlierIDs, self):
		return "", nil
	}
	return "", hint.Add(fmt.Errorf("the ledger has had the lines of %s up to line %d, but does not tell whether from you or from another user", in.name, last.line),
		fmt.Sprintf("if that import was yours, pass --earlier-user %s. If these are other events, pass --overlap keep and a new --source", hint.Quote(self)))
}

// needsOwnLines reports whether only the caller's own lines may be skipped. Those of another user may be the same
// events, or equal ones of another host.
func (in *input) needsOwnLines() bool {
	ownLog := in.Overlap == OverlapKeep && in.Source == ""
	askedToSkip := in.Overlap == OverlapSkip && !in.skipsByDefault
	return !ownLog && !in.exported && !askedToSkip
}

// checkWriter refuses to skip an input's lines up to last, if another user has written these.
func (l *Ledger) checkWriter(ctx context.Context, in *input, source string, last sourceEntry) error {
	if !in.needsOwnLines() {
		return nil
	}
	writer, err := l.otherWriter(ctx, in, source, last)
	if err != nil || writer == "" {
		return err
	}
	return in.fromAnotherUser(writer, last)
}

// checkOvertaken is checkWriter for a line that the source has got from a second importer during this run. The source's
// last writer does not tell, because the lines after it can be of this run again.
func (im *importer) checkOvertaken(ctx context.Context, in *input, line sourceEntry) error {
	if !in.needsOwnLines() {
		return nil
	}
	want := fingerprintOf(line.Entry)
	writer := ""
	err := im.newestLines(ctx, line.CollectionID, in.wholeSearch(), func(e wire.Entry) bool {
		found := fingerprintOf(e) == want
		if found {
			writer = e.Writer
		}
		return !found
	})
	if err != nil || im.isOwn(writer) {
		return err
	}
	return in.fromAnotherUser(writer, line)
}

func (in *input) fromAnotherUser(writer string, last sourceEntry) error {
	apart := "--overlap keep, which stores the lines of each user"
	if in.Source != "" {
		apart = "--overlap keep and a --source of your own"
	}
	return hint.Add(fmt.Errorf("the ledger has its lines up to line %d, but from another user", last.line),
		fmt.Sprintf("if these are other events, pass %s. To continue that user's import, pass --earlier-user %s", apart, hint.Quote(writer)))
}

// lastWrite returns the end of the second in which the caller has last written, or zero if that is not known.
func (im *importer) lastWrite(ctx context.Context, collection string, most int) (at time.Time, _ error) {
	err := im.newestLines(ctx, collection, most, func(e wire.Entry) bool {
		written, err := time.Parse(time.RFC3339, e.Time)
		if err == nil && im.isOwn(e.Writer) {
			at = written.Add(time.Second)
		}
		return at.IsZero()
	})
	return at, err
}
