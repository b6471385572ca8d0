package ledgerapp

import (
	"encoding/hex"
	"regexp"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

var hexDigest = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)

// selection selects entries.
type selection struct {
	inCollection
	All    bool   `query:"allCollections,optional" json:"-"`
	Tag    string `query:"tag,optional" json:"-"`
	From   string `query:"fromTransactionId,optional" json:"-"`
	To     string `query:"toTransactionId,optional" json:"-"`
	Writer string `query:"writer,optional" json:"-"`
	Since  string `query:"since,optional" json:"-"`
	Until  string `query:"until,optional" json:"-"`
}

// Validate refuses parameters that contradict each other, or that no entry can match.
func (in selection) Validate() error {
	switch {
	case in.All && in.Collection != "":
		return badQuery("Use either collectionId or allCollections.")
	case in.Tag != "":
		if err := wire.CheckTag(in.Tag); err != nil {
			return err
		}
	}
	if _, _, err := in.times(); err != nil {
		return err
	}
	return in.inCollection.Validate()
}

// entryRange is the query of a list.
type entryRange struct {
	selection
	sized
	Order  string `query:"order,optional"`
	Digest string `query:"digest,optional"`
}

// Validate adds the checks of the parameters that only a list has.
func (in entryRange) Validate() error {
	switch {
	case in.Order != "" && in.Order != "asc" && in.Order != "desc":
		return badQuery("The order is %.40q: use asc or desc.", in.Order)
	case in.Digest != "" && !hexDigest.MatchString(in.Digest):
		return badQuery("The digest is %.80q: use 64 hex digits.", in.Digest)
	}
	return in.selection.Validate()
}

// times returns since and until. Each is zero if the query lacks it.
func (in selection) times() (since, until time.Time, err error) {
	since, err = parseTime("since", in.Since)
	if err != nil {
		return since, until, err
	}
	until, err = parseTime("until", in.Until)
	if err == nil && in.Until != "" && until.Before(since) {
		err = badQuery("The range ends at %s, before its start %s.", in.Until, in.Since)
	}
	return since, until, err
}

func parseTime(parameter, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return t, badQuery("The parameter %s is %.60q. Use a time such as 2026-05-01T12:00:00Z, and write a + as %%2B.", parameter, text)
	}
	return t, nil
}

// bounds returns the first and the last transaction of the range. The last one can be pending.
func (in selection) bounds(c *app.Context) (from, to synod.SeqNo, err error) {
	first := synod.TxID{SeqNo: firstKept(c)}
	if in.From != "" { // its view does not count, so that a client can go on after a known entry
		if first, err = parseID(in.From); err != nil {
			return 0, 0, err
		}
	}
	collection := ""
	if !in.All {
		collection = in.collection()
	}
	switch {
	case in.To != "":
		var last synod.TxID
		last, err = committedID(c, in.To)
		if err == nil {
			err = checkKept(c, last.SeqNo)
		}
		if err == nil && last.SeqNo < first.SeqNo {
			err = badQuery("The range ends at %s, before its start %s.", last, first)
		}
		to = last.SeqNo
	case first.SeqNo > c.Tx().ReadVersion().SeqNo: // the link may be of a node that is ahead, and an empty page would end the list
		if to = c.Node().Committed().SeqNo; to < first.SeqNo {
			err = unknown(c, first)
		}
	default:
		to = newestIn(c, collection)
	}
	from = first.SeqNo
	if from < firstKept(c) && from > lastGone(c, collection) { // a reader who has all entries that are gone has lost nothing
		from = firstKept(c)
	}
	if err == nil && from <= to {
		err = checkKept(c, from)
	}
	return from, to, err
}

// listsOf returns the lists that an entry must be in.
func (l *ledger) listsOf(in entryRange) (lists []indexed) {
	if in.Digest != "" {
		digest, _ := hex.DecodeString(in.Digest) // Validate has checked it
		lists = append(lists, indexed{l.byMetadata, fileKey(digest)})
	}
	if in.Writer != "" {
		lists = append(lists, indexed{l.byMetadata, writerKey(wire.SpellUserID(in.Writer))})
	}
	if !in.All {
		return append(lists, indexed{l.index, listKey(in.collection(), in.Tag)})
	}
	if in.Tag != "" || len(lists) == 0 {
		return append(lists, indexed{l.index, listKey("", in.Tag)})
	}
	return lists
}

// splitByTimes returns the parts of a search whose entries are within since and until, in its order. Time runs
// backwards only at a reset, so there is one part for each stretch between two of them. passed says that the
// ledger's time has reached until within the search, and that no reset has followed.
func (l *ledger) splitByTimes(c *app.Context, in selection, s search) (parts []search, passed bool, _ error) {
	if in.Since == "" && in.Until == "" {
		return []search{s}, false, nil
	}
	// Most ledgers have never had a reset, and then need no old file for this.
	newestReset, _ := c.Tx().VersionOfPreviousWrite(resetMap, onlyKey)
	first := min(firstKept(c), s.from) // if the horizon has passed the start meanwhile, the search must fail
	resets, err := l.byMetadata.Find(c, resetKey, first, min(s.to, newestReset), 0)
	if err != nil {
		return nil, false, err
	}
	later, err := l.byMetadata.Find(c, resetKey, c.Tx().ReadVersion().SeqNo+1, s.to, 0) // committed since the request began
	if err != nil {
		return nil, false, err
	}
	resets = append(resets, later...)
	for i, start := range slices.Concat([]synod.SeqNo{first}, resets) {
		part := s
		if i < len(resets) {
			part.to = resets[i] - 1
		}
		err = l.narrowToTimes(c, in, start, &part)
		if err != nil {
			return nil, false, err
		}
		parts = append(parts, part)
	}
	passed = parts[len(resets)].to < s.to && newestReset <= s.to
	if s.descending {
		slices.Reverse(parts)
	}
	return parts, passed, nil
}

// narrowToTimes takes the entries before start, and those outside since and until, out of a search. start is the first
// transaction that is kept, or a reset, and no other reset follows in the search.
func (l *ledger) narrowToTimes(c *app.Context, in selection, start synod.SeqNo, s *search) error {
	since, until, err := in.times()
	if err != nil {
		return err
	}
	if in.Until != "" {
		after, err := l.firstSince(c, until, start, s.to)
		if err != nil {
			return err
		}
		s.to = after - 1
	}
	s.from = max(s.from, start)
	if s.from > s.to {
		return nil
	}
	s.from, err = l.firstSince(c, since, s.from, s.to) // without since, this leaves out the old entries, which have no time
	return err
}

// find returns the first limit transactions of the range, in the order of the list. For resume, see search.run.
func (l *ledger) find(c *app.Context, in entryRange, limit int) (found []synod.SeqNo, resume synod.SeqNo, _ error) {
	from, to, err := in.bounds(c)
	if err != nil || to < from {
		return nil, 0, err
	}
	// A page that should have a pending entry waits for it, so that clients see their own writes.
	committed := c.Node().Committed().SeqNo
	s := search{lists: l.listsOf(in), from: max(from, 1), to: min(to, committed), descending: in.Order == "desc"}
	if s.descending && to > committed {
		return nil, 0, errPending
	}
	parts, passed, err := l.splitByTimes(c, in.selection, s)
	if err != nil {
		return nil, 0, err
	}
	reachesPending := to > committed && !passed
	found, resume, err = runAll(c, parts, limit)
	if err == nil && reachesPending && len(found) < limit && resume == 0 {
		err = errPending
	}
	return found, resume, err
}
