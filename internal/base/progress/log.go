package progress

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A process that serves no requests yet can only tell its progress through its log.

// LogEvery is the least time between two lines of a log about progress.
const LogEvery = 2 * time.Second

// Log returns a context whose meters write lines for a log. Work that takes less than LogEvery writes
// none. A step that has a line gets another one at its end.
func Log(ctx context.Context, write func(line string)) context.Context {
	var mu sync.Mutex
	wrote, open := time.Now(), "" // open is the step of the last line, unless that was its end
	return Listen(ctx, func(s Status) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(wrote) < LogEvery && (!s.Complete() || s.Step != open) {
			return
		}
		if wrote, open = time.Now(), s.Step; s.Complete() {
			open = ""
		}
		write(fmt.Sprintf("Progress: %s (%d/%d)", s, s.Done, s.Total))
	})
}

// logLine matches a line of Log, alone or in a node's text format without a tag. The lines of applications
// have a tag.
const logLine = `^(?:[^[|]*\[info \] [^|]*\| )?Progress: ([\w ]{1,80}): [\w %.]+?( entries)?(?:, about (\w+) left)? \((\d{1,18})/(\d{1,18})\)\s*$`

// LastIn returns the last status that Log has written in a part of a log.
func LastIn(log []byte) (s Status, ok bool) {
	pattern := compiledLine()
	for _, line := range slices.Backward(strings.Split(string(log), "\n")) {
		if m := pattern.FindStringSubmatch(line); m != nil {
			s.Step, s.Entries = m[1], m[2] != ""
			s.Left, _ = time.ParseDuration(m[3])        // 0 without an estimate
			s.Done, _ = strconv.ParseInt(m[4], 10, 64)  // 18 digits fit
			s.Total, _ = strconv.ParseInt(m[5], 10, 64) // as above
			return s, true
		}
	}
	return s, false
}

var compiledLine = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(logLine) })

// beginningsMax is how often a process may begin a step. A start of a node has fewer than ten steps.
const beginningsMax = 32

// Follower tells whether a process advances, from the statuses in its log. The zero value is ready.
type Follower struct {
	last       Status
	beginnings int
}

// Advanced reports whether s is further than the previous status. A process that fails and begins again for
// ever does not advance.
func (f *Follower) Advanced(s Status) bool {
	began := s.Step != f.last.Step || s.Done < f.last.Done
	if began {
		f.beginnings++
	}
	further := began || s.Done > f.last.Done
	f.last = s
	return further && f.beginnings <= beginningsMax
}
