package process

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"slices"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/store/ledger"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
)

const (
	// comparedMin is the number of bytes at the end of a ledger that are always compared completely.
	comparedMin = 64 << 20
	// endBytes is how much is compared of an old file. It has room for a signature.
	endBytes = 16 << 10
)

// committedFile is a ledger file that no longer changes.
type committedFile struct {
	path string // in a node's directory
	last synod.SeqNo
	size int64
}

func sizeOf(files []committedFile) (size int64) {
	for _, f := range files {
		size += f.size
	}
	return size
}

// oldFiles returns for how many of the first files it is enough to compare the end. The service is down during a
// restart, which therefore must not read the whole ledger. A node does not need the files before its snapshot to
// join, and later verifies them in the background, as the stopped node did.
func oldFiles(files []committedFile, snapshot synod.SeqNo) int {
	rest := sizeOf(files)
	for i, f := range files {
		rest -= f.size
		if f.last > snapshot || rest < comparedMin {
			return i
		}
	}
	return 0
}

// committedFiles lists a node's committed ledger files from the oldest on, up to the first gap.
// A joining node fetches what cannot be listed.
func committedFiles(home string) (files []committedFile) {
	names := committedIn(filepath.Join(home, "ledger"))
	slices.SortFunc(names, func(a, b ledger.Name) int { return cmp.Compare(a.Start, b.Start) })
	for i, n := range names {
		path := filepath.Join("ledger", n.String())
		info, err := os.Stat(filepath.Join(home, path))
		if err != nil || (i > 0 && n.Start != names[i-1].End+1) {
			break
		}
		files = append(files, committedFile{path, n.End, info.Size()})
	}
	return files
}

// unusedCopies finds for each of the target's files a stopped node's copy that no running node has, so that
// every replica keeps a copy of its own. The content must be the target's: the stopped node's may be damaged, or
// from before a recovery. The result ends at the first file without such a copy, because a node cannot join
// with a gap after its snapshot. old is the result of oldFiles, or 0.
func (h otherHomes) unusedCopies(ctx context.Context, wanted []committedFile, old int) (files []wholefile.Source) {
	meter := progress.Begin(ctx, "comparing ledger files", sizeOf(wanted))
	for n, f := range wanted {
		same := sameContent
		if n < old {
			same = sameEnd
		}
		if name, _ := ledger.ParseName(filepath.Base(f.path)); n < old && name.Pruned > 0 {
			same = sameLastEntry(name)
		}
		path := h.unusedCopy(f, same)
		if path == "" || ctx.Err() != nil {
			break
		}
		files = append(files, wholefile.Source{Path: path, As: filepath.Base(f.path), Immutable: true})
		meter.Add(f.size)
	}
	return files
}

// unusedCopy returns the path of one such copy, or "". The stopped nodes have the target's last file as their open
// file. That serves too, if the disk has no room for each new node to fetch the file.
func (h otherHomes) unusedCopy(f committedFile, same func(a, b io.ReaderAt, size int64) bool) string {
	for _, home := range h.stopped {
		if h.unused(home, f.path, f) && h.matches(home, f, same) {
			return filepath.Join(home, f.path)
		}
	}
	if takeover.HasRoom(h.target, f.size*int64(len(h.stopped)+1)) {
		return ""
	}
	name, _ := ledger.ParseName(filepath.Base(f.path))
	open := filepath.Join("ledger", ledger.Name{Start: name.Start}.String())
	for _, home := range h.stopped {
		if h.unused(home, open, f) && takeover.CompleteLike(filepath.Join(home, open), filepath.Join(h.target, f.path)) {
			return filepath.Join(home, open)
		}
	}
	return ""
}

// unused reports whether a stopped node has a file that no running node uses as its copy of f.
func (h otherHomes) unused(stopped, name string, f committedFile) bool {
	info, err := os.Lstat(filepath.Join(stopped, name))
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	return !slices.ContainsFunc(h.running, func(home string) bool {
		other, err := os.Stat(filepath.Join(home, f.path))
		return err == nil && os.SameFile(info, other)
	})
}

// sameContent reports whether two files of this size can be read, and are equal.
func sameContent(a, b io.ReaderAt, size int64) bool { return sameRange(a, b, 0, size) }

// sameEnd reports whether the entries of two committed files end with the same bytes. These are a signature over
// all earlier entries, so the files belong to the same history, and only damage can make them differ.
func sameEnd(a, b io.ReaderAt, size int64) bool {
	var end int64 // the file's header: where the table of positions begins
	err := binary.Read(io.NewSectionReader(a, 0, size), binary.LittleEndian, &end)
	return err == nil && end > 0 && end <= size && sameRange(a, b, max(end-endBytes, 0), end)
}

// sameLastEntry is sameEnd for pruned files with a name.
func sameLastEntry(name ledger.Name) func(a, b io.ReaderAt, size int64) bool {
	lastOf := func(r io.ReaderAt, size int64) []byte {
		for e, err := range (ledger.Excerpt{Count: 1}).ReadByName(r, size, name) {
			if err == nil {
				return e.Raw
			}
		}
		return nil
	}
	return func(a, b io.ReaderAt, size int64) bool {
		last := lastOf(a, size)
		return last != nil && bytes.Equal(last, lastOf(b, size))
	}
}

func sameRange(a, b io.ReaderAt, from, to int64) bool {
	step := min(256<<10, to-from)
	x, y := make([]byte, step), make([]byte, step)
	for at := from; at < to; at += step {
		n := min(step, to-at)
		_, errX := a.ReadAt(x[:n], at)
		_, errY := b.ReadAt(y[:n], at)
		if errX != nil || errY != nil || !bytes.Equal(x[:n], y[:n]) {
			return false
		}
	}
	return true
}

// matches reports whether a stopped node's file has the size of the target's, and passes a comparison with it.
func (h otherHomes) matches(stopped string, f committedFile, same func(a, b io.ReaderAt, size int64) bool) bool {
	own, err := os.Open(filepath.Clean(filepath.Join(stopped, f.path)))
	if err != nil {
		return false
	}
	defer own.Close() //nolint:errcheck // only read
	wanted, err := os.Open(filepath.Clean(filepath.Join(h.target, f.path)))
	if err != nil {
		return false
	}
	defer wanted.Close() //nolint:errcheck // only read
	info, err := own.Stat()
	return err == nil && info.Size() == f.size && same(own, wanted, f.size)
}
