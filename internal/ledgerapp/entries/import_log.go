package entries

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// This file finds the sources for OverlapKeep. The ledger numbers the files of a log, and each number is a source.
// The user names the files in the same order, so the newest sources must be the starts of the first files. The
// other files are new, whatever their text is.

// strayFilesMax is the number of older sources in which a file is looked for, if it is named out of its order.
const strayFilesMax = 16

// knownFile is a source as it was before this run.
type knownFile struct {
	name  string
	state wire.Source
	seqno synod.SeqNo // of its last entry, or 0
}

// origin says whether a log's first run has found files of an import without OverlapKeep. Only their text identifies
// such files, so later runs look for them only where that run has. It is a part of the sources' names.
type origin string

const (
	originNew       origin = "new"
	originContinued origin = "continued" // they came before all other files
	originMixed     origin = "mixed"
)

func findOrigin(files []*namedFile) origin {
	found := originNew
	for i, f := range files {
		switch {
		case f.earlier.name == "":
		case i > 0 && files[i-1].earlier.name == "":
			return originMixed
		default:
			found = originContinued
		}
	}
	return found
}

// rotatedLog is the files of one log in the ledger.
type rotatedLog struct {
	*Ledger
	id     []byte
	count  uint64      // of its files
	newest []knownFile // the oldest of them first
	origin origin
}

// findLog returns the log to continue, with a count of 1, or else a new one. Without --source, each user has a log.
// A renewal changes the user's ID, so the log can have an earlier ID in its name.
func (l *Ledger) findLog(ctx context.Context, o *ImportOptions) (*rotatedLog, error) {
	users := []string{""}
	if o.Source == "" {
		users = l.ownIDs()
	}
	logOf := func(user string, from origin) *rotatedLog {
		id := wire.AppendFields(nil, "log", user, o.Source, o.Defaults.CollectionID)
		return &rotatedLog{Ledger: l, id: wire.AppendFields(id, wire.SortTags(o.Defaults.Tags)...), origin: from}
	}
	for _, user := range users {
		for _, from := range []origin{originContinued, originMixed, originNew} {
			g := logOf(user, from)
			first, err := l.knownFile(ctx, g.sourceName(1))
			if err != nil {
				return nil, err
			}
			if first.state.Sequence > 0 {
				g.count = 1
				return g, nil
			}
		}
	}
	return logOf(users[0], originNew), nil
}

// openLog counts the files of a log, and reads the sources of the last ones.
func (l *Ledger) openLog(ctx context.Context, o *ImportOptions, last uint64) (*rotatedLog, error) {
	g, err := l.findLog(ctx, o)
	if err != nil {
		return nil, err
	}
	missing := uint64(0) // a number without a file, once one is found
	for g.count > 0 && missing != g.count+1 {
		number := 2*g.count + 1
		if missing > 0 {
			number = (g.count + missing) / 2
		}
		file, err := l.knownFile(ctx, g.sourceName(number))
		switch {
		case err != nil:
			return nil, err
		case file.state.Sequence == 0:
			missing = number
		case number > wire.SourcesMax:
			return nil, errors.New("the node claims more files of this log than a ledger can have")
		default:
			g.count = number
		}
	}
	for number := g.count - min(g.count, last) + 1; number <= g.count; number++ {
		file, err := l.knownFile(ctx, g.sourceName(number))
		if err != nil {
			return nil, err
		}
		g.newest = append(g.newest, file)
	}
	return g, nil
}

func (l *Ledger) knownFile(ctx context.Context, name string) (knownFile, error) {
	im, err := l.openSource(ctx, name)
	return knownFile{name, im.committed, im.seqno}, err
}

// sourceName names a file of the log. Ledgers store these names, so the rule must never change.
func (g *rotatedLog) sourceName(number uint64) string {
	return "import:" + sha256hex.Sum(wire.AppendFields(slices.Clone(g.id), string(g.origin), strconv.FormatUint(number, 10)))
}

// nextFile returns the source for a new file.
func (g *rotatedLog) nextFile() knownFile {
	g.count++
	return knownFile{name: g.sourceName(g.count)}
}

// namedFile is a file of the command, with the sources that it may continue.
type namedFile struct {
	*importFile
	starts  map[wire.Source]sourceEntry // the states of those whose entries it begins with, and the last of them
	byText  []knownFile                 // those that its first entries name
	earlier knownFile                   // the one of an import without OverlapKeep, if it has one
}

func (f *namedFile) continues(source knownFile) bool {
	_, found := f.starts[source.state]
	return found
}

// compare finds out which sources the file begins with, in at most one pass.
func (f *namedFile) compare(ctx context.Context, sources []knownFile) error {
	f.starts = map[wire.Source]sourceEntry{}
	wanted := map[wire.Source]bool{}
	longest := uint64(0)
	for _, source := range sources {
		wanted[source.state] = true
		if source.state.Sequence < f.end.Sequence {
			longest = max(longest, source.state.Sequence)
		}
	}
	if wanted[f.end] {
		f.starts[f.end] = f.last
	}
	if longest == 0 {
		return nil
	}
	var at wire.Source
	return f.eachBatch(ctx, 0, func(entries []sourceEntry) error {
		at = chain(at, entries)
		for _, s := range entries {
			if wanted[s.after] {
				f.starts[s.after] = s
			}
		}
		if at.Sequence >= longest {
			return errEnough
		}
		return nil
	})
}

// longestStart returns the longest of the sources that the file continues, and that no other file has.
func (f *namedFile) longestStart(sources []knownFile, taken map[string]bool) (best knownFile) {
	for _, source := range sources {
		if f.continues(source) && !taken[source.name] && source.state.Sequence >= best.state.Sequence {
			best = source
		}
	}
	return best
}

// describe compares a file with the log's sources, and with those that its first entries name.
func (g *rotatedLog) describe(ctx context.Context, file *importFile, taken map[string]bool) (*namedFile, error) {
	f := &namedFile{importFile: file}
	for _, name := range f.sourceNames() {
		if g.count > 0 && g.origin == originNew {
			break
		}
		source, err := g.knownFile(ctx, name)
		if err != nil {
			return nil, err
		}
		if source.state.Sequence == 0 && name != f.Source {
			break
		}
		f.byText = append(f.byText, source)
	}
	if err := f.compare(ctx, slices.Concat(f.byText, g.newest)); err != nil {
		return nil, err
	}
	earlier := f.longestStart(f.byText, taken)
	if earlier.name == "" {
		return f, nil
	}
	if f.Source == "" { // all users share these names. With a Source, checkWriter refuses another user
		writer, err := g.otherWriter(ctx, &f.input, earlier.name, f.starts[earlier.state])
		if err != nil || writer != "" {
			return f, err
		}
	}
	f.earlier = earlier
	taken[earlier.name] = true
	return f, nil
}

// withoutPartialCopies returns the files that count. While a file is compressed, the log has it twice.
func withoutPartialCopies(all []*importFile) (files []*importFile) {
	for _, f := range all {
		if f.cutOff() {
			f.unfinished = &logfile.UnfinishedError{Line: 1, Reason: f.unfinished.Reason}
			f.end = wire.Source{}
		}
	}
	for _, f := range all {
		compressed := slices.ContainsFunc(all, func(other *importFile) bool { return other.name == f.name+".gz" && other.end == f.end })
		if f.end.Sequence > 0 && !compressed {
			files = append(files, f)
		}
	}
	return files
}

// placeFiles returns the source of each file that counts, and where its new entries begin.
func (l *Ledger) placeFiles(ctx context.Context, all []*importFile, o *ImportOptions) (map[*importFile]*resumption, error) {
	g, err := l.openLog(ctx, o, uint64(len(all))+strayFilesMax)
	if err != nil {
		return nil, err
	}
	var files []*namedFile
	taken := map[string]bool{}
	for _, file := range withoutPartialCopies(all) {
		f, err := g.describe(ctx, file, taken)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	if g.count == 0 {
		g.origin = findOrigin(files)
	}
	way, err := g.choose(ctx, g.lineUps(files), files)
	if err != nil {
		return nil, err
	}
	if len(all) == 1 && len(way) == 1 {
		if err := g.warnOfLoneFile(ctx, way, files); err != nil {
			return nil, err
		}
	}
	clear(taken)
	for _, source := range way {
		taken[source.name] = true
	}
	// If no file continues the log's newest source, the log may have the first new file in another reading.
	var unmatched knownFile
	if len(way) == 0 && len(g.newest) > 0 {
		unmatched = g.newest[0]
	}
	places := map[*importFile]*resumption{}
	for i, f := range files {
		var source knownFile
		if i < len(way) {
			source = way[i]
		} else {
			source = g.stray(f, way, taken)
		}
		var suspect knownFile
		if source.name == "" {
			err = g.checkIsNew(ctx, f, files)
			source = g.nextFile()
			suspect, unmatched = unmatched, knownFile{} // the later files are newer than this one
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.name, err)
		}
		taken[source.name] = true
		im := &importer{Ledger: l, source: source.name, committed: source.state}
		places[f.importFile] = &resumption{
			importer: im, file: f.importFile, known: source.state.Sequence, last: f.starts[source.state],
			numbered: source != f.earlier, suspect: suspect,
		}
	}
	return places, nil
}

// warnOfEqualLines looks for the new lines in the ledger: a new file may be a copy, and an import without OverlapKeep may
// have continued in another source.
func (r *resumption) warnOfEqualLines(ctx context.Context) error {
	if r.done() || (r.known > 0 && r.numbered) {
		return nil
	}
	// This is a second reader, since the source must stay as it was when the files were placed.
	now, err := r.openSource(ctx, r.source)
	if err != nil {
		return err
	}
	w, err := now.window(ctx, &r.file.input, r.file.collection, r.last)
	if err != nil {
		return err
	}
	c := &comparison{window: w}
	if err := r.addNew(ctx, c); err != nil {
		return err
	}
	r.file.warnOfHead(c.head)
	r.file.warnOfLater(c, false)
	return nil
}
