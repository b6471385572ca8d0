package entries

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
)

// DigestFile returns the digest of a file's exact bytes, and their number. With a salt, it is their HMAC.
func DigestFile(ctx context.Context, file io.Reader, salt Salt) (_ wire.FileDigest, size int64, _ error) {
	h := wire.NewFileHasher(salt)
	size, err := io.Copy(h, ctxtime.Reader(ctx, file))
	return h.Digest(), size, err
}

var errNoMetadata = errors.New("the node withholds the writer and the time of the new entry")

// Notarize is Append for a caller that reports the writer and the time. If the user may not read,
// the result and the saved receipt lack both, and the caller must say so.
// If the entry is committed, the result has its transaction ID, also after an error.
func (l *Ledger) Notarize(ctx context.Context, e wire.Entry, saveAs ReceiptFile) (Proven, error) {
	proof, proven, err := l.appendAndProve(ctx, e)
	committed := Proven{Entry: wire.Entry{TransactionID: proof.TransactionID}}
	if err != nil {
		return committed, err
	}
	if proof.Metadata == nil {
		proof, proven, err = l.addMetadata(ctx, e, proof, proven)
	}
	switch {
	case refusal(err).Status == http.StatusForbidden:
		saveAs.Metadata = false
	case err != nil:
		return committed, afterCommit(err, proof.TransactionID)
	case proof.Metadata == nil:
		return committed, afterCommit(report.Unverified(errNoMetadata), proof.TransactionID)
	}
	return proven, afterCommit(saveAs.Save(proof), proof.TransactionID)
}

// FindFile returns the oldest entries of a query that have a file's digest, each proved by its receipt.
// limit is their maximum number, or 0 for all. That there are no others is only the node's word.
func (l *Ledger) FindFile(ctx context.Context, query url.Values, d wire.FileDigest, limit uint) (found []Proven, more bool, _ error) {
	query.Set("digest", hex.EncodeToString(d.Value[:]))
	var last synod.TxID
	err := l.Pages(ctx, query, func(page []wire.Entry) (bool, error) {
		for _, e := range page {
			listed, isDigest := wire.FileDigestIn(e.Contents)
			if !isDigest || listed.Value != d.Value {
				return false, report.Unverified(fmt.Errorf("the node lists transaction %.40q, which lacks this digest", e.TransactionID))
			}
			if listed.Kind != d.Kind {
				continue // any writer can record the same digits as the other kind
			}
			id, err := synod.ParseTxID(e.TransactionID)
			if err != nil || id.SeqNo <= last.SeqNo {
				return false, report.Unverified(fmt.Errorf("the node lists transaction %.40q after %s", e.TransactionID, last))
			}
			last = id
			more = limit > 0 && uint(len(found)) == limit
			if more {
				return false, nil
			}
			r := wire.Record{CollectionID: &e.CollectionID, Contents: &e.Contents, Tags: e.Tags, Proof: wire.Proof{TransactionID: e.TransactionID}}
			proven, err := l.Prove(ctx, &r)
			if err != nil {
				return false, err
			}
			if err := checkMatch(query, proven.Entry); err != nil {
				return false, report.Unverified(err)
			}
			found = append(found, proven)
		}
		return true, nil
	})
	if err != nil {
		return nil, false, err
	}
	return found, more, nil
}

// checkMatch returns an error unless a verified entry meets each condition of a query.
func checkMatch(query url.Values, e wire.Entry) error {
	for _, parameter := range slices.Sorted(maps.Keys(query)) {
		value := query.Get(parameter)
		if !meets(e, parameter, value) {
			return fmt.Errorf("the node lists transaction %s, but its receipt does not prove that it matches %s=%.100s", e.TransactionID, parameter, value)
		}
	}
	return nil
}

// meets reports whether a parameter of a list selects an entry. One without metadata meets no condition on that.
func meets(e wire.Entry, parameter, value string) bool {
	switch parameter {
	case "collectionId":
		return e.CollectionID == value
	case "tag":
		return slices.Contains(e.Tags, value)
	case "writer":
		return e.Writer == wire.SpellUserID(value)
	case "since", "until":
		at, noTime := time.Parse(time.RFC3339, e.Time)
		bound, noBound := time.Parse(time.RFC3339, value)
		return noTime == nil && noBound == nil && at.Before(bound) == (parameter == "until")
	case "fromTransactionId":
		return seqnoOf(e.TransactionID) >= seqnoOf(value)
	case "toTransactionId":
		return seqnoOf(e.TransactionID) <= seqnoOf(value)
	}
	return true
}

// MatchFile returns an error unless a verified entry has a file's digest.
func MatchFile(e wire.Entry, d wire.FileDigest) error {
	recorded, isDigest := wire.FileDigestIn(e.Contents)
	switch {
	case !isDigest:
		return hint.Add(fmt.Errorf("entry %s is not the digest of a file", e.TransactionID), "`synod entry verify` shows what the receipt proves")
	case recorded == d:
		return nil
	case recorded.Kind == d.Kind:
		advice := "check that the receipt is for this file. Each byte counts, also line ends and a byte-order mark"
		if d.Kind == wire.SaltedDigest {
			advice = "check that the receipt and the salt are for this file. Each byte counts, also line ends and a byte-order mark"
		}
		return hint.Add(fmt.Errorf("its %s is %x, but entry %s has %x", d.Kind, d.Value, e.TransactionID, recorded.Value), advice)
	case recorded.Kind == wire.SaltedDigest:
		return hint.Add(fmt.Errorf("entry %s was made with a salt", e.TransactionID), "pass its file with --salt. Without it, nothing links the file to the entry")
	}
	return hint.Add(fmt.Errorf("entry %s was made without a salt", e.TransactionID), "leave out --salt")
}
