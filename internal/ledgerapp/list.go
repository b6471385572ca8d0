package ledgerapp

import (
	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
)

const (
	// entriesPerPage is the default, because each entry is read from the disk and verified.
	entriesPerPage = 100
	// pageBytes is the size of the JSON at which a page ends.
	pageBytes = 4 << 20
	// countMax is the number of entries that one request counts.
	countMax = 100_000
)

func (l *ledger) listEntries(c *app.Context, in entryRange) (wire.Page, error) {
	horizon := c.Horizon()
	if !horizon.IsZero() { // the body has no field that could say where the list begins
		c.SetHeader(app.HorizonHeader, horizon.String())
	}
	page, err := l.page(c, in)
	if err != nil {
		return wire.Page{Entries: []wire.Entry{}, State: wire.Loading, NextLink: linkWith(c, "api-version", in.Version)}, unlessLoading(c, err)
	}
	return page, nil
}

func (l *ledger) page(c *app.Context, in entryRange) (wire.Page, error) {
	size := in.sizeOr(entriesPerPage)
	page := wire.Page{Entries: []wire.Entry{}, State: wire.Ready}
	rest, resume, err := l.find(c, in, size+1)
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
			if room -= sizeInJSON(r.Contents, r.CollectionID, r.Writer, r.Time) + sizeInJSON(r.Tags...); room <= 0 {
				break
			}
		}
	}
	if len(rest) > 0 {
		resume = rest[0]
	}
	if resume != 0 {
		page.NextLink = linkWith(c, bound, idOf(c, resume).String())
	}
	return page, nil
}

// idOf returns the ID of a committed transaction.
func idOf(c *app.Context, seqno synod.SeqNo) synod.TxID {
	view, _ := c.Node().ViewOf(seqno)
	return synod.TxID{View: view, SeqNo: seqno}
}

// countEntries reads only the index.
func (l *ledger) countEntries(c *app.Context, in selection) (manifest.Count, error) {
	found, resume, err := l.find(c, entryRange{selection: in}, countMax+1)
	if len(found) > countMax {
		found, resume = found[:countMax], found[countMax]
	}
	out := manifest.Count{Count: int64(len(found))}
	if resume != 0 {
		out.NextLink = linkWith(c, "fromTransactionId", idOf(c, resume).String())
	}
	return out, err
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
