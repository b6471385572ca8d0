package entries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"

	"synod"
	"synod/client"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/verify/report"
)

// manifestQuery returns the query that the export's manifests must have.
func (x *exporter) manifestQuery() manifest.Query {
	get := x.Query.Get
	return manifest.Query{CollectionID: get("collectionId"), Tag: get("tag"), Writer: get("writer"), Since: get("since"), Until: get("until"), From: seqnoOf(get("fromTransactionId"))}
}

// end returns the transaction up to which this run exports.
func (x *exporter) end(ctx context.Context) (synod.TxID, error) {
	if !x.Query.Has("toTransactionId") {
		return x.newestTransaction(ctx)
	}
	return synod.ParseTxID(x.Query.Get("toTransactionId"))
}

// finished reports whether the manifests so far leave nothing to export up to end.
func (x *exporter) finished(end synod.TxID) bool {
	if x.previous == nil {
		return false
	}
	m := x.previous.Manifest
	return m.EndsExport() && (m.End == end || m.Closed && m.End.SeqNo < end.SeqNo)
}

// writeParts writes a complete export. It writes each part only when it has verified all of it.
func (x *exporter) writeParts(ctx context.Context, out io.Writer) error {
	end, err := x.end(ctx)
	if err != nil {
		return err
	}
	if x.finished(end) {
		return x.tail.check(nil)
	}
	for !x.finished(end) {
		next, err := x.nextManifest(ctx, end)
		if err != nil {
			return err
		}
		text, err := x.entriesOf(ctx, next.Manifest)
		if err != nil {
			return err
		}
		if err := x.tail.check(text); err != nil {
			return err
		}
		x.tail = tail{}
		if _, err := out.Write(append(text, jsonLine(next)...)); err != nil {
			return err
		}
		x.previous = &next
		x.wrote(ctx, next.Manifest.Entries)
	}
	return nil
}

// nextManifest lets the ledger write a manifest, and verifies it.
func (x *exporter) nextManifest(ctx context.Context, end synod.TxID) (next manifest.Line, _ error) {
	query, previous := x.selectionUpTo(end), ""
	if x.previous != nil {
		query.Set("previous", x.previous.TransactionID)
		previous = x.previous.Manifest.ID()
	}
	res, err := x.Call(ctx, client.Request{Method: http.MethodPost, Path: path("manifests", query)})
	if err != nil {
		return next, err
	}
	next.TransactionID = res.TxID.String()
	m := &next.Manifest
	if err := json.Unmarshal(res.Body, m); err != nil {
		return next, fmt.Errorf("manifest %s: %w", res.TxID, err)
	}
	if m.Query != x.manifestQuery() || m.End != end || m.Previous != previous {
		return next, report.Unverified(fmt.Errorf("manifest %s is not the one that was requested", res.TxID))
	}
	err = x.proveManifest(ctx, &next)
	return next, err
}

// proveManifest fetches the receipt of a manifest into l, and verifies it.
func (x *exporter) proveManifest(ctx context.Context, l *manifest.Line) error {
	r := wire.Record{Proof: wire.Proof{TransactionID: l.TransactionID}}
	// Prove leaves the receipt in r, and then finds that the transaction wrote no entry.
	if _, err := x.Prove(ctx, &r); err != nil && !errors.Is(err, errNoEntry) {
		return err
	}
	l.Receipt = r.Receipt
	if _, err := x.verifyManifest(*l); err != nil {
		return report.Unverified(fmt.Errorf("manifest %s: %w", l.TransactionID, err))
	}
	return nil
}

// entriesOf returns the lines of the entries that a verified manifest proves.
func (x *exporter) entriesOf(ctx context.Context, m manifest.Manifest) (text []byte, _ error) {
	if m.Entries == 0 {
		return nil, nil
	}
	differs := report.Unverified(fmt.Errorf("up to %s, the node lists other entries than the ledger's manifest proves", m.Last))
	query := maps.Clone(x.Query)
	query.Set("fromTransactionId", synod.TxID{View: m.Last.View, SeqNo: m.First}.String()) // its view does not count
	query.Set("toTransactionId", m.Last.String())
	var d manifest.Digest
	err := x.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		for _, e := range page {
			if d.Full() {
				return false, differs
			}
			d.Add(e)
			text = append(text, jsonLine(e)...)
		}
		return true, nil
	})
	if err == nil && d.Sum() != m.Digest {
		err = differs
	}
	return text, err
}
