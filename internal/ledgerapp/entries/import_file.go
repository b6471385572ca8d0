package entries

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/base/sha256hex"
	"synod/internal/ledgerapp/wire"
)

// tailMax is the number of last entries by which a file with another start is recognized.
const tailMax = 16

// importFile is the input of an import.
type importFile struct {
	text     *io.SectionReader // without what is added while the command runs
	raw      bool
	defaults wire.Entry

	// Set by validate:
	source   string       // named after the first entry, which stays if the file grows or is saved again
	end      wire.Source  // after the last entry
	tail     []wire.Entry // the last entries, without the first one
	exported bool         // a line has a transaction ID
}

// sourceEntry is an entry of a file, with the state of its source.
type sourceEntry struct {
	wire.Entry
	line          int
	before, after wire.Source
}

func (f *importFile) entry(text []byte) (wire.Entry, error) {
	e := f.defaults
	if f.raw {
		e.Contents = string(text)
		if err := wire.CheckJSON(text); err != nil {
			return e, err
		}
		return e, Check(e)
	}
	r, err := wire.ParseRecord(text)
	_, notID := synod.ParseTxID(r.TransactionID)
	switch {
	case err != nil:
	case r.Contents == nil:
		err = errors.New("the field contents is missing")
	case r.State != "":
		err = errors.New(`unknown field "state"`)
	case notID != nil && (r.TransactionID != "" || r.Receipt != nil || r.ApplicationClaims != nil || r.Export != nil):
		err = errors.New("it has fields of an export, but no transactionId such as 2.41")
	case r.CollectionID != nil && e.CollectionID != wire.DefaultCollection && *r.CollectionID != e.CollectionID:
		return e, fmt.Errorf("its collection is %.80q, but --collection is %.80q: remove one", *r.CollectionID, e.CollectionID)
	}
	if err != nil {
		return e, hint.Add(err, "a line has contents, and may have collectionId and tags. With --raw, any line of JSON becomes the contents of an entry")
	}
	if r.CollectionID != nil {
		e.CollectionID = *r.CollectionID
	}
	e.Contents = *r.Contents
	e.TransactionID = r.TransactionID
	e.Tags = wire.SortTags(slices.Concat(e.Tags, r.Tags))
	return e, Check(e)
}

// eachBatch passes all entries to do, in batches.
func (f *importFile) eachBatch(ctx context.Context, do func([]sourceEntry) error) error {
	in := progress.Begin(ctx, "checking the file", f.text.Size()).Reader(io.NewSectionReader(f.text, 0, f.text.Size()))
	var at wire.Source
	return inBatches(lines(ctx, in), func(batch []line) error {
		entries := make([]sourceEntry, len(batch))
		good, err := inParallel(len(batch), runtime.GOMAXPROCS(0), func(i int) (err error) {
			entries[i].Entry, err = f.entry(batch[i].text)
			return err
		})
		if err != nil {
			return LineError{batch[good].number, err}
		}
		for i := range entries {
			s := &entries[i]
			s.line = batch[i].number
			s.before = at
			s.after = at.After(s.Entry)
			at = s.after
		}
		return do(entries)
	})
}

// validate checks the whole file.
func (f *importFile) validate(ctx context.Context) error {
	return f.eachBatch(ctx, func(entries []sourceEntry) error {
		for _, s := range entries {
			if f.source == "" {
				f.source = "import:" + sha256hex.Sum([]byte(s.after.Digest+s.TransactionID))
			} else {
				f.tail = append(f.tail[max(0, len(f.tail)+1-tailMax):], s.Entry)
			}
			f.end = s.after
			f.exported = f.exported || s.TransactionID != ""
		}
		return nil
	})
}
