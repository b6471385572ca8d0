package entries

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"net/http"
	"net/url"
	"os"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/base/words"
	"synod/internal/ledgerapp/entries/logfile"
	"synod/internal/ledgerapp/wire"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/store/filelock"
	"synod/internal/store/wholefile"
	"synod/internal/verify/report"
)

const (
	otherFile   = "the file is unchanged. Export to a new one"
	sameOptions = "pass the same options, or export to a new file"
)

var errNoExport = hint.Add(errors.New("it is not an export, or another program has changed it"), otherFile)

// toFile creates an export, or continues it.
func (x *exporter) toFile(ctx context.Context, name string) error {
	err := wholefile.Create(name, nil, 0o600)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return cmp.Or(err, fmt.Errorf("%s is not a regular file: pass - for standard output", name))
	}
	f, err := filelock.TryLock(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer f.Close()
	if err := refuseCompressed(f); err != nil {
		return fmt.Errorf("cannot continue %s: %w", name, err)
	}
	x.positionFile = name + positionSuffix
	resume := x.resumeLines
	if x.Complete {
		resume = x.resumeParts
	}
	size, err := resume(ctx, progress.Begin(ctx, "reading the file", info.Size()).Reader(f))
	if err != nil {
		return fmt.Errorf("cannot continue %s: %w", name, err)
	}
	if size == 0 && info.Mode().Perm() != 0o600 {
		if err := f.Chmod(0o600); err != nil {
			return err
		}
	}
	out := &replacer{file: f, kept: size}
	err = x.run(ctx, out)
	if err == nil {
		err = out.cut()
	}
	err = cmp.Or(err, f.Sync()) // also after a failure: the next run continues from these lines
	if err == nil {
		x.noPosition = x.savePosition(ctx)
	}
	if x.added > 0 {
		return hint.Add(err, cmp.Or(hint.Of(err), "run the command again to resume"))
	}
	return err
}

// refuseCompressed fails for a gzip file. It leaves the file's position as it is.
func refuseCompressed(f io.ReaderAt) error {
	_, compressed, err := logfile.Unpack(io.NewSectionReader(f, 0, math.MaxInt64))
	if compressed {
		return hint.Add(errors.New("it is compressed with gzip"), "the file is unchanged. Decompress it with gunzip and export to the result, or export to a new file")
	}
	return err
}

// replacer writes after the part of a file that is kept. Until its first write, the file is unchanged.
type replacer struct {
	file  *os.File
	kept  int64
	isCut bool
}

func (r *replacer) cut() error {
	if r.isCut {
		return nil
	}
	r.isCut = true
	if _, err := r.file.Seek(r.kept, io.SeekStart); err != nil {
		return err
	}
	return r.file.Truncate(r.kept)
}

func (r *replacer) Write(text []byte) (int, error) {
	if err := r.cut(); err != nil {
		return 0, err
	}
	return r.file.Write(text)
}

// How the lines of an export begin.
const (
	originStart   = `{"export":{"ledger":"`
	entryStart    = `{"collectionId":"`
	manifestStart = `{"manifest":{"query":{`
)

// beginsLike reports whether a line, which may be cut off anywhere, has this start.
func beginsLike(text []byte, start string) bool {
	n := min(len(text), len(start))
	return string(text[:n]) == start[:n]
}

// exactLines returns a scanner for the lines of a file, each with its line feed if it has one.
func exactLines(ctx context.Context, in io.Reader) *bufio.Scanner {
	scanner := bufio.NewScanner(in)
	scanner.Buffer(make([]byte, 64<<10), lineMax)
	scanner.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n, _, _ := bufio.ScanLines(data, atEOF)
		if n == 0 {
			return 0, nil, ctx.Err()
		}
		return n, data[:n], nil
	})
	return scanner
}

// resumeLines checks that a file is the start of this export, and returns the size of its complete lines.
func (x *exporter) resumeLines(ctx context.Context, in io.Reader) (size int64, _ error) {
	scanner := exactLines(ctx, in)
	var last []byte
	var entries int64
	for scanner.Scan() {
		text := scanner.Bytes()
		start := originStart
		if x.kept > 0 {
			start = entryStart
			text = bytes.TrimRight(text, "\x00") // what a power failure can leave at the end
		}
		// The caller cuts off an incomplete last line. That must never destroy another program's text, so
		// even such a line has to begin like one of an export.
		if !beginsLike(text, start) || bytes.IndexByte(text, 0) >= 0 {
			return 0, notContinued(x.kept+1, text)
		}
		complete := bytes.HasSuffix(text, []byte("\n"))
		if x.kept == 0 && (complete || wire.CheckJSON(text) == nil) {
			_, err := x.checkLine(ctx, text)
			if err != nil && (!isGone(err) || !complete) { // if the entry is gone, the last line shows whose file it is
				return 0, err
			}
		}
		if !complete {
			continue
		}
		place := placeOf(text)
		if !place.follows(x.lastPlace) {
			return 0, hint.Add(fmt.Errorf("at line %d: lines of a pack were removed, added or moved", x.kept+1), otherFile)
		}
		if place.Line <= 1 && x.isAboveHorizon(text) {
			entries++
		}
		x.lastPlace = place
		x.kept++
		size += int64(len(text))
		last = append(last[:0], text...)
	}
	err := scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return 0, errNoExport
	}
	if err == nil && last != nil {
		x.last, err = x.checkLine(ctx, last)
	}
	if isGone(err) {
		return size, x.resumeAtPosition(ctx, err)
	}
	if err == nil && last != nil {
		err = x.checkCount(ctx, entries)
	}
	return size, err
}

const goneHint = "entries after the file's end may be gone too: keep the file, and export to a new one"

// isAboveHorizon reports whether the ledger can still count the entry of a line.
func (x *exporter) isAboveHorizon(text []byte) bool {
	if x.about.Horizon == 0 {
		return true
	}
	r, err := parseExported(text)
	return err != nil || seqnoOf(r.TransactionID) > x.about.Horizon
}

// notContinued is the error for a line that does not begin as it should.
func notContinued(number int64, text []byte) error {
	if hasMark(text) {
		return hint.Add(fmt.Errorf("line %d begins with a byte-order mark, so another program has saved the file", number), otherFile)
	}
	err := fmt.Errorf("at line %d: %w", number, errNoExport)
	if number == 1 && (bytes.HasPrefix(text, []byte(entryStart)) || manifest.IsLine(text)) {
		return hint.Add(err, otherFile+", or pass --complete if the file was exported so")
	}
	return err
}

// hasMark reports whether a text begins with the byte-order mark of UTF-8 or UTF-16.
func hasMark(text []byte) bool {
	return bytes.HasPrefix(text, []byte("\ufeff")) || bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
}

// checkCount notices that lines were removed from the file, or added to it.
func (x *exporter) checkCount(ctx context.Context, entries int64) error {
	query := x.selectionUpTo(x.last)
	if x.about.Horizon > 0 {
		first := max(x.about.Horizon+1, seqnoOf(query.Get("fromTransactionId")))
		query.Set("fromTransactionId", synod.TxID{View: x.last.View, SeqNo: first}.String()) // its view does not count
	}
	var total int64
	for link := path("entryCount", query); link != ""; {
		var part manifest.Count
		err := x.read(ctx, link, &part)
		if err != nil {
			return err
		}
		total += part.Count
		link = part.NextLink
	}
	if total != entries {
		has := words.Counted(x.kept, "line")
		if entries != x.kept {
			has += " of " + words.Counted(entries, "entry")
		}
		return hint.Add(fmt.Errorf("it has %s, but the ledger has %s up to its last one, %s: lines were removed or added",
			has, words.Counted(total, "entry"), x.last), otherFile)
	}
	return nil
}

// selectionUpTo returns the export's query for a route that has no pages.
func (x *exporter) selectionUpTo(end synod.TxID) url.Values {
	query := maps.Clone(x.Query)
	query.Del("maxpagesize")
	query.Set("toTransactionId", end.String())
	return query
}

// checkLine checks that a line is from this ledger and this query, and returns its transaction.
func (x *exporter) checkLine(ctx context.Context, text []byte) (synod.TxID, error) {
	r, err := parseExported(text)
	id, notID := synod.ParseTxID(r.TransactionID)
	if err != nil || notID != nil {
		return id, errNoExport
	}
	if r.Export != nil && r.Export.Query != x.Label {
		return id, hint.Add(fmt.Errorf("it was exported with %s, not with %s", cmp.Or(r.Export.Query, "no options"), cmp.Or(x.Label, "no options")), sameOptions)
	}
	now, err := x.originOf(ctx, r)
	otherLedger := err == nil && r.Export != nil && *r.Export != *now
	missing := refusal(err).Status == http.StatusNotFound || errors.Is(err, errNoEntry)
	if otherLedger || missing || errors.As(err, new(*report.UnverifiedError)) {
		return id, hint.Add(fmt.Errorf("this ledger does not have its entry %s: the file is from another ledger, or was changed, or a recovery has lost the entry", id), otherFile)
	}
	return id, err
}
