package follow

import (
	"errors"
	"io"
	"iter"

	"synod"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

// BeginsBefore reports whether a ledger has entries before the first one of an index. A node that
// joined from a snapshot fetches the earlier files later. An index only grows at its end, so it must
// then be built again.
func BeginsBefore(files []nodefiles.File, first synod.SeqNo) bool {
	return len(files) > 0 && nameOf(files[0]).Start < first
}

// Committed returns the files before the first one that a rollback or a recovery can still change.
func Committed(files []nodefiles.File) []nodefiles.File {
	for i, f := range files {
		if name := nameOf(f); !name.Committed || name.Recovery {
			return files[:i]
		}
	}
	return files
}

// Files yields the files that continue an index, each with its name. next returns the
// entry that the index needs, or 0 if it can begin anywhere. It is asked again for each file, because
// the one before may have ended early. Files stops at a gap, which a later listing may fill.
func Files(files []nodefiles.File, next func() synod.SeqNo) iter.Seq2[nodefiles.File, ledger.Name] {
	return func(yield func(nodefiles.File, ledger.Name) bool) {
		for _, f := range files {
			name := nameOf(f)
			needed := next()
			if name.End != 0 && name.End < needed {
				continue
			}
			if needed != 0 && name.Start > needed {
				return
			}
			if !yield(f, name) {
				return
			}
		}
	}
}

// Entries yields the entries of a file from next on, without those that are pruned. An error ends it. In a file
// that a node is still writing, that may be just an incomplete last entry.
func Entries(file io.ReaderAt, size int64, name ledger.Name, next synod.SeqNo) iter.Seq2[*ledger.Entry, error] {
	return entries(file, size, name, next, func() *ledger.Entry { return &ledger.Entry{} })
}

// EntriesInPlace is Entries for a caller that copies what it keeps: each entry overwrites the one before it.
func EntriesInPlace(file io.ReaderAt, size int64, name ledger.Name, next synod.SeqNo) iter.Seq2[*ledger.Entry, error] {
	e := &ledger.Entry{}
	return entries(file, size, name, next, func() *ledger.Entry { return e })
}

func entries(file io.ReaderAt, size int64, name ledger.Name, next synod.SeqNo, memory func() *ledger.Entry) iter.Seq2[*ledger.Entry, error] {
	return func(yield func(*ledger.Entry, error) bool) {
		scanner, err := ledger.NewScannerByName(file, size, name)
		if err != nil {
			yield(nil, err)
			return
		}
		for {
			e, err := scanner.NextInto(memory())
			switch {
			case errors.Is(err, io.EOF):
				return
			case err != nil:
				yield(nil, err)
				return
			case e.TxID.SeqNo < next, e.Pruned:
				continue
			}
			if !yield(e, nil) {
				return
			}
		}
	}
}

func nameOf(f nodefiles.File) ledger.Name {
	name, _ := ledger.ParseName(f.Name) // a source lists only ledger files
	return name
}
