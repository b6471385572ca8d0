package feed

import (
	"context"
	"slices"

	"synod"
	"synod/internal/store/tables"
)

// List is the list of the transactions of governance. It returns some of the committed transactions from..to that have
// written one of the maps, in ascending order. It has left out none up to upTo, which is at least from unless there is
// an error. During a recovery, it knows only what is recorded, and upTo can be below from. For the maps, see [tables.ListTerms].
type List func(ctx context.Context, maps []string, from, to synod.SeqNo) (found []synod.SeqNo, upTo synod.SeqNo, err error)

// UseList lets feeds of listed maps skip all other transactions.
func (all *Feeds) UseList(list List) { all.list.Store(&list) }

// listFor returns the list if it knows all the maps of a feed, and otherwise nil. During a recovery, nothing
// has authenticated the list.
func (all *Feeds) listFor(maps []string) List {
	list := all.list.Load()
	if list == nil || all.source.Hidden() || slices.ContainsFunc(maps, func(name string) bool { return !tables.IsListed(name) }) {
		return nil
	}
	return *list
}

// skip moves a feed to its next listed transaction, and returns the end of the adjacent ones. If the list names no
// more for the moment, skip moves the feed behind what the list has covered, and returns false.
func (f *reader) skip(ctx context.Context, list List, last synod.SeqNo) (to synod.SeqNo, ok bool, _ error) {
	for len(f.listed) > 0 && f.listed[0] < f.next {
		f.listed = f.listed[1:]
	}
	if len(f.listed) == 0 && f.next > f.listedTo {
		found, upTo, err := list(ctx, f.maps, f.next, last)
		if err != nil {
			return 0, false, err
		}
		f.listed = found
		f.listedTo = upTo
	}
	if len(f.listed) == 0 {
		f.next = f.listedTo + 1
		return 0, false, nil
	}
	f.next = f.listed[0]
	to = f.next
	if to <= f.all.source.Horizon().SeqNo {
		return to, true, nil // a longer read would count the entries of the whole file
	}
	for _, seqno := range f.listed[1:] {
		if seqno != to+1 {
			break
		}
		to = seqno
	}
	return to, true, nil
}
