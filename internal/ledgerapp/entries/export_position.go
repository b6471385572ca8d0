package entries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/store/wholefile"
	"synod/receipt"
)

// An export continues after its last line. If few entries match its query, retention can remove that line's entry
// although the export has run all the time. So each run records beside the file how far it has searched.

// positionSuffix is added to the name of an export.
const positionSuffix = ".position"

// position says that a file has all entries of its query up to a transaction.
type position struct {
	Query string      `json:"query"`
	Lines int64       `json:"lines"`
	Last  synod.TxID  `json:"last"` // of the last line
	UpTo  synod.SeqNo `json:"upTo"`
	// Retention keeps signatures. So the root of one that covers UpTo tells this ledger from any other, and shows
	// whether a recovery has lost a part of the search.
	Signature synod.TxID `json:"signature"`
	Root      string     `json:"root"`
}

// savePosition records the end of a run that has succeeded.
func (x *exporter) savePosition(ctx context.Context) error {
	if x.last.IsZero() || x.searched == 0 {
		return nil
	}
	var commit struct {
		ID synod.TxID `json:"transaction_id"`
	}
	err := x.read(ctx, "/node/commit", &commit)
	if err != nil {
		return err
	}
	root, err := x.rootAt(ctx, commit.ID)
	if err != nil {
		return err
	}
	p := position{Query: x.Label, Lines: x.kept + x.added, Last: x.last, UpTo: min(x.searched, commit.ID.SeqNo), Signature: commit.ID, Root: root}
	return wholefile.Write(x.positionFile, jsonLine(p), 0o600)
}

func (x *exporter) rootAt(ctx context.Context, signature synod.TxID) (string, error) {
	verified, err := x.Client().Receipt(ctx, signature, receipt.Options{})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", verified.Result.Root), nil
}

// resumeAtPosition continues a file whose last entry is gone. gone is the ledger's error for that entry.
func (x *exporter) resumeAtPosition(ctx context.Context, gone error) error {
	var p position
	text, err := wholefile.Read(x.positionFile)
	if errors.Is(err, fs.ErrNotExist) {
		return x.resumeAfterLast(ctx)
	}
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil || p.Query != x.Label || p.Lines != x.kept || p.Last != x.last {
		return hint.Add(gone, x.positionFile+" does not fit the file, so "+goneHint)
	}
	root, err := x.rootAt(ctx, p.Signature)
	if err == nil && root != p.Root {
		err = fmt.Errorf("transaction %s is another one", p.Signature)
	}
	if err != nil {
		return hint.Add(fmt.Errorf("cannot confirm that this ledger continues %s: %w", x.positionFile, err),
			"try again. If the file is from another ledger, or a recovery has lost transactions, export to a new one")
	}
	x.searched = max(p.UpTo, x.last.SeqNo)
	if x.searched >= x.about.Horizon || x.isSearched() {
		return nil
	}
	return x.skipQuietPart(ctx)
}

// resumeAfterLast continues a file without a position. Nothing can prove its last entry any more. But the ledger knows the
// last entry that its collection has lost, and that must be the same transaction.
func (x *exporter) resumeAfterLast(ctx context.Context) error {
	status, err := x.Client().Status(ctx, x.last)
	if err != nil {
		return err
	}
	err = x.countFrom(ctx, x.last.String())
	if err != nil && !isGone(err) {
		return err
	}
	if err == nil || status != synod.TxCommitted {
		return hint.Add(fmt.Errorf("this ledger never had its entry %s: the file is from another ledger, or a recovery has lost the entry", x.last), otherFile)
	}
	x.searched = x.last.SeqNo
	if x.isSearched() {
		return nil
	}
	return x.skipQuietPart(ctx)
}

// isSearched reports whether the query ends with a transaction that the export has reached.
func (x *exporter) isSearched() bool {
	return x.Query.Has("toTransactionId") && seqnoOf(x.Query.Get("toTransactionId")) <= x.searched
}

// afterSearched returns a value for fromTransactionId, whose view does not count.
func (x *exporter) afterSearched() string {
	return synod.TxID{View: x.last.View, SeqNo: x.searched + 1}.String()
}

// skipQuietPart goes on after a horizon that has passed the position. The ledger refuses a range without an end only if the
// collection has lost an entry in it.
func (x *exporter) skipQuietPart(ctx context.Context) error {
	err := x.countFrom(ctx, x.afterSearched())
	if isGone(err) {
		return hint.Add(err, goneHint)
	}
	x.searched = max(x.searched, x.about.Horizon)
	return err
}

// countFrom returns the ledger's error for the export's query from a transaction on, without an end.
func (x *exporter) countFrom(ctx context.Context, first string) error {
	query := maps.Clone(x.Query)
	query.Del("maxpagesize")
	query.Del("toTransactionId")
	query.Set("fromTransactionId", first)
	_, err := x.Read(ctx, path("entryCount", query), new(manifest.Count))
	return err
}
