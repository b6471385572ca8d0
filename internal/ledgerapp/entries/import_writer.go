package entries

import (
	"context"
	"slices"
	"time"

	"synod/internal/ledgerapp/wire"
)

// authorship says who has written the lines that a file shares with the ledger. A source does not record that.
type authorship int

const (
	byUnknown authorship = iota
	byCaller
	byOthers
)

// isOwn also holds for the entries of 0.3.0, which name no writer.
func (l *Ledger) isOwn(e wire.Entry) bool {
	return e.Writer == "" || slices.Contains(l.ownIDs(), wire.SpellUserID(e.Writer))
}

// ownIDs returns the caller's present ID, and then its earlier ones.
func (l *Ledger) ownIDs() []string {
	return append([]string{wire.SpellUserID(l.about.Caller.UserID)}, l.EarlierIDs...)
}

// writerOf looks for a line among the newest ones.
func (im *importer) writerOf(ctx context.Context, line wire.Entry, most int) (by authorship, _ error) {
	want := fingerprintOf(line)
	err := im.newestLines(ctx, line.CollectionID, most, func(e wire.Entry, _ int) bool {
		switch {
		case fingerprintOf(e) != want:
		case im.isOwn(e):
			by = byCaller
		default:
			by = byOthers
		}
		return by != byCaller
	})
	return by, err
}

// lastWrite returns the end of the second in which the caller has last written, or zero if that is not known.
func (im *importer) lastWrite(ctx context.Context, collection string, most int) (at time.Time, _ error) {
	err := im.newestLines(ctx, collection, most, func(e wire.Entry, _ int) bool {
		written, err := time.Parse(time.RFC3339, e.Time)
		if err == nil && im.isOwn(e) {
			at = written.Add(time.Second)
		}
		return at.IsZero()
	})
	return at, err
}
