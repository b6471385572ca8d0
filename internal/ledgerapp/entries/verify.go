package entries

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"runtime"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
)

// Verified is what receipts have proved.
type Verified struct {
	Entries  int         `json:"entries"`
	First    synod.TxID  `json:"first"`
	Last     synod.TxID  `json:"last"`
	Entry    *wire.Entry `json:"entry,omitempty"` // if there is only one
	Unproven []string    `json:"unproven"`
	// WithMetadata counts the entries whose writer, time and tags are proved, and Hidden those of which only a digest is.
	WithMetadata int `json:"withMetadata"`
	Hidden       int `json:"hidden"`
	// Packs counts the entries that are packs, and PackedLines their lines.
	Packs       int `json:"packs,omitempty"`
	PackedLines int `json:"packedLines,omitempty"`
	// Trusted is the key of the last entry. Signers has all: a file of certificates may list unrelated services.
	Trusted *string     `json:"trusted"`
	Signers []SignedRun `json:"signers"`
	// Complete is set only for an export with manifests.
	Complete *Completeness `json:"complete,omitempty"`
}

// SignedRun is a sequence of entries for which the same key vouches.
type SignedRun struct {
	report.Signer
	Entries int        `json:"entries"`
	First   synod.TxID `json:"first"`
	Last    synod.TxID `json:"last"`
}

// parseNext demands the ledger's order, which finds duplicates without a list of all transactions.
func parseNext(transaction string, last synod.TxID) (synod.TxID, error) {
	id, err := synod.ParseTxID(transaction)
	switch {
	case err != nil:
		return id, err
	case id == last:
		return id, fmt.Errorf("transaction %s appears twice", id)
	case id.SeqNo <= last.SeqNo || id.View < last.View:
		return id, fmt.Errorf("transaction %s follows %s: it appears twice, or the order was changed", id, last)
	}
	return id, nil
}

// Add counts an entry, which must follow the last one in the ledger.
func (v *Verified) Add(e Proven) error {
	id, err := parseNext(e.TransactionID, v.Last)
	if err != nil {
		return err
	}
	v.First = cmp.Or(v.First, id)
	v.Last = id
	v.Entry = nil
	v.Entries++
	if v.Entries == 1 && !e.Hidden {
		v.Entry = &e.Entry
	}
	v.countPack(e.Entry)
	if e.Hidden {
		v.Hidden++
	}
	if e.Writer != "" {
		v.WithMetadata++
	}
	v.Unproven = []string{"tags", "completeness"}
	if v.WithMetadata == v.Entries {
		v.Unproven = []string{"completeness"}
	}
	v.addSigned(SignedRun{Signer: e.Signer, Entries: 1, First: id, Last: id})
	return nil
}

func (v *Verified) countPack(e wire.Entry) {
	if texts, ok := wire.PackLines(e.Contents); ok {
		v.Packs++
		v.PackedLines += len(texts)
	}
}

func (v *Verified) addSigned(next SignedRun) {
	v.Trusted = next.Trusted
	if len(v.Signers) == 0 || v.Signers[len(v.Signers)-1].Describe() != next.Describe() {
		v.Signers = append(v.Signers, SignedRun{Signer: next.Signer})
	}
	run := &v.Signers[len(v.Signers)-1]
	run.Entries += next.Entries
	run.First = cmp.Or(run.First, next.First)
	run.Last = cmp.Or(next.Last, run.Last)
}

// AddFile verifies an export or a saved receipt offline, also one in gzip. A fault of its text is a LineError.
func (v *Verified) AddFile(ctx context.Context, in io.Reader, services trusted.List) error {
	text, err := newUnpacked(in)
	if err != nil {
		return err
	}
	by := &verifier{services: services}
	var complete *completeFile
	err = inBatches(joinIndented(text.lines(ctx)), func(batch []line) error {
		if v.Entries == 0 && complete == nil && beginsComplete(batch[0].text) {
			complete = &completeFile{verifier: by, result: v}
		}
		if complete == nil {
			text.proved()
			return v.addReceipts(batch, by)
		}
		before := complete.manifestLine
		err := complete.add(batch)
		if complete.manifestLine != before {
			text.proved()
		}
		return err
	})
	if err != nil || complete == nil {
		return err
	}
	return complete.end()
}

func (v *Verified) addReceipts(batch []line, by *verifier) error {
	entries := make([]Proven, len(batch))
	good, err := inParallel(len(batch), runtime.GOMAXPROCS(0), func(i int) error {
		r, err := parseProof(batch[i].text)
		if err == nil {
			entries[i], err = by.verifySaved(r)
		}
		return err
	})
	for i, e := range entries[:good] {
		if err := v.Add(e); err != nil {
			return LineError{batch[i].number, err}
		}
	}
	if err != nil {
		return LineError{batch[good].number, err}
	}
	return nil
}

// joinIndented takes all from a line "{" on as one line: a receipt that was saved as indented JSON.
func joinIndented(all iter.Seq2[line, error]) iter.Seq2[line, error] {
	return func(yield func(line, error) bool) {
		var whole line
		for l, err := range all {
			if len(whole.text) > lineMax {
				err = LineError{whole.number, fmt.Errorf("indented JSON of more than %d bytes: want one receipt, or one entry on each line", lineMax)}
			}
			if err == nil && (whole.text != nil || string(l.text) == "{") {
				whole = line{cmp.Or(whole.number, l.number), append(append(whole.text, l.text...), '\n')}
			} else if !yield(l, err) || err != nil {
				return
			}
		}
		if whole.text != nil {
			yield(whole, nil)
		}
	}
}
