package entries

import (
	"context"
	"fmt"
	"slices"
	"time"

	"synod/internal/base/hint"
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

// checkWriter refuses to skip an input's lines up to last, if another user has written these. They may be the same
// events, or equal ones of another host. whole says that the input has no other lines.
func (im *importer) checkWriter(ctx context.Context, in *input, last sourceEntry, whole bool) error {
	if in.Source != "" || in.exported || in.Overlap == OverlapKeep || in.Overlap == OverlapSkip && !in.skipsByDefault {
		return nil
	}
	want := fingerprintOf(last.Entry)
	var own, others, ownLine, othersLine bool
	err := im.newestLines(ctx, last.CollectionID, in.Lookback, func(e wire.Entry, place int) bool {
		isOwn, isLine := im.isOwn(e), fingerprintOf(e) == want
		own, ownLine = own || isOwn, isOwn && isLine
		others, othersLine = others || !isOwn, othersLine || (!isOwn && isLine)
		// A job names many old files in each run, so their search ends early where the user writes alone.
		return !ownLine && (others || !whole || -place < wire.PageMax-1)
	})
	if err != nil || ownLine || !othersLine && (own || !others) {
		return err
	}
	return hint.Add(fmt.Errorf("the ledger has its lines up to line %d, but from another user", last.line),
		"if these are other events, pass --overlap keep, which stores the lines of each user. If they are the same, pass --overlap skip")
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
