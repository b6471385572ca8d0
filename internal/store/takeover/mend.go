package takeover

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"synod"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// checkedMax is the number of bytes that a search for substitutes reads completely, the newest first. The service is
// down meanwhile. Of older files only the last signature is checked, and nodes verify them later.
const checkedMax = 256 << 20

// Substitute is a file of another ledger directory that a ledger lacks, or has only with damage.
type Substitute struct {
	ledger.Chunk
	// As is its name in that ledger. The other node may have ended before it gave the file a committed name.
	As ledger.Name

	replaces string // the damaged file, or ""
}

// Mend links the Substitutes into the ledger directory of a new node.
func Mend(ctx context.Context, dir string, others []string, suspect bool) error {
	found, err := Substitutes(dir, others, suspect)
	if err != nil || len(found) == 0 {
		return err
	}
	var files []wholefile.Source
	for _, s := range found {
		if s.replaces != "" {
			err = wholefile.Remove(s.replaces)
		}
		if err != nil {
			return err
		}
		files = append(files, wholefile.Source{Path: s.File, As: s.As.String(), Immutable: true})
	}
	return wholefile.Gather(ctx, dir, files)
}

// Substitutes returns the files of other directories that fill the gaps of a ledger, the newest first. A node that has
// joined from a snapshot has such a gap until it has fetched the earlier files. If the ledger is suspect, its damaged
// files get substitutes too.
//
// The other directories can have entries that a recovery has dropped. So a file counts only if the file after it
// has signed its last entry, which is a signature over all earlier ones.
func Substitutes(dir string, others []string, suspect bool) (found []Substitute, err error) {
	own, _, err := ledger.List(dir)
	if err != nil {
		return nil, err
	}
	own = slices.DeleteFunc(own, func(c ledger.Chunk) bool { return c.Recovery && !c.Committed })
	if len(own) == 0 {
		return nil, nil
	}
	s := newSearch(append([]string{dir}, others...))
	next := own[len(own)-1]
	own = own[:len(own)-1]
	for next.First > 1 {
		var before ledger.Chunk
		if len(own) > 0 {
			before = own[len(own)-1]
		}
		// The name of an open file does not say where it ends.
		adjoins := before.File != "" && (before.Last+1 >= next.First || !before.Committed)
		var other Substitute
		switch {
		case !adjoins:
			other = s.before(next, func(c ledger.Chunk) bool { return c.First > before.Last })
		case suspect && before.Committed && !before.Recovery && !s.isIntact(before, before.Name()):
			other = s.before(next, func(c ledger.Chunk) bool { return c.First == before.First && c.File != before.File })
			other.replaces = before.File
		}
		if other.File != "" {
			found = append(found, other)
		}
		if other.File == "" || adjoins {
			if len(own) == 0 {
				break
			}
			own = own[:len(own)-1]
		}
		next = before
		if other.File != "" {
			next = other.Chunk
		}
	}
	return found, nil
}

// search has the files that can become substitutes.
type search struct {
	committed map[synod.SeqNo][]ledger.Chunk // by their last entry, the least pruned first
	open      []ledger.Chunk
	checked   int64 // bytes
}

func newSearch(dirs []string) *search {
	s := &search{committed: map[synod.SeqNo][]ledger.Chunk{}}
	var all []ledger.Chunk
	for _, dir := range withSkipped(dirs) {
		chunks, _, _ := ledger.List(dir) // a disk that cannot be read has nothing to offer
		all = append(all, chunks...)
	}
	// A pruned file needs a later snapshot, and a node prunes a whole one again.
	slices.SortStableFunc(all, func(a, b ledger.Chunk) int { return cmp.Compare(a.Pruned, b.Pruned) })
	for _, c := range all {
		if c.Committed {
			s.committed[c.Last] = append(s.committed[c.Last], c)
		} else {
			s.open = append(s.open, c)
		}
	}
	return s
}

// withSkipped adds the directories into which nodes have moved their files when they caught up from a snapshot.
func withSkipped(dirs []string) []string {
	all := slices.Clone(dirs)
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // the caller lists dir too
		for _, e := range entries {
			if e.IsDir() && strings.HasPrefix(e.Name(), ledger.BeforePrefix) {
				all = append(all, filepath.Join(dir, e.Name()))
			}
		}
	}
	return all
}

// before returns an intact file that fits, and that next continues; the zero value if there is none.
func (s *search) before(next ledger.Chunk, fits func(ledger.Chunk) bool) Substitute {
	last := next.First - 1
	signed, ok := signedLeaf(next, last)
	for _, c := range slices.Concat(s.committed[last], s.open) {
		name := ledger.Name{Start: c.First, End: last, Pruned: c.Pruned, Committed: true}
		if ok && c.First <= last && fits(c) && endsWith(c, name, signed) && s.isIntact(c, name) {
			return Substitute{Chunk: c, As: name}
		}
	}
	return Substitute{}
}

// isIntact reports whether a file is sound under a committed name, as far as checkedMax allows a check.
func (s *search) isIntact(c ledger.Chunk, name ledger.Name) bool {
	if s.checked > checkedMax && c.Committed {
		return reads(c, func(io.ReaderAt) bool { return true })
	}
	intact := reads(c, func(f io.ReaderAt) bool { return !IsDamaged(f, c.SizeBytes, name) })
	if intact {
		s.checked += c.SizeBytes
	}
	return intact
}

// signedLeaf returns the leaf that the first signature of a file has for an earlier entry.
func signedLeaf(c ledger.Chunk, seqno synod.SeqNo) (leaf [32]byte, ok bool) {
	ok = reads(c, func(f io.ReaderAt) bool {
		signature, err := firstSignature(f, c)
		if err != nil {
			return false
		}
		tree, err := signature.Tree()
		if err == nil {
			leaf, err = tree.Leaf(uint64(seqno))
		}
		return err == nil
	})
	return leaf, ok
}

func firstSignature(f io.ReaderAt, c ledger.Chunk) (*ledger.Entry, error) {
	if c.Committed {
		return ledger.FirstSignature(f, c.SizeBytes, c.Name())
	}
	s, err := ledger.NewScanner(f, c.SizeBytes, c.First)
	for err == nil {
		var e *ledger.Entry
		e, err = s.Next()
		if err == nil && e.IsSignature() {
			return e, nil
		}
	}
	return nil, err
}

func endsWith(c ledger.Chunk, name ledger.Name, leaf [32]byte) bool {
	return reads(c, func(f io.ReaderAt) bool {
		for e, err := range (ledger.Excerpt{Count: 1}).ReadByName(f, c.SizeBytes, name) {
			return err == nil && e.Leaf() == leaf
		}
		return false
	})
}

// reads returns the result of a test of a file, or false if the file does not open.
func reads(c ledger.Chunk, test func(io.ReaderAt) bool) bool {
	f, err := hostfile.Open(c.File, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer f.Close() //nolint:errcheck // only read
	return test(f)
}
