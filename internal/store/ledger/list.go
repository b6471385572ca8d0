package ledger

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"synod"
)

// Chunk is one file of a ledger.
type Chunk struct {
	File      string      `json:"file"`
	First     synod.SeqNo `json:"first"`
	Last      synod.SeqNo `json:"last"` // last entry; 0 if the file has none
	SizeBytes int64       `json:"size_bytes"`
	Committed bool        `json:"committed"` // according to the file name
	Complete  bool        `json:"complete"`  // has its positions table
	Recovery  bool        `json:"recovery"`  // written by a recovery that did not finish
	// Pruned is the seqno up to which the file has only kept entries, or 0. Such a file is Committed.
	Pruned synod.SeqNo `json:"pruned,omitempty"`
	// Copies are the committed files with the same name in later directories.
	Copies []string `json:"-"`
}

// Name returns the parts of the file's name.
func (c Chunk) Name() Name {
	name, _ := ParseName(filepath.Base(c.File))
	return name
}

// List finds the chunks in the directories, in the order of their first entry. It opens no file, and does not look
// for gaps. skipped has all that is not part of the ledger: other names, files that are marked as ignored, links,
// and files whose place another takes.
func List(dirs ...string) (chunks []Chunk, skipped []string, err error) {
	var paths []string
	for _, dir := range dirs {
		files, err := os.ReadDir(dir)
		if err != nil {
			return nil, nil, fmt.Errorf("list ledger: %w", err)
		}
		for _, f := range files {
			path := filepath.Join(dir, f.Name())
			if f.Type().IsRegular() {
				paths = append(paths, path)
			} else {
				skipped = append(skipped, path)
			}
		}
	}
	chunks, others := chunksAmong(paths)
	for i := range chunks {
		info, err := os.Lstat(chunks[i].File)
		if err != nil {
			return nil, nil, fmt.Errorf("list ledger: %w", err)
		}
		chunks[i].SizeBytes = info.Size()
	}
	return chunks, append(skipped, others...), nil
}

// chunksAmong chooses the files of a ledger by their names. Of several that begin with the same entry, the first
// with the lowest rank counts, and of those the least pruned.
// Committed files with different ends are all kept, so that their reader finds the overlap.
func chunksAmong(paths []string) (chunks []Chunk, skipped []string) {
	var all []Chunk
	for _, path := range paths {
		name, ok := ParseName(filepath.Base(path))
		if !ok || name.Ignored {
			skipped = append(skipped, path)
			continue
		}
		all = append(all, Chunk{File: path, First: name.Start, Last: name.End, Committed: name.Committed, Recovery: name.Recovery, Pruned: name.Pruned})
	}
	slices.SortStableFunc(all, func(a, b Chunk) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Last, b.Last), cmp.Compare(a.Pruned, b.Pruned))
	})
	for _, c := range all {
		last := len(chunks) - 1
		switch {
		case last < 0 || chunks[last].First != c.First:
			chunks = append(chunks, c)
		case c.rank() != rankCommitted, c.Last == chunks[last].Last && c.Pruned != chunks[last].Pruned:
			skipped = append(skipped, c.File)
		case c.Last == chunks[last].Last:
			chunks[last].Copies = append(chunks[last].Copies, c.File)
		default:
			chunks = append(chunks, c)
		}
	}
	return chunks, skipped
}

// The order in which a node prefers files.
const (
	rankCommitted = iota
	rankOpen
	rankRecovery
)

func (c Chunk) rank() int {
	switch {
	case c.Recovery:
		return rankRecovery
	case c.Committed:
		return rankCommitted
	}
	return rankOpen
}

// OnlyCommitted returns the committed chunks, without those of an unfinished recovery.
func OnlyCommitted(chunks []Chunk) []Chunk {
	return slices.DeleteFunc(slices.Clone(chunks), func(c Chunk) bool { return c.rank() != rankCommitted })
}

// Follows returns a *CorruptError unless the chunk continues a ledger whose last file is before. before.Last must
// be that file's last entry.
func (c Chunk) Follows(before Chunk) error {
	bad := &CorruptError{File: c.File}
	switch {
	case c.First > before.Last+1:
		bad.Reason = fmt.Sprintf("entries %d to %d are missing before this file", before.Last+1, c.First-1)
		bad.Hint = "name all directories of the ledger, or restore the files with these entries from a backup or another node"
	case c.First <= before.Last:
		bad.Reason = fmt.Sprintf("entries %d to %d overlap with %s", c.First, min(before.Last, cmp.Or(c.Last, before.Last)), before.File)
		bad.Hint = "a file was renamed, or these files are from different ledgers: verify each copy on its own"
	case c.Committed && !before.Committed:
		bad.Reason = "committed, but the file before it is not"
		bad.Hint = "these files are from different nodes or times: verify each copy on its own"
	default:
		return nil
	}
	return bad
}
