package process

import (
	"encoding/binary"
	"slices"
	"testing"

	"synod"
)

func TestOldFilesAreBeforeTheSnapshotAndTheNewestBytes(t *testing.T) {
	var files []committedFile
	for last := synod.SeqNo(10); last <= 100; last += 10 {
		files = append(files, committedFile{last: last, size: comparedMin / 2})
	}
	for snapshot, want := range map[synod.SeqNo]int{0: 0, 30: 3, 35: 3, 100: 8} {
		if got := oldFiles(files, snapshot); got != want {
			t.Errorf("snapshot at %d: got %d old files, want %d", snapshot, got, want)
		}
	}
}

func TestAnOldFileIsComparedByItsSizeAndLastSignature(t *testing.T) {
	const name, table = "ledger/ledger_1-9.committed", 3 * endBytes
	content := make([]byte, 2*table)
	binary.LittleEndian.PutUint64(content, table)
	changed := func(at int) []byte {
		other := slices.Clone(content)
		other[at] ^= 0xff
		return other
	}
	for what, c := range map[string]struct {
		content      []byte
		asOld, asNew int // files that are taken
	}{
		"equal":             {content, 1, 1},
		"another signature": {changed(table - 1), 0, 0},
		"a damaged header":  {changed(7), 0, 0},
		"cut":               {content[:len(content)-1], 0, 0},
		"a damaged entry":   {changed(endBytes), 1, 0},
	} {
		homes := otherHomes{target: t.TempDir(), stopped: []string{t.TempDir()}}
		putFiles(t, homes.target, map[string]string{name: string(content)})
		putFiles(t, homes.stopped[0], map[string]string{name: string(c.content)})
		for old, want := range []int{c.asNew, c.asOld} {
			if got := homes.unusedCopies(t.Context(), committedFiles(homes.target), old); len(got) != want {
				t.Errorf("%s, %d old files: got %v, want %d files", what, old, got, want)
			}
		}
	}
}
