package entries

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"

	"synod/internal/base/hint"
	"synod/internal/ledgerapp/wire/manifest"
	"synod/internal/verify/report"
)

// tail stands for the entries after the last manifest of a file, which the next part replaces. Nothing proves
// that they are ours, so that part must begin with the same bytes. The zero value is empty.
type tail struct {
	size int
	hash hash.Hash
}

func (t *tail) add(text []byte) {
	if t.hash == nil {
		t.hash = sha256.New()
	}
	t.hash.Write(text)
	t.size += len(text)
}

// check fails unless the next lines begin with the tail.
func (t *tail) check(next []byte) error {
	if t.size == 0 {
		return nil
	}
	if sha256.Sum256(next[:min(t.size, len(next))]) != [sha256.Size]byte(t.hash.Sum(nil)) {
		return hint.Add(errors.New("the file ends with lines that no manifest proves, and that are not the next entries of this export"), otherFile)
	}
	return nil
}

// resumeParts checks that a file is the start of this complete export, and returns the size of its whole parts.
func (x *exporter) resumeParts(ctx context.Context, in io.Reader) (size int64, _ error) {
	var c manifestChain
	var read int64
	scanner := exactLines(ctx, in)
	for number := 1; scanner.Scan(); number++ {
		read += int64(len(scanner.Bytes()))
		text := bytes.TrimRight(scanner.Bytes(), "\x00") // what a power failure can leave at the end
		if number == 1 && bytes.HasPrefix(text, []byte(originStart)) {
			return 0, hint.Add(errors.New("it was exported without --complete"), otherFile)
		}
		if number == 1 && (len(text) == 0 || hasMark(text)) {
			return 0, notContinued(1, text)
		}
		endsPart, err := x.resumeLine(&c, number, text)
		if err != nil {
			return 0, hint.Add(LineError{number, err}, otherFile)
		}
		if endsPart {
			size = read
		}
	}
	err := scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return 0, errNoExport
	}
	if err != nil || c.previous == nil {
		return 0, err
	}
	x.previous = c.previous
	return size, x.checkPrevious(ctx)
}

func (x *exporter) resumeLine(c *manifestChain, number int, text []byte) (endsPart bool, _ error) {
	whole := bytes.HasSuffix(text, []byte("\n"))
	switch {
	case !whole && beginsLike(text, manifestStart): // the next manifest has another salt, so it cannot be compared
		return false, nil
	case !whole:
		x.tail.add(text)
		return false, nil
	case !manifest.IsLine(text):
		x.tail.add(text)
		e, err := parseEntry(text)
		if err != nil {
			return false, err
		}
		return false, c.addEntry(number, e)
	}
	l, err := manifest.ParseLine(text)
	if err != nil {
		return false, err
	}
	p, err := c.addManifest(l)
	x.kept += int64(p.Entries)
	x.tail = tail{}
	return true, err
}

// checkPrevious checks that the file's last manifest is from this ledger and this query. That proves all entries
// before it, without the certificates that their receipts may need after a recovery.
func (x *exporter) checkPrevious(ctx context.Context) error {
	l := *x.previous
	if q := x.manifestQuery(); l.Manifest.Query != q {
		return hint.Add(fmt.Errorf("it is an export of %s, not of %s", DescribeQuery(l.Manifest.Query), DescribeQuery(q)), sameOptions)
	}
	err := x.proveManifest(ctx, &l)
	if isGone(err) {
		return hint.Add(err, goneHint)
	}
	if refusal(err).Status == http.StatusNotFound || errors.As(err, new(*report.UnverifiedError)) {
		return hint.Add(fmt.Errorf("this ledger does not have its manifest %s: the file is from another ledger, or was changed, or a recovery has lost the manifest",
			l.TransactionID), otherFile)
	}
	return err
}
