package entries

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"regexp"
	"slices"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
)

// ImportOptions say how the lines of a file become entries.
type ImportOptions struct {
	Format   Format
	Defaults wire.Entry // the collection of lines that name none, and tags for all
	Source   string     // the name by which the ledger knows the file; if empty, its first entry names it
	Finished bool       // nothing will be added to the input, although other options say that it grows
	Overlap  Overlap    // if empty, Import refuses an overlap, and Follow skips it
	Lookback int        // see LookbackDefault
	Rejects  *Rejects   // if nil, a bad line is an error
	Packed   bool       // many lines become one entry
	Warn     func(message string)

	LookbackChosen bool // by the user, so that it limits each search

	Encoding string // the code page of lines that are not UTF-8
	Table    logfile.Table

	// Preview gets the first entries of a table before its first import writes them. An error ends the import. It may be nil.
	Preview func(name string, contents []string) error

	// Set by Import and Follow:
	cache *lineCache
	ends  map[fingerprint]*writers // for the last line of each file, once a search has looked for it

	// Set by Follow:
	following, skipsByDefault bool
}

// Check returns the fault in options that a user has chosen for a number of inputs.
func (o *ImportOptions) Check(inputs int) error {
	_, known := formats[o.Format]
	_, err := logfile.FindCodePage(o.Encoding)
	switch {
	case err != nil:
		return fmt.Errorf("--encoding: %w", err)
	case o.Format != FormatCSV && (o.Table.HeaderLine != 0 || o.Table.Separator != "" || o.Table.Columns != nil):
		return errors.New("--header-line, --separator and --columns are only for --format csv")
	case !known:
		return fmt.Errorf("--format is %.40q: use entries, raw, jsonl, text, csv or json-array", o.Format)
	case !slices.Contains([]Overlap{"", OverlapRefuse, OverlapSkip, OverlapAppend, OverlapKeep}, o.Overlap):
		return fmt.Errorf("--overlap is %.40q: use keep, refuse, skip or append", o.Overlap)
	case o.Lookback < 1:
		return fmt.Errorf("--lookback is %d: use at least 1", o.Lookback)
	case inputs > 1 && o.Source != "" && o.strict():
		return errors.New("--source names one file of JSON lines: leave it out, or use --format jsonl for the files of a rotated log")
	}
	return cmp.Or(o.Table.Check(), Check(o.Defaults))
}

func (o *ImportOptions) jsonLines() bool { return formats[o.Format] == logfile.JSONLines }

// wholeFiles reports whether an input that is empty, is cut off or begins with NUL bytes is an error.
// Files of these formats do not grow, so such an input shows that a producer or a download has failed.
func (o *ImportOptions) wholeFiles() bool { return o.Format == FormatEntries || o.Format == FormatRaw }

// grows reports whether the user has said that an input may end within a line that is still being written.
func (o *ImportOptions) grows() bool {
	return !o.Finished && (o.following || o.Source != "" || o.Overlap == OverlapKeep)
}

// wholeSearch returns the number of lines among which an earlier import of an input is looked for. That import can
// have any age, so only the user limits the search.
func (o *ImportOptions) wholeSearch() int {
	if o.LookbackChosen {
		return o.Lookback
	}
	return math.MaxInt
}

// onlyCollection returns the collection of all lines, or nothing if a line can name any.
func (o *ImportOptions) onlyCollection() string {
	if o.Format == FormatEntries && o.Defaults.CollectionID == wire.DefaultCollection {
		return ""
	}
	return o.Defaults.CollectionID
}

// strict reports whether a file must fit the one source that its first entry or --source names.
// Such a file is not rotated, so one that does not fit was changed.
func (o *ImportOptions) strict() bool { return o.wholeFiles() && o.Overlap == "" }

// Imported is the result for one input.
type Imported struct {
	File        string `json:"file,omitempty"` // only if there are several
	Imported    uint64 `json:"imported"`
	Skipped     uint64 `json:"skipped"` // the ledger had these already
	Source      string `json:"source"`
	Rejected    uint64 `json:"rejected,omitempty"`    // bad lines, which this run or an earlier one has set aside
	WaitingLine int    `json:"waitingLine,omitempty"` // where the part begins that is still being written
}

// CheckSource checks the name of a source, with a plain error as Check has.
func CheckSource(name string) error {
	if err := wire.CheckName("source", name, wire.SourceIDMax); err != nil {
		return errors.New(refusal(err).Message)
	}
	return nil
}

// ImportFile is a file to import.
type ImportFile struct {
	Name string            // for messages
	Text *io.SectionReader // without what is added while the command runs

	Modified time.Time // zero for a pipe
}

// Import appends the entries of files that the ledger lacks, and calls done when those of a file are
// committed. Entries cannot be deleted, so it checks the lines of all files before it writes any.
func (l *Ledger) Import(ctx context.Context, files []ImportFile, o ImportOptions, done func(Imported) error) error {
	o.cache, o.ends = &lineCache{}, map[fingerprint]*writers{}
	checked := make([]*importFile, len(files))
	for i, file := range files {
		checked[i] = newImportFile(file, &o)
	}
	err := markRotated(checked, &o)
	if err != nil {
		return withAdvice(fmt.Errorf("nothing was imported: %w", err), "name the files of the log one by one, the oldest first")
	}
	for _, f := range checked {
		err := f.validate(ctx)
		if err != nil {
			return fmt.Errorf("nothing was imported: %s: %w", f.name, err)
		}
		o.ends[fingerprintOf(f.last.Entry)] = nil
	}
	var places map[*importFile]*resumption
	if o.Overlap == OverlapKeep {
		places, err = l.placeFiles(ctx, checked, &o)
		if err != nil {
			return withAdvice(fmt.Errorf("nothing was imported: %w", err), "run the command again")
		}
	}
	var before []*resumption
	for _, f := range checked {
		r := places[f]
		if r == nil {
			r = &resumption{importer: &importer{Ledger: l}, file: f}
		}
		r.before = before
		result, err := r.run(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if f.end.Sequence > 0 {
			before = append(before, r)
		}
		if len(files) > 1 {
			result.File = f.name
		}
		if err := done(result); err != nil {
			return err
		}
	}
	return nil
}

// rotatedSuffix is what a rotation adds to the name of a log: a number or a date.
var rotatedSuffix = regexp.MustCompile(`[.-]\d`)

// markRotated applies the rule that a command names the files of a log with the oldest first: a file is rotated if a later
// one has text. It refuses the order that a shell gives for app.log*, in which rotated files would be taken for new ones.
// Some programs number their files upwards, so the times must agree with the names.
func markRotated(files []*importFile, o *ImportOptions) error {
	if o.Source == "" && o.Overlap != OverlapKeep {
		return nil
	}
	named := map[string]*importFile{}
	live := 0
	for i, f := range files {
		for _, suffix := range rotatedSuffix.FindAllStringIndex(f.name, -1) {
			log := named[f.name[:suffix[0]]]
			if log != nil && !f.modified.After(log.modified) {
				return fmt.Errorf("%s is named before its rotated file %s", log.name, f.name)
			}
		}
		named[f.name] = f
		if f.text.Size() > 0 {
			live = i
		}
	}
	for _, f := range files[:live] {
		f.rotated = o.grows()
	}
	return nil
}

func newImportFile(file ImportFile, o *ImportOptions) *importFile {
	return &importFile{input: input{ImportOptions: o, name: file.Name}, text: &steadyFile{SectionReader: file.Text}, modified: file.Modified}
}

// run imports the file.
func (r *resumption) run(ctx context.Context) (Imported, error) {
	f := r.file
	// A file is empty after a rotation. With OverlapKeep, a copy has no source.
	if f.end.Sequence == 0 || (f.Overlap == OverlapKeep && r.source == "") {
		return f.result(f.Source, 0), nil
	}
	err := r.find(ctx)
	base := r.committed.Sequence
	if err == nil && !r.done() && base == 0 {
		err = r.checkOtherReading(ctx, r.source, &f.input, f.allRecords(ctx), r.reach())
	}
	if err == nil && !r.done() {
		err = r.commitRest(ctx)
	}
	if err != nil {
		committed := min(r.known+max(r.committed.Sequence, base)-base, f.end.Sequence)
		return Imported{}, withAdvice(err, fmt.Sprintf("at least %d of %d entries are committed. Run the command again to resume", committed, f.end.Sequence))
	}
	if f.oneArray && !r.done() {
		f.warn("its only line is a JSON array, which has become one entry. --format json-array makes an entry of each element")
	}
	return f.result(r.source, f.end.Sequence-r.known), nil
}

// withAdvice gives an error a hint, unless it has one.
func withAdvice(err error, resume string) error {
	if refusal(err).Status == http.StatusForbidden {
		resume = "ask an administrator for a role that may read and write, such as Contributor"
	}
	return hint.Add(err, cmp.Or(hint.Of(err), resume))
}

// commitRest writes the entries that are not known.
func (r *resumption) commitRest(ctx context.Context) error {
	began := time.Now()
	known := int64(r.known)             //nolint:gosec // at most the file's lines
	total := int64(r.file.end.Sequence) //nolint:gosec // likewise
	done := known
	at := r.committed
	err := r.file.eachBatch(progress.Unheard(ctx), r.last.record, func(entries []sourceEntry) error {
		if r.leaveOut != nil {
			entries = slices.DeleteFunc(entries, r.leaveOut.claim)
		}
		if len(entries) == 0 {
			return nil
		}
		err := r.file.preview(at, entries)
		if err != nil {
			return err
		}
		left := progress.Estimate(done-known, total-known, time.Since(began))
		progress.Report(ctx, progress.Status{Step: "importing", Done: done, Total: total, Left: left, Entries: true})
		done += int64(len(entries))
		at = chain(at, entries)
		return r.commit(ctx, &r.file.input, entries)
	})
	if err == nil && r.committed != at {
		err = shortened(at.Sequence, r.committed)
	}
	return err
}
