package browse

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// tailBytes is the size below which the entries from a node count as the end of the ledger, in bytes. A busy
// service always has some more.
const tailBytes = 256 << 10

// Tail returns committed entries from a sequence number on, in the format of an incomplete ledger file.
type Tail func(ctx context.Context, since synod.SeqNo) ([]byte, error)

// Update reads what is new in a ledger: complete files, and then the tail. It begins no further file after
// the time until, and then reports that there is more. After an error, the index is still valid.
func (x *Index) Update(ctx context.Context, files []backup.SourceFile, tail Tail, until time.Time) (more bool, err error) {
	for _, f := range files {
		name, _ := ledger.ParseName(f.Name)
		if first, _ := x.Range(); name.Start < first.SeqNo { // the nodes have fetched earlier files
			if err := x.reset(ctx, x.service); err != nil {
				return false, err
			}
		}
		if !name.Committed || name.Recovery || x.last.SeqNo != 0 && name.Start > x.last.SeqNo+1 {
			break
		}
		if name.End <= x.last.SeqNo {
			continue
		}
		file, err := f.Open(ctx)
		if err != nil {
			return false, err
		}
		if err := errors.Join(x.add(ctx, file, f.SizeBytes, name.Start), file.Close()); err != nil {
			return false, err
		}
		if time.Now().After(until) {
			return true, nil
		}
	}
	return x.follow(ctx, tail, until)
}

// follow reads the tail. One short response can also mean that a very large entry is next, so it takes two.
func (x *Index) follow(ctx context.Context, tail Tail, until time.Time) (more bool, err error) {
	for short := 0; short < 2; short++ {
		next := x.last.SeqNo + 1
		b, err := tail(ctx, next)
		if err == nil {
			err = x.add(ctx, bytes.NewReader(b), int64(len(b)), next)
		}
		if err != nil || x.last.SeqNo < next {
			return false, err
		}
		if len(b) >= tailBytes {
			if short = -1; time.Now().After(until) {
				return true, nil
			}
		}
	}
	return false, nil
}

// ErrFull means that an index lacks later transactions because of its size.
var ErrFull = fmt.Errorf("the index has reached its limit of %d MiB: download the ledger to read them", indexBytesMax>>20)

// checkSize keeps room for governance, so that much data of an application does not hide its versions.
func (x *Index) checkSize() error {
	info, err := os.Stat(x.file)
	if err != nil {
		return err
	}
	if info.Size() > indexBytesMax+indexBytesMax/4 {
		return ErrFull
	}
	if info.Size() > indexBytesMax && x.full.SeqNo == 0 {
		x.full = x.last
	}
	return nil
}

// add adds all new entries of a file, or none.
func (x *Index) add(ctx context.Context, file io.ReaderAt, size int64, start synod.SeqNo) error {
	if err := x.checkSize(); err != nil {
		return err
	}
	scanner, err := ledger.NewScanner(file, size, start)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // the next caller needs this file too
	tx, err := x.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }()
	w, err := newWriter(ctx, tx)
	if err != nil {
		return err
	}
	w.full = x.full.SeqNo != 0
	last, views := x.last, x.views
	for e, err := scanner.Next(); !errors.Is(err, io.EOF); e, err = scanner.Next() {
		if err != nil {
			return err
		}
		if e.TxID.SeqNo <= last.SeqNo {
			continue
		}
		if e.TxID.View != last.View {
			views = append(views, e.TxID)
		}
		last = e.TxID
		if err := w.entry(ctx, e); err != nil {
			return fmt.Errorf("entry %s: %w", e.TxID, err)
		}
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	x.last, x.views = last, views
	return nil
}

// writer has the statements of one transaction, which closes them.
type writer struct {
	name, key, write *sql.Stmt
	full             bool // only the tables of governance are written
}

func newWriter(ctx context.Context, tx *sql.Tx) (w writer, err error) {
	var errs [3]error
	w.name, errs[0] = tx.PrepareContext(ctx, "INSERT OR IGNORE INTO names VALUES (?, ?)")
	w.key, errs[1] = tx.PrepareContext(ctx, "INSERT OR IGNORE INTO keys VALUES (?, coalesce(?, x''))")
	w.write, errs[2] = tx.PrepareContext(ctx, "INSERT INTO writes VALUES (NULL, ?, coalesce(?, x''), ?, iif(?, NULL, coalesce(?, x'')))")
	return w, errors.Join(errs[:]...)
}

func (w writer) entry(ctx context.Context, e *ledger.Entry) error {
	if e.IsSignature() {
		return nil
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return err
	}
	return w.maps(ctx, e.TxID.SeqNo, maps)
}

func (w writer) maps(ctx context.Context, at synod.SeqNo, maps []kv.MapWrites) (err error) {
	run := func(s *sql.Stmt, args ...any) {
		if err == nil {
			_, err = s.ExecContext(ctx, args...)
		}
	}
	for _, m := range maps {
		if w.full && !strings.HasPrefix(m.Name, tables.GovPrefix) {
			continue
		}
		run(w.name, m.Name, at)
		for _, key := range m.Removes {
			run(w.write, m.Name, key, at, true, nil)
		}
		for _, row := range m.Writes {
			run(w.key, m.Name, row.Key)
			run(w.write, m.Name, row.Key, at, false, row.Value)
		}
	}
	return err
}
