package check

import (
	"fmt"
	"os"
	"path/filepath"
	"sort"

	"synod"
	"synod/internal/store/ledger"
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
}

// List finds the chunks in the directories, in the order of their first entry. A file name
// that occurs several times counts once. List opens no file. skipped has the names that do
// not belong to a ledger file or are marked as ignored.
func List(dirs ...string) (chunks []Chunk, skipped []string, err error) {
	seen := map[string]bool{}
	for _, dir := range dirs {
		files, err := os.ReadDir(dir)
		if err != nil {
			return nil, nil, fmt.Errorf("list ledger: %w", err)
		}
		for _, f := range files {
			path := filepath.Join(dir, f.Name())
			name, ok := ledger.ParseName(f.Name())
			if !ok || name.Ignored || !f.Type().IsRegular() {
				skipped = append(skipped, path)
				continue
			}
			if seen[f.Name()] {
				continue
			}
			seen[f.Name()] = true
			info, err := f.Info()
			if err != nil {
				return nil, nil, fmt.Errorf("list ledger: %w", err)
			}
			chunks = append(chunks, Chunk{
				File: path, First: name.Start, Last: name.End, SizeBytes: info.Size(),
				Committed: name.Committed, Recovery: name.Recovery,
			})
		}
	}
	sort.SliceStable(chunks, func(i, j int) bool { return chunks[i].First < chunks[j].First })
	return chunks, skipped, nil
}
