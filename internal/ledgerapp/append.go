package ledgerapp

import (
	"bytes"
	"encoding/json"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

var sources = app.MapOf[string, wire.Source]("private:synod.sources")

// sourceWritersMap has the user who has last written each source. It is apart from sources, so that most entries leave it alone.
const sourceWritersMap = "private:synod.source_writers"

// bodyMax holds the largest batch, and the largest contents even if JSON needs six bytes for each of theirs.
const bodyMax = max(batchBytesMax, 6*wire.ContentsMax+64<<10)

// sourcePackLinesMax limits the hashing for one request. synod entry import sends packs of this many lines.
const sourcePackLinesMax = 4096

const entriesPath = "/transactions"

// addAppendRoutes declares the endpoints that write entries, and the one that counts them.
func addAppendRoutes(a *app.App) {
	f := &front{}
	a.AllowBodies(bodyMax).Intercept(f.intercept).CountRefusedBatches(f.counters.noteRefusal)
	route(a, "POST", entriesPath, mayWrite, appendEntry, "Appends an entry.")
	batches := route(a, "POST", batchPath, mayWrite, runStep, "Appends each line of JSON Lines or text, or each element of a JSON array, and waits for their commit.")
	f.counters.batches = batches
	app.Document[batchQuery, batchResult](batches)
	route(a, "GET", metricsPath, anyUser, f.counters.show, "Returns this node's counters in Prometheus' text format.").Forward(app.ForwardNever)
}

type newEntry struct {
	inCollection
	Tags     string `query:"tags,optional" json:"-"`
	Wait     bool   `query:"waitForCommit,optional" json:"-"`
	Source   string `query:"source,optional" json:"-"`
	Sequence uint64 `query:"sequence,optional" json:"-"`
	After    string `query:"after,optional" json:"-"`
	Packed   bool   `query:"packed,optional" json:"-"`

	Contents string `json:"contents"`

	// The fields below are only refused. An entry cannot be corrected, so none of them may get lost silently.
	PreHooks       json.RawMessage `json:"preHooks,omitempty"`
	PostHooks      json.RawMessage `json:"postHooks,omitempty"`
	BodyCollection string          `json:"collectionId,omitempty"`
	BodyTags       json.RawMessage `json:"tags,omitempty"`
}

// given reports whether a list has elements. To decode them could take a hundred times their size.
func given(list json.RawMessage) bool {
	return string(list) != "null" && len(bytes.Trim(list, "[] \t\r\n")) > 0
}

func (in newEntry) entry() (wire.Entry, error) {
	e := wire.Entry{CollectionID: in.collection(), Contents: in.Contents}
	switch {
	case given(in.PreHooks) || given(in.PostHooks):
		return e, noUserCode()
	case in.BodyCollection != "" && in.BodyCollection != e.CollectionID, given(in.BodyTags):
		return e, synod.Errorf(400, synod.CodeInvalidInput, "The body has collectionId or tags. Put them into the query: ?collectionId=NAME&tags=A,B.")
	case in.Tags != "":
		for tag := range strings.SplitSeq(in.Tags, ",") {
			e.Tags = append(e.Tags, strings.TrimSpace(tag))
		}
		e.Tags = wire.SortTags(e.Tags)
	}
	return e, e.Check()
}

func appendEntry(c *app.Context, in newEntry) (out wire.Appended, err error) {
	e, err := in.entry()
	if err != nil {
		return out, err
	}
	err = refuseOtherFields(c.Request)
	if err != nil {
		return out, err
	}
	if in.Source != "" || in.Sequence != 0 || in.After != "" || in.Packed {
		if err := advanceSource(c, in, e); err != nil {
			return out, err
		}
	}
	r, err := writeEntry(c, e)
	if err != nil {
		return out, err
	}
	out.CollectionID = e.CollectionID
	if in.Wait {
		r.Contents = "" // they would not fit into the record of an idempotency key, so withProof adds them
		out.ApplicationClaims = []wire.Claim{r.claim()}
	}
	return out, nil
}

// writeEntry makes a checked entry the one of the request's transaction.
func writeEntry(c *app.Context, e wire.Entry) (record, error) {
	now, previous := advanceClock(c)
	return writeEntryWith(c, e, newMetadata(c, e, now, previous))
}

func writeEntryWith(c *app.Context, e wire.Entry, meta metadata) (r record, err error) {
	m := mapsOf(c)
	// Names are never removed, so the only harm of an old snapshot is that concurrent appends pass a limit together.
	if c.WithoutConflicts(func() { err = m.admit(c.Tx(), e) }); err != nil {
		return r, err
	}
	r = record{Entry: e, secretKey: meta.withTags(e.Tags).SecretKey()}
	endIdleTime(c)
	m.put(c.Tx(), r)
	c.Tx().Put(metadataMap, onlyKey, meta.encode())
	noteCaller(c)
	c.Claim(r.claim().Digest())
	return r, nil
}

// admit checks that the ledger has room for an entry's collection, and adds its new tags.
func (m contentMaps) admit(tx app.Tx, e wire.Entry) error {
	if e.CollectionID != wire.DefaultCollection && !tx.Has(m.logs, []byte(e.CollectionID)) {
		n := tx.Len(m.logs)
		if tx.Has(m.logs, []byte(wire.DefaultCollection)) {
			n--
		}
		if n >= wire.CollectionsMax {
			return synod.Errorf(400, wire.CodeTooManyCollections, "The ledger has its maximum of %d collections. Append to an existing one.", wire.CollectionsMax)
		}
	}
	for _, tag := range e.Tags {
		if key := listKey(e.CollectionID, tag); !tx.Has(tagsMap, key) {
			if tx.Len(tagsMap) >= wire.TagsMax {
				return synod.Errorf(400, wire.CodeTooManyTags, "The ledger has its maximum of %d tags. Use a tag that the collection has.", wire.TagsMax)
			}
			tx.Put(tagsMap, key, nil)
		}
	}
	return nil
}

// advanceSource makes an entry the next one of its source, or refuses it.
func advanceSource(c *app.Context, in newEntry, e wire.Entry) error {
	if in.Source == "" || in.Sequence == 0 {
		return badQuery("The parameters source and sequence go together, and a sequence begins at 1.")
	}
	state, err := sourceOf(c, sourceName{Source: in.Source})
	if err != nil {
		return err
	}
	s := state.Source
	full := false
	c.WithoutConflicts(func() { full = s.Sequence == 0 && sources.Len(c.Tx()) >= wire.SourcesMax })
	switch {
	case in.Sequence != s.Sequence+1:
		return synod.Errorf(409, wire.CodeSequence, "Nothing was written: the next entry of the source %q is number %d, not %d.", in.Source, s.Sequence+1, in.Sequence)
	case in.After != "" && in.After != s.Digest:
		return synod.Errorf(409, wire.CodeSequence, "Nothing was written: the source %q has other entries than the parameter after says. Use another source.", in.Source)
	case full:
		return synod.Errorf(400, wire.CodeCapacity, "The ledger has its maximum of %d sources. Continue an existing one.", wire.SourcesMax)
	}
	// A source counts the lines of a pack, so that its state does not depend on how they were packed.
	lines := []string{e.Contents}
	if in.Packed {
		lines, _ = wire.PackLines(e.Contents)
	}
	if len(lines) == 0 || len(lines) > sourcePackLinesMax {
		return synod.Errorf(400, synod.CodeInvalidInput, "With packed=true, the contents must be a pack of at most %d lines.", sourcePackLinesMax)
	}
	for _, line := range lines {
		e.Contents = line
		s = s.After(e)
	}
	if state.Writer != c.Caller.ID {
		c.Tx().Put(sourceWritersMap, []byte(in.Source), []byte(c.Caller.ID))
	}
	return sources.Put(c.Tx(), in.Source, s)
}

type sourceName struct {
	versioned
	Source string `query:"source"`
}

func sourceOf(c *app.Context, in sourceName) (wire.SourceState, error) {
	if err := wire.CheckName("source", in.Source, wire.SourceIDMax); err != nil {
		return wire.SourceState{}, err
	}
	s, _, err := sources.Get(c.Tx(), in.Source)
	if err != nil {
		return wire.SourceState{}, err
	}
	seqno, _, err := sources.VersionOfPreviousWrite(c.Tx(), in.Source)
	writer, _ := c.Tx().Get(sourceWritersMap, []byte(in.Source))
	return wire.SourceState{Source: s, Writer: string(writer), SeqNo: seqno}, err
}
