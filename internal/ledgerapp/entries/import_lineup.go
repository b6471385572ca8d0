package entries

import (
	"context"
	"slices"
	"time"

	"synod/internal/ledgerapp/wire"
)

// lineUp is a source for each of the first files.
type lineUp []knownFile

// lineUps returns the ways in which the first files can be the log's newest, the longest way first.
func (g *rotatedLog) lineUps(files []*namedFile) (ways []lineUp) {
	for first := range g.newest {
		ways = append(ways, g.newest[first:])
	}
	var earlier lineUp // these come before the log's first file
	for _, f := range files {
		if f.earlier.name == "" || uint64(len(g.newest)) < g.count {
			break
		}
		earlier = append(earlier, f.earlier)
		if g.count == 0 {
			ways = nil
		}
		ways = slices.Insert(ways, 0, slices.Concat(earlier, g.newest))
	}
	ways = slices.DeleteFunc(ways, func(way lineUp) bool { return !g.fits(way, files) })
	regular := slices.DeleteFunc(slices.Clone(ways), func(way lineUp) bool { return way.needsLateWrite(files) })
	if len(regular) > 0 {
		return regular
	}
	return ways
}

// needsLateWrite reports whether a way takes a few equal lines for the sign that a program has written to its file after
// the rotation. Any other way is likelier. A last line that has waited for its line end is no such write.
func (way lineUp) needsLateWrite(files []*namedFile) bool {
	for i, source := range way[:len(way)-1] {
		f := files[i]
		grown := source.state != f.end && source.state != f.lineEnded && source != f.earlier
		if grown && f.different(source.state) < runMax {
			return true
		}
	}
	return false
}

func (g *rotatedLog) fits(way lineUp, files []*namedFile) bool {
	if len(way) > len(files) {
		return false
	}
	for i, source := range way {
		f := files[i]
		if !f.continues(source) {
			return false
		}
		longest := f.longestStart(g.newest, nil).state
		if longest.Sequence > source.state.Sequence && f.different(longest) >= innerRunMax {
			return false
		}
	}
	return true
}

// choose returns the longest way. If the files repeat each other, the log may have been rotated more often than
// that way says, and only their times can tell.
func (g *rotatedLog) choose(ctx context.Context, ways []lineUp, files []*namedFile) (lineUp, error) {
	if len(ways) == 0 {
		return nil, nil
	}
	longest := ways[0]
	// That the oldest file begins like the newest source is usual with a banner.
	ways = slices.DeleteFunc(ways, func(way lineUp) bool { return len(way) == 1 && len(longest) > 2 })
	if len(ways) == 1 {
		return longest, nil
	}
	im, err := g.openSource(ctx, longest[0].name)
	if err != nil {
		return nil, err
	}
	written, err := im.lastWrite(ctx, files[0].collection, files[0].Lookback)
	if err != nil {
		return nil, err
	}
	files[0].warn("the files of this log repeat each other, so their times decide which lines are new. " +
		"Lines can be stored twice, or be missed if a clock is wrong. A time in each line would prevent that")
	for _, way := range ways {
		if written.IsZero() || !way.hidesChange(files, written) {
			return way, nil
		}
	}
	return ways[len(ways)-1], nil
}

// warnOfLoneFile warns if the only file of a command may be the next one of its log, although it begins with all
// lines of the newest source. If it goes on after them, nothing tells it from a file that has grown.
func (g *rotatedLog) warnOfLoneFile(ctx context.Context, way lineUp, files []*namedFile) error {
	f, source := files[0], way[0]
	doubt := ""
	switch {
	case source.state.Sequence > 1 && f.different(source.state) == 1:
		doubt = "they are all equal"
	case source.state.Sequence > 0 && source.state != f.end:
		doubt = "a new file can begin with them too"
	case source.state == f.end && f.unfinished == nil && f.rejected == 0 && !f.modified.IsZero():
		im, err := g.openSource(ctx, source.name)
		if err != nil {
			return err
		}
		written, err := im.lastWrite(ctx, f.collection, min(wire.PageMax, f.Lookback))
		if err != nil {
			return err
		}
		if !written.IsZero() && way.hidesChange(files, written) {
			doubt = "the file was written after their import, and has no new line"
		}
	}
	if doubt != "" {
		f.warn("the lines up to line %d are skipped, but %s. If the log was rotated, name the rotated file before this one",
			f.starts[source.state].line, doubt)
	}
	return nil
}

// hidesChange reports whether a file was changed after a time, but has no new lines.
func (way lineUp) hidesChange(files []*namedFile, after time.Time) bool {
	for i, source := range way {
		if source.state == files[i].end && files[i].modified.After(after) {
			return true
		}
	}
	return false
}

// stray returns the source of a file that no way has a place for, or none. Two logs can share their numbers by
// mistake, and files can be named in a wrong order. Neither may store all lines again in each run.
func (g *rotatedLog) stray(f *namedFile, way lineUp, taken map[string]bool) knownFile {
	source := f.longestStart(g.newest, taken)
	different := f.different(source.state)
	if different >= innerRunMax || (len(way) == 0 && (different > 1 || source.state == f.end)) {
		f.warn("it is taken for a file that was imported, although that one had another place in the log. " +
			"Name all files of a log, the oldest first, and give each log its own --source")
		return source
	}
	expected := g.origin == originMixed || len(way) == 0 || f.different(f.earlier.state) >= runMax
	if f.earlier.name != "" && !taken[f.earlier.name] && expected {
		f.warn("it is taken for a file that was imported without --overlap keep, although a file before it was not")
		return f.earlier
	}
	return knownFile{}
}
