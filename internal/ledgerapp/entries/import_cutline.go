package entries

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/entries/logfile"
)

// A run that takes a file for complete stores a last line without a line end. If the file is a log after all, it no
// longer begins with the entries of its source, so it seems new, and all its lines would be stored again.

// checkIsNew refuses such a file. files are all that the command names.
func (g *rotatedLog) checkIsNew(ctx context.Context, f *namedFile, files []*namedFile) error {
	recent := g.newest[max(0, len(g.newest)-len(files)):]
	for _, source := range slices.Concat(f.byText, recent) {
		isContinued := slices.ContainsFunc(files, func(other *namedFile) bool { return other.continues(source) })
		var err error
		switch lines := source.state.Sequence; {
		case isContinued:
		case lines == f.end.Sequence+1:
			err = f.checkUnendedLine(ctx, source)
		case lines > 1 && lines <= f.end.Sequence: // one line is no sign: the first lines of two files can be 1 and 10
			err = g.checkGrownLine(ctx, f, source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkUnendedLine fails if a source ends with the file's last line, which this run leaves out.
func (f *namedFile) checkUnendedLine(ctx context.Context, source knownFile) error {
	waits := f.unfinished != nil && errors.Is(f.unfinished, logfile.ErrNoLineEnd)
	mayBeSetAside := f.rotated && f.rejected > 0
	if !waits && !mayBeSetAside {
		return nil
	}
	finished := *f.ImportOptions
	finished.Finished = true
	whole := &importFile{input: input{ImportOptions: &finished, name: f.name}, text: f.text}
	last, err := whole.readAs(ctx, 0, source.state)
	if err != nil || last.after != source.state {
		return err
	}
	return hint.Add(fmt.Errorf("an earlier run has taken line %d for whole, although it has no line end", last.line),
		"add the line end to the file. If nobody writes any of the named files, you can pass --finished instead")
}

// checkGrownLine fails if a source ends with the start of one of the file's lines.
func (g *rotatedLog) checkGrownLine(ctx context.Context, f *namedFile, source knownFile) error {
	last, err := f.readAs(ctx, 0, source.state)
	if err != nil {
		return err
	}
	im, err := g.openSource(ctx, source.name)
	if err != nil {
		return err
	}
	r := &resumption{importer: im, file: f.importFile}
	return r.checkCutLine(ctx, last, f.Lookback)
}
