package entries

import (
	"context"
	"fmt"
	"slices"
	"time"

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

// searchWriter returns a user who has written a line, or nothing if the caller has. It reports whether it has found the line.
func (im *importer) searchWriter(ctx context.Context, in *input, line wire.Entry) (writer string, found bool, _ error) {
	want := fingerprintOf(line)
	if in.ownEnds[want] {
		return "", true, nil
	}
	err := im.newestLines(ctx, line.CollectionID, in.wholeSearch(), func(e wire.Entry, _ int) bool {
		got := fingerprintOf(e)
		_, isEnd := in.ownEnds[got]
		if isEnd && im.isOwn(e.Writer) {
			in.ownEnds[got] = true
		}
		if got == want {
			writer, found = e.Writer, true
		}
		return !found || !im.isOwn(writer)
	})
	if im.isOwn(writer) {
		return "", found, err
	}
	return writer, found, err
}

// otherWriter returns the user who has written the lines up to last that an input shares with a source, or nothing
// if that was the caller. Where the source does not name a writer, it searches the collection for the last line.
func (l *Ledger) otherWriter(ctx context.Context, in *input, source string, last sourceEntry) (string, error) {
	im, err := l.openSource(ctx, source)
	switch {
	case err != nil:
		return "", err
	case !l.isOwn(im.writer):
		return im.writer, nil
	case im.writer != "":
		return "", nil
	}
	writer, found, err := im.searchWriter(ctx, in, last.Entry)
	if err == nil && !found {
		in.warn("it continues an import that is too old to tell whose it was. If it was another host's, pass --overlap keep and a new --source")
	}
	return writer, err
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
	writer, _, err := im.searchWriter(ctx, in, line.Entry)
	if err != nil || writer == "" {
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
	err := im.newestLines(ctx, collection, most, func(e wire.Entry, _ int) bool {
		written, err := time.Parse(time.RFC3339, e.Time)
		if err == nil && im.isOwn(e.Writer) {
			at = written.Add(time.Second)
		}
		return at.IsZero()
	})
	return at, err
}
