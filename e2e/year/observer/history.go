package observer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ledgerFile matches the name of a file that Synod reads as a part of a ledger. Its groups are the first entry, and the
// one up to which it is pruned.
const ledgerFile = `ledger_(\d+)(?:-\d+(?:\.committed|\.pruned_(\d+)))?$`

// Place says which files Synod would use (docs/reference/files.md).
type Place struct {
	name       string
	files      *regexp.Regexp
	fromBucket bool
}

var (
	// OnNodes are the files of a network's nodes, and those that the server has saved for them. Disks that it has
	// set aside do not count.
	OnNodes = Place{"that the nodes use", regexp.MustCompile(`^networks/[^/]+/(?:nodes/\d+/)?ledger/(?:before_\d+/)?` + ledgerFile), false}
	// InBackups are the files of all stores.
	InBackups = Place{"of a backup", regexp.MustCompile(`^(?:backups/|` + inBucket + `).*/` + ledgerFile), true}
)

// CheckHistory wants each committed transaction that retention has not taken in a file of a place. Nodes rename and
// move files while they are read, so only what is missing several times counts.
func (o *Observer) CheckHistory(ctx context.Context, place Place) (err error) {
	const tries = 3
	o.mu.Lock()
	writes := slices.DeleteFunc(slices.Clone(o.writes), o.mayBeLost)
	o.mu.Unlock()
	o.reading.Lock()
	defer o.reading.Unlock()
	isUsed := func(path string) bool { return place.files.MatchString(path) && !o.isGivenUp(path) }
	found := history{stored: map[uint64]bool{}, marks: map[string]uint64{}}
	for range tries {
		var files []file
		files, err = o.readFiles(ctx, isUsed, place.fromBucket)
		if err != nil {
			continue
		}
		found.add(o.reader, files, place)
		err = o.lacking(found, writes, place)
		if err == nil {
			return nil
		}
	}
	return err
}

// isGivenUp reports whether the server has marked the disk with a ledger file, to set it aside later.
func (o *Observer) isGivenUp(path string) bool {
	disk, _, _ := strings.Cut(path, "/ledger/")
	mark, err := os.Stat(filepath.Join(o.config.Data, disk, "unread"))
	return err == nil && !mark.IsDir()
}

// history is what some ledger files have.
type history struct {
	stored map[uint64]bool   // the transactions, with those that a pruned file stands for
	marks  map[string]uint64 // the transaction of each
}

func (h history) add(r *reader, files []file, place Place) {
	for _, f := range files {
		name := place.files.FindStringSubmatch(f.path)
		first, _ := strconv.ParseUint(name[1], 10, 64)
		pruned, _ := strconv.ParseUint(name[2], 10, 64) // 0 for a whole file
		for seqno := first; seqno <= pruned; seqno++ {
			h.stored[seqno] = true
		}
		for _, e := range f.entries {
			if !e.isWhole {
				continue
			}
			h.stored[e.seqno] = true
			for _, mark := range r.open(e) {
				h.marks[mark] = e.seqno
			}
		}
	}
}

func (o *Observer) lacking(h history, writes []write, place Place) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	var newest uint64
	for _, w := range writes {
		if h.marks[w.contents] != w.seqno && !o.mayBeGone(w) {
			return fmt.Errorf("%q was committed in %s, and is in no file %s", w.contents, w.transaction, place.name)
		}
		newest = max(newest, w.seqno)
	}
	for seqno := uint64(1); seqno <= newest; seqno++ {
		if !h.stored[seqno] {
			return fmt.Errorf("transaction %d is in no file %s", seqno, place.name)
		}
	}
	return nil
}
