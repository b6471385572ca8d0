package ledgerapp

import (
	"slices"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

const (
	// entriesPerPage is the default, because each entry is read from the disk and verified.
	entriesPerPage = 100
	// pageBytes is the size of the JSON at which a page ends.
	pageBytes = 4 << 20
)

type entryRange struct {
	inCollection
	sized
	All   bool   `query:"allCollections,optional"`
	Tag   string `query:"tag,optional"`
	From  string `query:"fromTransactionId,optional"`
	To    string `query:"toTransactionId,optional"`
	Order string `query:"order,optional"`
}

// Validate refuses parameters that contradict each other, or that no entry can match.
func (in entryRange) Validate() error {
	switch {
	case in.Order != "" && in.Order != "asc" && in.Order != "desc":
		return badQuery("The order is %.40q: use asc or desc.", in.Order)
	case in.All && in.Collection != "":
		return badQuery("Use either collectionId or allCollections.")
	case in.Tag != "":
		if err := wire.CheckTag(in.Tag); err != nil {
			return err
		}
	}
	return in.inCollection.Validate()
}

// bounds returns the first and the last transaction of the range. The last one can be pending.
func (in entryRange) bounds(c *app.Context) (from, to synod.SeqNo, err error) {
	first := synod.TxID{SeqNo: 1}
	if in.From != "" { // its view does not count, so that a client can go on after a known entry
		if first, err = parseID(in.From); err != nil {
			return 0, 0, err
		}
	}
	switch {
	case in.To != "":
		var last synod.TxID
		if last, err = committedID(c, in.To); err == nil && last.SeqNo < first.SeqNo {
			err = badQuery("The range ends at %s, before its start %s.", last, first)
		}
		to = last.SeqNo
	case first.SeqNo > c.Tx().ReadVersion().SeqNo: // the link may be of a node that is ahead, and an empty page would end the list
		if to = c.Node().Committed().SeqNo; to < first.SeqNo {
			err = unknown(c, first)
		}
	case in.All:
		to, _ = c.Tx().VersionOfPreviousWrite(recordsMap, onlyKey)
	default:
		to, _ = c.Tx().VersionOfPreviousWrite(mapsOf(c).logs, []byte(in.collection()))
	}
	return first.SeqNo, to, err
}

// find returns the first limit transactions of the range, in the order of the list.
func (l *ledger) find(c *app.Context, in entryRange, limit int) ([]synod.SeqNo, error) {
	from, to, err := in.bounds(c)
	if err != nil || to < from {
		return nil, err
	}
	key, committed := listKey(in.collection(), in.Tag), c.Node().Committed().SeqNo
	if in.All {
		key = listKey("", in.Tag)
	}
	// A page that should have a pending entry waits for it, so that clients see their own writes.
	if in.Order == "desc" {
		if to > committed {
			return nil, errPending
		}
		found, err := l.index.FindLast(c, key, from, to, limit)
		slices.Reverse(found)
		return found, err
	}
	found, err := l.index.Find(c, key, from, min(to, committed), limit)
	if err == nil && to > committed && len(found) < limit {
		err = errPending
	}
	return found, err
}

func (l *ledger) listEntries(c *app.Context, in entryRange) (wire.Page, error) {
	page, err := l.page(c, in)
	if err != nil {
		return wire.Page{Entries: []wire.Entry{}, State: wire.Loading, NextLink: linkWith(c, "api-version", in.Version)}, unlessLoading(c, err)
	}
	return page, nil
}

func (l *ledger) page(c *app.Context, in entryRange) (wire.Page, error) {
	size := in.sizeOr(entriesPerPage)
	page := wire.Page{Entries: []wire.Entry{}, State: wire.Ready}
	rest, err := l.find(c, in, size+1)
	if err != nil {
		return page, err
	}
	batch, bound := size, "fromTransactionId"
	if in.Order == "desc" { // history is read forwards
		batch, bound = 1, "toTransactionId"
	}
	for room := pageBytes; room > 0 && len(rest) > 0 && len(page.Entries) < size; {
		records, err := readRecords(c, rest[:min(batch, len(rest), size-len(page.Entries))], room)
		if err != nil {
			return page, err
		}
		for _, r := range records {
			page.Entries, rest = append(page.Entries, r.Entry), rest[1:]
			if room -= sizeInJSON(r.Contents, r.CollectionID) + sizeInJSON(r.Tags...); room <= 0 {
				break
			}
		}
	}
	if len(rest) > 0 {
		view, _ := c.Node().ViewOf(rest[0]) // it is committed
		page.NextLink = linkWith(c, bound, synod.TxID{View: view, SeqNo: rest[0]}.String())
	}
	return page, nil
}

// sizeInJSON estimates the size of texts. Only control characters can more than double it.
func sizeInJSON(texts ...string) (size int) {
	for _, text := range texts {
		for i := range len(text) {
			if size++; text[i] < ' ' {
				size += len("u0000")
			}
		}
	}
	return size
}

type nameRange struct {
	versioned
	paged
}

func listCollections(c *app.Context, in nameRange) (wire.Collections, error) {
	names, next := in.names(c, "", mapsOf(c).logs)
	out := wire.Collections{Collections: make([]wire.Collection, len(names)), NextLink: next}
	for i, name := range names {
		out.Collections[i].CollectionID = name
	}
	return out, nil
}

type tagRange struct {
	inCollection
	paged
}

func listTags(c *app.Context, in tagRange) (wire.Tags, error) {
	names, next := in.names(c, string(listKey(in.collection(), "")), tagsMap)
	return wire.Tags{Tags: names, NextLink: next}, nil
}
