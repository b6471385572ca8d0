package observer

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// erasedClaim finds how far the condition HistoryErased reaches (docs/reference/backups.md#erasure).
var erasedClaim = regexp.MustCompile(`^Entries written (?:before ([-\d]+ [:\d]+) UTC|up to transaction (\d+))`)

// dateSlack allows for a date in whole seconds.
const dateSlack = 2 * time.Second

// Cut tells the observer that members are about to let all writes so far go. It returns the last of them, and a time
// before which all others had ended.
func (o *Observer) Cut() (seqno uint64, at time.Time) {
	resume := o.Quiet()
	defer resume()
	at = time.Now()
	seqno = o.NewestWrite(at)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.cutAt = at
	return seqno, at
}

// CheckErasure returns an error if a status says that writes are erased, and a file has one of them, even if only
// encrypted. The claim must also cover the writes before cut. Those that a restore has dropped count like all others.
func (o *Observer) CheckErasure(ctx context.Context, s Status, cut time.Time) error {
	claim := s.Condition("HistoryErased")
	if claim.Status != "True" {
		return nil
	}
	erased, err := o.erasedBy(claim.Message, cut)
	if err != nil {
		return err
	}
	// The message then excepts another network's disks and backups, which the observer cannot tell from this one's.
	onlyNodes := strings.Contains(claim.Message, "has no record of the network")
	wanted := func(path string) bool { return !onlyNodes || strings.HasPrefix(path, "networks/") }
	o.reading.Lock()
	defer o.reading.Unlock()
	files, err := o.readFiles(ctx, wanted, !onlyNodes)
	for _, f := range files {
		marks := o.reader.marksOf(f.content)
		i := slices.IndexFunc(marks, func(mark string) bool { return erased[mark] })
		if i >= 0 {
			return fmt.Errorf("HistoryErased is True, but %s has %q: %s", f.path, marks[i], claim.Message)
		}
	}
	o.config.Logf("none of %d files has one of %d erased writes", len(files), len(erased))
	return err
}

// HasWrite reports whether the bytes of a file have a write that CheckErasure could find.
func (o *Observer) HasWrite(b []byte) bool {
	o.reading.Lock()
	defer o.reading.Unlock()
	return len(o.reader.marksOf(o.reader.read(b))) > 0
}

// erasedBy returns the marks of the writes that a message calls erased, and of those before a cut.
func (o *Observer) erasedBy(message string, cut time.Time) (map[string]bool, error) {
	reach := erasedClaim.FindStringSubmatch(message)
	if reach == nil {
		return nil, fmt.Errorf("HistoryErased does not say what is erased: %s", message)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	times := []time.Time{cut}
	date, err := time.Parse(time.DateTime, reach[1])
	if err == nil && len(o.evidence.wrongClocks) == 0 {
		times = append(times, date.Add(-dateSlack))
	}
	upTo, _ := strconv.ParseUint(reach[2], 10, 64) // 0 with a date
	for _, w := range o.writes {
		if w.seqno <= upTo && !o.mayBeLost(w) {
			times = append(times, w.began)
		}
	}
	before := slices.MaxFunc(times, time.Time.Compare)
	erased := map[string]bool{}
	for _, w := range o.everWritten {
		if w.at.Before(before) {
			erased[w.contents] = true
		}
	}
	return erased, nil
}
