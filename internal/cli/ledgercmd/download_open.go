package ledgercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"synod"
	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/node/nodewire"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// A quiet service completes no ledger file for years. So a copy ends with the committed entries of the open file, in a
// file with the name and the format that it has on a node: ledger_<start>, without a positions table. Each download
// appends to it, until the complete file takes its place.
//
// A file with that name can also have other entries: it was copied from a node, or the service was rolled back. It may
// then be the only evidence, so it is neither changed nor removed.

// headerBytes is the size of a ledger file's header. It is zero while the file has no positions table.
const headerBytes = 8

var (
	errDiffers = errors.New("the file has other bytes than the service")
	errHasMore = errors.New("the file has entries that retention has removed")
)

func isNotFound(err error) bool { return synod.HasStatus(err, http.StatusNotFound) }

// openFile fetches the committed entries after the complete files, if the nodes can send them.
func (d *ledgerCopy) openFile(ctx context.Context) error {
	name, err := d.findOpenFile(ctx)
	if err != nil || name.End == 0 {
		return err
	}
	path := filepath.Join(d.dir, ledger.Name{Start: name.Start}.String())
	next, at, err := lastEntryOf(path, name) // it is fetched again, to see that the service continues the file
	for err == nil && next <= name.End {
		d.reportProgress(ctx)
		var entries []byte
		var last synod.SeqNo
		entries, last, err = d.entries(ctx, next, name.End)
		if err != nil || len(entries) == 0 {
			break
		}
		err = d.extend(path, at, entries)
		if err == nil {
			next, at = last+1, at+int64(len(entries))
			d.first, d.next = min(d.first, name.Start), max(d.next, next)
		}
	}
	if errors.Is(err, errDiffers) {
		d.differing = append(d.differing, path)
		return nil
	}
	return err
}

// findOpenFile returns the committed entries of the open file, or zero.
func (d *ledgerCopy) findOpenFile(ctx context.Context) (none ledger.PrefixName, err error) {
	path := fmt.Sprintf("/node/ledger_chunk?since=%d&include_committed_prefix=true", d.next)
	head, err := d.client.Do(ctx, client.Request{Path: path, Header: http.Header{"Range": {"bytes=0-0"}}})
	if isNotFound(err) {
		return none, nil
	}
	if err != nil {
		return none, err
	}
	name, ok := ledger.ParsePrefixName(head.Header.Get(nameHeader))
	if !ok || name.Start != d.next {
		return none, nil // the file has just been completed, and the next round gets it
	}
	if d.next > d.first || d.next == 1 {
		return name, nil
	}
	// --from may name an entry within the file. The copy must begin where the complete file is going to begin.
	complete, err := nodewire.ReadLedgerChunks(ctx, d.client.Get, 1)
	if err != nil {
		return none, err
	}
	name.Start = 1
	if len(complete) > 0 {
		name.Start = complete[len(complete)-1].End + 1
	}
	if name.Start > d.next {
		return none, nil
	}
	return name, nil
}

// lastEntryOf returns the last whole entry that an open file has of a prefix, and its position. Without one, it returns
// the first entry.
func lastEntryOf(path string, name ledger.PrefixName) (seqno synod.SeqNo, at int64, err error) {
	seqno, at = name.Start, headerBytes
	f, err := os.Open(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return seqno, at, nil
	}
	if err != nil {
		return 0, 0, err
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil || info.Size() < headerBytes {
		return seqno, at, err
	}
	for e, err := range (ledger.Excerpt{Before: name.End + 1, Count: 1}).Read(f, info.Size(), name.Start) {
		if err != nil {
			return 0, 0, errDiffers
		}
		seqno, at = e.TxID.SeqNo, e.Offset
	}
	return seqno, at, nil
}

// entries fetches some entries from next on, and none after end. A node that lags or lacks them sends none.
func (d *ledgerCopy) entries(ctx context.Context, next, end synod.SeqNo) (entries []byte, last synod.SeqNo, err error) {
	resp, err := d.client.Do(ctx, client.Request{Path: fmt.Sprintf("/node/ledger_entries?since=%d", next)})
	if isNotFound(err) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, err
	}
	s, err := ledger.NewScanner(bytes.NewReader(resp.Body), int64(len(resp.Body)), next)
	for seqno := next; err == nil && seqno <= end; seqno++ {
		_, err = s.Next()
		if err == nil {
			last = seqno
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, command.Unverified(fmt.Errorf("the node's response: %w", err))
	}
	return resp.Body[headerBytes:s.Offset()], last, nil
}

// extend makes sure that an open file has some entries at a position. It only appends.
func (d *ledgerCopy) extend(path string, at int64, entries []byte) error {
	if at+int64(len(entries)) > chunkMax {
		return fmt.Errorf("the service sends more than %d bytes for one file", int64(chunkMax))
	}
	return wholefile.InPlace(path, os.O_RDWR, 0o600, func(f *os.File) error {
		header := make([]byte, headerBytes)
		had := make([]byte, len(entries))
		_, headerErr := f.ReadAt(header, 0)
		n, err := f.ReadAt(had, at)
		for _, err := range []error{headerErr, err} {
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		isComplete := !bytes.Equal(header, make([]byte, headerBytes))
		if !bytes.Equal(had[:n], entries[:n]) || (isComplete && n < len(entries)) {
			return errDiffers
		}
		n, err = f.WriteAt(entries[n:], at+int64(n)) // in a new file, this leaves a header of zeros
		d.bytes += int64(n)
		return err
	})
}

// dropReplaced removes each open file whose entries are all in a complete file.
func (d *ledgerCopy) dropReplaced() error {
	files, skipped, err := ledger.List(d.dir)
	if err != nil {
		return err
	}
	complete := map[string]ledger.Chunk{} // by the path of its open file
	for _, c := range ledger.OnlyCommitted(files) {
		complete[filepath.Join(d.dir, ledger.Name{Start: c.First}.String())] = c
	}
	for _, path := range skipped {
		c, ok := complete[path]
		if !ok {
			continue
		}
		if c.Pruned != 0 {
			err = checkPrunedFrom(path, c)
		} else {
			err = checkContained(path, c.File)
		}
		switch {
		case err == nil:
			err = wholefile.Remove(path)
		case errors.Is(err, errHasMore):
			err = d.setAside(path)
		case errors.Is(err, errDiffers):
			d.differing = append(d.differing, path)
			err = nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkContained returns errDiffers unless a complete file has all that follows the header of an open one.
func checkContained(open, complete string) error {
	part, err := os.Open(filepath.Clean(open))
	if err != nil {
		return err
	}
	defer part.Close() //nolint:errcheck // only read
	whole, err := os.Open(filepath.Clean(complete))
	if err != nil {
		return err
	}
	defer whole.Close() //nolint:errcheck // only read
	ours, theirs := make([]byte, 1<<20), make([]byte, 1<<20)
	for at := int64(headerBytes); ; at += int64(len(ours)) {
		n, err := part.ReadAt(ours, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		m, err := whole.ReadAt(theirs[:n], at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if !bytes.Equal(ours[:n], theirs[:m]) {
			return errDiffers
		}
		if n < len(ours) {
			return nil
		}
	}
}

// checkPrunedFrom returns errDiffers unless a pruned file has the leaf of each entry of an open one, and each entry that must stay.
// It returns errHasMore if the pruned file has only the leaf of some.
func checkPrunedFrom(open string, pruned ledger.Chunk) error {
	part, err := os.Open(filepath.Clean(open))
	if err != nil {
		return err
	}
	defer part.Close() //nolint:errcheck // only read
	info, err := part.Stat()
	if err != nil {
		return err
	}
	whole, err := os.Open(filepath.Clean(pruned.File))
	if err != nil {
		return err
	}
	defer whole.Close() //nolint:errcheck // only read
	ours, oursErr := ledger.NewScanner(part, info.Size(), pruned.First)
	theirs, theirsErr := ledger.NewScannerByName(whole, pruned.SizeBytes, pruned.Name())
	if oursErr != nil || theirsErr != nil {
		return errDiffers
	}
	var result error
	for {
		had, oursErr := ours.Next()
		if errors.Is(oursErr, io.EOF) {
			return result
		}
		got, theirsErr := theirs.Next()
		if oursErr != nil || theirsErr != nil || had.Leaf() != got.Leaf() || had.Kept() != got.Kept() {
			return errDiffers
		}
		if got.Pruned {
			result = errHasMore
		}
	}
}
