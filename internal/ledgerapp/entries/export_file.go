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
	"net/http"
	"os"

	"synod"
	"synod/internal/base/hint"
	"synod/internal/base/progress"
	"synod/internal/ledgerapp/wire"
	"synod/internal/store/filelock"
	"synod/internal/store/wholefile"
	"synod/internal/verify/report"
)

const otherFile = "the file is unchanged. Export to a new one"

var errNoExport = hint.Add(errors.New("it is not an export, or another program has changed it"), otherFile)

// toFile creates an export, or continues it.
func (x *exporter) toFile(ctx context.Context, name string) error {
	if f, err := wholefile.Create(name, 0o600); err == nil {
		_ = f.Close() // it is empty
	} else if !errors.Is(err, fs.ErrExist) {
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
	size, err := x.resume(ctx, progress.Begin(ctx, "reading the file", info.Size()).Reader(f))
	if err != nil {
		return fmt.Errorf("cannot continue %s: %w", name, err)
	}
	if size == 0 && info.Mode().Perm() != 0o600 {
		if err := f.Chmod(0o600); err != nil {
			return err
		}
	}
	if _, err := f.Seek(size, io.SeekStart); err != nil {
		return err
	}
	if err := f.Truncate(size); err != nil {
		return err
	}
	err = x.run(ctx, f)
	err = cmp.Or(err, f.Sync()) // also after a failure: the next run continues from these lines
	if x.added > 0 {
		return hint.Add(err, cmp.Or(hint.Of(err), "run the command again to resume"))
	}
	return err
}

// resume checks that a file is the start of this export, and returns the size of its complete lines.
func (x *exporter) resume(ctx context.Context, in io.Reader) (size int64, _ error) {
	scanner := bufio.NewScanner(in)
	scanner.Buffer(make([]byte, 64<<10), lineMax)
	scanner.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n, _, _ := bufio.ScanLines(data, atEOF)
		if n == 0 {
			return 0, nil, ctx.Err()
		}
		return n, data[:n], nil // with its line feed
	})
	var last []byte
	for scanner.Scan() {
		text := scanner.Bytes()
		start := []byte(`{"export":{"ledger":"`)
		if x.kept > 0 {
			start = []byte(`{"collectionId":"`)
			text = bytes.TrimRight(text, "\x00") // what a power failure can leave at the end
		}
		// The caller cuts off an incomplete last line. That must never destroy another program's text, so
		// even such a line has to begin like one of an export.
		ours := bytes.HasPrefix(text, start) || bytes.HasPrefix(start, text)
		if !ours || bytes.IndexByte(text, 0) >= 0 {
			return 0, fmt.Errorf("at line %d: %w", x.kept+1, errNoExport)
		}
		complete := bytes.HasSuffix(text, []byte("\n"))
		if x.kept == 0 && (complete || wire.CheckJSON(text) == nil) {
			if _, err := x.checkLine(ctx, text); err != nil {
				return 0, err
			}
		}
		if complete {
			x.kept++
			size += int64(len(text))
			last = append(last[:0], text...)
		}
	}
	err := scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return 0, errNoExport
	}
	if err == nil && last != nil {
		x.last, err = x.checkLine(ctx, last)
	}
	return size, err
}

// checkLine checks that a line is from this ledger and this query, and returns its transaction.
func (x *exporter) checkLine(ctx context.Context, text []byte) (synod.TxID, error) {
	r, err := wire.ParseRecord(text)
	id, notID := synod.ParseTxID(r.TransactionID)
	if err != nil || notID != nil {
		return id, errNoExport
	}
	if r.Export != nil && r.Export.Query != x.Label {
		return id, hint.Add(fmt.Errorf("it was exported with %s, not with %s", cmp.Or(r.Export.Query, "no options"), cmp.Or(x.Label, "no options")),
			"pass the same options, or export to a new file")
	}
	now, err := x.originOf(ctx, r)
	otherLedger := err == nil && r.Export != nil && *r.Export != *now
	missing := refusal(err).Status == http.StatusNotFound || errors.Is(err, errNoEntry)
	if otherLedger || missing || errors.As(err, new(*report.UnverifiedError)) {
		return id, hint.Add(fmt.Errorf("this ledger does not have its entry %s: the file is from another ledger, or was changed, or a recovery has lost the entry", id), otherFile)
	}
	return id, err
}
