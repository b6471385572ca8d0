package browse

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"synod"
	"synod/internal/managed/backup"
	"synod/internal/managed/follow"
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
	defer x.count(files)
	if first, _ := x.Range(); follow.BeginsBefore(files, first.SeqNo) {
		if err := x.reset(ctx, x.service); err != nil {
			return false, err
		}
	}
	for f, start := range follow.Files(follow.Committed(files), x.next) {
		began := time.Now()
		file, err := f.Open(ctx)
		if err != nil {
			return false, err
		}
		if err := errors.Join(x.add(ctx, file, f.SizeBytes, start), file.Close()); err != nil {
			return false, err
		}
		x.readBytes += f.SizeBytes
		x.readTime += time.Since(began)
		if time.Now().After(until) {
			return true, nil
		}
	}
	return x.readTail(ctx, tail, until)
}

// count notes for Progress how much of the files is in the index.
func (x *Index) count(files []backup.SourceFile) {
	x.doneBytes = 0
	x.totalBytes = 0
	for _, f := range files {
		if name, _ := ledger.ParseName(f.Name); name.Committed && !name.Recovery {
			x.totalBytes += f.SizeBytes
			if name.End <= x.last.SeqNo {
				x.doneBytes += f.SizeBytes
			}
		}
	}
}

// next returns the entry that the index needs, or 0 if it is empty.
func (x *Index) next() synod.SeqNo {
	if x.last.SeqNo == 0 {
		return 0
	}
	return x.last.SeqNo + 1
}

// readTail reads the entries after the complete files. A short response usually means the end of the
// ledger, but a node also stops before a very large entry. So only two in a row count as the end.
func (x *Index) readTail(ctx context.Context, tail Tail, until time.Time) (more bool, err error) {
	previousShort := false
	for {
		next := x.last.SeqNo + 1
		b, err := tail(ctx, next)
		if err != nil {
			return false, err
		}
		if err := x.add(ctx, bytes.NewReader(b), int64(len(b)), next); err != nil {
			return false, err
		}
		empty := x.last.SeqNo < next
		short := len(b) < tailBytes
		if empty || (short && previousShort) {
			return false, nil
		}
		if !short && time.Now().After(until) {
			return true, nil
		}
		previousShort = short
	}
}

// add adds all new entries of a file, or none.
func (x *Index) add(ctx context.Context, file io.ReaderAt, size int64, start synod.SeqNo) error {
	if err := x.checkSpace(); err != nil {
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
	last := x.last
	views := x.views
	for e, err := range follow.Entries(file, size, start, x.next()) {
		if err != nil {
			return err
		}
		if e.TxID.View != last.View {
			views = append(views, e.TxID)
		}
		last = e.TxID
		if err := w.entry(ctx, e); err != nil {
			return fmt.Errorf("entry %s: %w", e.TxID, err)
		}
	}
	added := stretch{end: last.SeqNo, bytes: w.bytes}
	if err := tx.QueryRowContext(ctx, "SELECT coalesce(max(id), 0) FROM writes").Scan(&added.row); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	x.last = last
	x.views = views
	x.remember(added)
	return x.prune(ctx)
}

// writer has the statements of one transaction, which closes them.
type writer struct {
	name, key, write *sql.Stmt
	named            map[string]bool // tables that are in names
	bytes            int64           // see stretch
}

func newWriter(ctx context.Context, tx *sql.Tx) (*writer, error) {
	w := &writer{named: map[string]bool{}}
	var errs [3]error
	w.name, errs[0] = tx.PrepareContext(ctx, "INSERT OR IGNORE INTO names VALUES (?, ?)")
	w.key, errs[1] = tx.PrepareContext(ctx, "INSERT OR IGNORE INTO keys VALUES (?, coalesce(?, x''))")
	w.write, errs[2] = tx.PrepareContext(ctx, "INSERT INTO writes VALUES (NULL, ?, coalesce(?, x''), ?, iif(?, NULL, coalesce(?, x'')))")
	return w, errors.Join(errs[:]...)
}

func (w *writer) entry(ctx context.Context, e *ledger.Entry) error {
	if e.IsSignature() {
		return nil
	}
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return err
	}
	return w.maps(ctx, e.TxID.SeqNo, maps)
}

func (w *writer) maps(ctx context.Context, at synod.SeqNo, maps []kv.MapWrites) (err error) {
	run := func(s *sql.Stmt, args ...any) {
		if err == nil {
			_, err = s.ExecContext(ctx, args...)
		}
	}
	for _, m := range maps {
		if !w.named[m.Name] {
			w.named[m.Name] = true
			run(w.name, m.Name, at)
		}
		size := (len(m.Removes) + len(m.Writes)) * (rowOverhead + 3*len(m.Name))
		for _, key := range m.Removes {
			run(w.write, m.Name, key, at, true, nil)
			size += 2 * len(key)
		}
		for _, row := range m.Writes {
			run(w.key, m.Name, row.Key)
			run(w.write, m.Name, row.Key, at, false, row.Value)
			size += 2*len(row.Key) + len(row.Value)
		}
		if !strings.HasPrefix(m.Name, tables.GovPrefix) {
			w.bytes += int64(size)
		}
	}
	return err
}
