package logapp

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/app"
)

const (
	// pageMax is the maximum number of transactions that one response about a range reads.
	pageMax = 10000
	// pageBytes is the size of its messages from which a page takes no further part.
	pageBytes = 8 << 20
	// partMax is the maximum number of transactions that are fetched at once.
	partMax = 128
)

const rangePath = "/log/public/historical/range"

// past has the endpoints that read earlier transactions.
type past struct{ index *app.KeyIndex }

type receiptResponse struct {
	Msg     string          `json:"msg"`
	Receipt json.RawMessage `json:"receipt"`
}

type rangeEntry struct {
	SeqNo synod.SeqNo `json:"seqno"`
	ID    uint64      `json:"id"`
	Msg   string      `json:"msg"`
}

type rangeResponse struct {
	NextLink string       `json:"@nextLink,omitempty"`
	Entries  []rangeEntry `json:"entries"`
}

type handleQuery struct {
	Handle uint64      `query:"handle"`
	SeqNo  synod.SeqNo `query:"seqno"`
}

type rangeQuery struct {
	From uint64 `query:"from_seqno,optional"`
	To   uint64 `query:"to_seqno,optional"`
	ID   uint64 `query:"id"`
}

type sparseQuery struct {
	SeqNos string `query:"seqnos"`
	ID     uint64 `query:"id"`
}

func declarePast(a *app.App) {
	p := &past{index: a.IndexKeys(publicRecords.Name())}
	get := func(path string, h app.Handler) *app.Endpoint { return a.Get(path, h, std...).Historical() }
	app.Document[recordQuery, message](get("/log/private/historical", app.HistoricalQuery(private.before)))
	app.Document[handleQuery, json.RawMessage](get("/log/private/historical/handle", byHandle))
	app.Document[recordQuery, receiptResponse](get("/log/private/historical_receipt", app.HistoricalQuery(private.proven)))
	app.Document[recordQuery, receiptResponse](get("/log/public/historical_receipt", app.HistoricalQuery(public.proven)))
	app.Document[rangeQuery, rangeResponse](get(rangePath, p.inRange))
	app.Document[sparseQuery, rangeResponse](get("/log/private/historical/sparse", sparse))
}

// before returns the record that a transaction wrote, or status 204 if it did not write the
// record.
func (k kind) before(c *app.Context, s *app.State) error {
	msg, ok, err := k.recorded(c, s)
	if err != nil || !ok {
		return err
	}
	return c.JSON(message{msg})
}

func (k kind) recorded(c *app.Context, s *app.State) (string, bool, error) {
	id, err := app.QueryUint(c, "id")
	if err != nil {
		return "", false, err
	}
	msg, ok, err := k.records(c).Get(s, id)
	if err == nil && !ok {
		c.Status(204)
	}
	return msg, ok, err
}

// proven returns the record with a receipt. For a public record, the receipt has no claims
// digest, because a verifier can compute it from the message.
func (k kind) proven(c *app.Context, s *app.State) error {
	msg, ok, err := k.recorded(c, s)
	if err != nil || !ok {
		return err
	}
	proof, err := s.Proof()
	if err != nil {
		return err
	}
	receipt := json.RawMessage(proof.Receipt)
	if k == public {
		if receipt, err = withoutClaims(receipt); err != nil {
			return err
		}
	}
	return c.JSON(receiptResponse{msg, receipt})
}

func withoutClaims(receipt json.RawMessage) (json.RawMessage, error) {
	var fields map[string]json.RawMessage
	var leaf map[string]string
	if err := json.Unmarshal(receipt, &fields); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(fields["leaf_components"], &leaf); err != nil {
		return nil, err
	}
	delete(leaf, "claims_digest")
	var err error
	if fields["leaf_components"], err = json.Marshal(leaf); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}

// byHandle returns the receipt of a transaction. The client chooses the handle.
func byHandle(c *app.Context) error {
	handle, err := app.QueryUint(c, "handle")
	if err != nil {
		return err
	}
	seqno, err := app.QueryUint(c, "seqno")
	if err != nil {
		return err
	}
	if status, _ := statusOf(c, synod.SeqNo(seqno)); status != synod.TxCommitted {
		return synod.Errorf(400, synod.CodeInvalidHeaderValue, "Requested historical TxID is not committed")
	}
	states, err := c.Node().History().StateRange(handle, synod.SeqNo(seqno), synod.SeqNo(seqno), app.DefaultExpiry)
	if errors.Is(err, app.ErrNotYet) {
		c.Retry("Pending")
		return nil
	}
	if err != nil {
		return err
	}
	proof, err := states[0].Proof()
	if err != nil {
		return err
	}
	return c.JSON(json.RawMessage(proof.Receipt))
}

// statusOf returns the status of the transaction that this node has at a number. ok is
// false if it has none.
func statusOf(c *app.Context, seqno synod.SeqNo) (synod.TxStatus, bool) {
	view, ok := c.Node().ViewOf(seqno)
	if !ok {
		return "", false
	}
	return c.Node().Status(synod.TxID{View: view, SeqNo: seqno}), true
}

// inRange returns the writes to one record in a range of transactions, in pages.
func (p *past) inRange(c *app.Context) error {
	id, err := app.QueryUint(c, "id")
	if err != nil {
		return err
	}
	records := public.records(c)
	from, to, err := bounds(c, records, id)
	if err != nil {
		return err
	}
	seqnos, err := p.candidates(c, id, from, to)
	if errors.Is(err, app.ErrNotYet) {
		c.Retry(fmt.Sprintf("Still constructing index for public records on key %d - %s", id, err))
		return nil
	}
	if err != nil {
		return err
	}
	page := seqnos[:min(len(seqnos), pageMax)]
	entries, n, err := fill(page, func(part []synod.SeqNo) ([]rangeEntry, error) { return list(c, records, id, part) })
	if errors.Is(err, app.ErrNotYet) {
		c.Retry(fmt.Sprintf("Historical transactions from %d to %d are not yet available, fetching now", from, page[len(page)-1]))
		return nil
	}
	if err != nil {
		return err
	}
	response := rangeResponse{Entries: entries}
	if n < len(seqnos) {
		response.NextLink = fmt.Sprintf("/app%s?from_seqno=%d&to_seqno=%d&id=%d", rangePath, seqnos[n], to, id)
		if scope, ok := c.Query("scope"); ok {
			response.NextLink += "&scope=" + url.QueryEscape(scope)
		}
	}
	return c.JSON(response)
}

// fill returns the entries of a page's first n transactions. It reads them in parts, because large records
// do not fit into the node's cache together.
func fill(page []synod.SeqNo, read func([]synod.SeqNo) ([]rangeEntry, error)) (entries []rangeEntry, n int, err error) {
	entries = []rangeEntry{}
	for part, size := partMax, 0; n < len(page) && size < pageBytes; {
		part = min(part, len(page)-n)
		more, err := read(page[n : n+part])
		switch {
		case errors.Is(err, app.ErrTooLarge) && part > 1:
			part /= 2
			continue
		case errors.Is(err, app.ErrNotYet) && n > 0:
			return entries, n, nil // the next page begins with this part
		case err != nil:
			return nil, 0, err
		}
		for _, e := range more {
			size += len(e.Msg)
		}
		entries, n = append(entries, more...), n+part
	}
	return entries, n, nil
}

// candidates returns the transactions from..to that can have written a record: a page, and one more.
func (p *past) candidates(c *app.Context, id uint64, from, to synod.SeqNo) ([]synod.SeqNo, error) {
	if _, scoped := c.Query("scope"); !scoped {
		return p.index.Find(c, []byte(strconv.FormatUint(id, 10)), from, to, pageMax+1)
	}
	var all []synod.SeqNo // a scope has no index
	for seqno := max(from, 1); seqno <= to && len(all) <= pageMax; seqno++ {
		all = append(all, seqno)
	}
	return all, nil
}

// bounds returns the first and the last transaction of a range query. If the query has no
// last one, it is the last write to the record, or otherwise the commit.
func bounds(c *app.Context, records recordMap, id uint64) (from, to synod.SeqNo, err error) {
	from = 1
	if n, err := app.QueryUint(c, "from_seqno"); err == nil {
		from = synod.SeqNo(n)
	}
	if n, err := app.QueryUint(c, "to_seqno"); err == nil {
		to = synod.SeqNo(n)
	} else {
		last, written, err := records.VersionOfPreviousWrite(c.Tx(), id)
		if err != nil {
			return 0, 0, err
		}
		to = last
		if !written {
			to = c.Node().Committed().SeqNo
		}
	}
	if to < from {
		return 0, 0, synod.Errorf(400, synod.CodeInvalidInput, "Invalid range: Starts at %d but ends at %d", from, to)
	}
	return from, to, committed(c, to)
}

// committed returns an error for a transaction that is not committed.
func committed(c *app.Context, seqno synod.SeqNo) error {
	status, known := statusOf(c, seqno)
	if status == synod.TxCommitted {
		return nil
	}
	text := string(status)
	if !known {
		text = "not found"
	}
	return synod.Errorf(400, synod.CodeInvalidInput, "Only committed transactions can be queried. Transaction at seqno %d is %s", seqno, text)
}

// sparse returns the writes to one record in the given transactions.
func sparse(c *app.Context) error {
	id, err := app.QueryUint(c, "id")
	if err != nil {
		return err
	}
	text, ok := c.Query("seqnos")
	if !ok {
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Missing query parameter 'seqnos'")
	}
	var seqnos []synod.SeqNo
	for term := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseUint(term, 10, 64)
		if err != nil {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse '%s' as a seqno", term)
		}
		seqnos = append(seqnos, synod.SeqNo(n))
	}
	slices.Sort(seqnos)
	seqnos = slices.Compact(seqnos)
	if err := committed(c, seqnos[len(seqnos)-1]); err != nil {
		return err
	}
	entries, err := list(c, private.records(c), id, seqnos)
	if errors.Is(err, app.ErrNotYet) {
		c.Retry("Historical transactions are not yet available, fetching now")
		return nil
	}
	if err != nil {
		return err
	}
	return c.JSON(rangeResponse{Entries: entries})
}

// list returns the writes to one record in some transactions. The handle is made from the
// content of the request, so that equal requests share the fetched data.
func list(c *app.Context, records recordMap, id uint64, seqnos []synod.SeqNo) ([]rangeEntry, error) {
	entries := []rangeEntry{}
	if len(seqnos) == 0 {
		return entries, nil
	}
	h := fnv.New64a()
	fmt.Fprintln(h, seqnos)
	states, err := c.Node().History().States(h.Sum64(), seqnos, app.DefaultExpiry)
	if err != nil {
		return nil, err
	}
	for _, s := range states {
		msg, ok, err := records.Get(s, id)
		if err != nil {
			return nil, err
		}
		if ok {
			entries = append(entries, rangeEntry{s.ID().SeqNo, id, msg})
		}
	}
	return entries, nil
}
