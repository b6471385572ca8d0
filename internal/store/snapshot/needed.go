package snapshot

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"synod"
	"synod/internal/store/ledger"
)

// Needed returns the seqno at or after which a snapshot must be, so that a node can start from these ledger files.
// Pruned files cannot be replayed, so that is the highest pruned seqno. It is 0 if no file is pruned.
//
// A whole file beside a pruned one changes nothing: a node may prefer the pruned one, or remove the whole one.
func Needed(files []ledger.Name) (seqno synod.SeqNo) {
	for _, name := range files {
		if !name.Ignored {
			seqno = max(seqno, name.Pruned)
		}
	}
	return seqno
}

// NeededIn is Needed for the files in some directories. A missing directory counts as empty.
func NeededIn(dirs ...string) (synod.SeqNo, error) {
	var files []ledger.Name
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, fmt.Errorf("list ledger: %w", err)
		}
		for _, e := range entries {
			name, _ := ledger.ParseName(e.Name())
			files = append(files, name)
		}
	}
	return Needed(files), nil
}
