package decisions

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"

	"synod"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/follow"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// batchMax is how many bytes of governance entries one transaction of the index has.
const batchMax = 8 << 20

// cursor is the last signed entry that was read.
type cursor struct {
	network int64
	first   synod.SeqNo
	id      synod.TxID
	digest  []byte
	service string
}

// errReplaced means that the ledger no longer has the last entry that was read.
var errReplaced = errors.New("the ledger was replaced")

// lock waits for the end of another update of a network.
func (s *Store) lock(ctx context.Context, key string) (release func(), _ error) {
	s.mu.Lock()
	one := s.busy[key]
	if one == nil {
		one = make(chan struct{}, 1)
		s.busy[key] = one
	}
	s.mu.Unlock()
	select {
	case one <- struct{}{}:
		return func() { <-one }, nil
	case <-ctx.Done(): // the other update lasts as long as a node takes to send its files
		return nil, ctx.Err()
	}
}

// Update reads what is new in the ledger files of a network. service is the certificate of its service.
func (s *Store) Update(ctx context.Context, key, service string, src nodefiles.Source) error {
	release, err := s.lock(ctx, key)
	if err != nil {
		return err
	}
	defer release()
	files, err := src.Ledger(ctx, 1)
	if err != nil || len(files) == 0 {
		return err
	}
	service = sha256hex.Sum([]byte(service))
	digest := sha256.New()
	for _, f := range files {
		_, _ = fmt.Fprintln(digest, f.Name, f.SizeBytes) // never fails
	}
	list := service + string(digest.Sum(nil))
	s.mu.Lock()
	same := s.seen[key] == list
	s.mu.Unlock()
	if same {
		return nil
	}
	err = s.readNew(ctx, key, service, files)
	if errors.Is(err, errReplaced) {
		err = s.forget(ctx, key)
		if err == nil {
			err = s.readNew(ctx, key, service, files)
		}
	}
	if err != nil {
		return fmt.Errorf("index of proposals: %w", err)
	}
	s.mu.Lock()
	s.seen[key] = list
	s.mu.Unlock()
	return nil
}

// entry is an entry that wrote to governance tables.
type entry struct {
	id   synod.TxID
	maps []kv.MapWrites
}

// readNew reads the entries after the cursor.
func (s *Store) readNew(ctx context.Context, key, service string, files []nodefiles.File) error {
	c, err := s.cursor(ctx, key)
	if err != nil {
		return err
	}
	first, _ := ledger.ParseName(files[0].Name)
	if follow.BeginsBefore(files, c.first) {
		return errReplaced
	}
	r := &indexer{store: s, ctx: context.WithoutCancel(ctx), key: key, cursor: c, service: service, next: max(c.id.SeqNo, first.Start), found: c.network == 0}
	if c.network == 0 {
		r.cursor.first = first.Start
	}
	defer r.abort()
	// A call reads the cursor's file and the next one, however long they take. Otherwise the index would never
	// advance over a slow link.
	const filesMin = 2
	read := 0
	for f, name := range follow.Files(files, func() synod.SeqNo { return r.next }) {
		limited := ctx
		if read < filesMin {
			limited = r.ctx
		}
		read++
		err := r.file(limited, f, name)
		if err == nil && r.found { // the next call continues here; and opening the next file can take long
			err = r.commit()
		}
		if err := cmp.Or(err, limited.Err()); err != nil {
			return err
		}
	}
	if !r.found && c.service != service {
		return errReplaced // a recovery has dropped the entry
	}
	return nil // if it was not found, the files are of a node that is behind
}

func (s *Store) cursor(ctx context.Context, key string) (c cursor, err error) {
	err = s.read.QueryRowContext(ctx, "SELECT id, first, view, seqno, digest, service FROM networks WHERE key = ?", key).
		Scan(&c.network, &c.first, &c.id.View, &c.id.SeqNo, &c.digest, &c.service)
	if errors.Is(err, sql.ErrNoRows) {
		return cursor{}, nil
	}
	return c, err
}

// indexer reads a ledger into the index.
type indexer struct {
	store   *Store
	ctx     context.Context // never ends, which would undo what was read
	key     string
	service string
	cursor  cursor
	next    synod.SeqNo
	found   bool    // the entry of the cursor is in the ledger
	waiting []entry // since the last signature
	tx      *sql.Tx // nil: none has begun
	size    int     // of what tx has, in bytes
}

// file reads the rest of a ledger file. What is torn or still being written ends it, and so does
// the end of ctx.
func (r *indexer) file(ctx context.Context, f nodefiles.File, name ledger.Name) error {
	file, err := f.Open(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // renamed in between
	}
	if err != nil {
		return err
	}
	defer file.Close()
	for e, err := range follow.Entries(file, f.SizeBytes, name, r.next) {
		if err != nil || ctx.Err() != nil {
			break // the next update reads on from the last signature
		}
		r.next = e.TxID.SeqNo + 1
		if err := r.entry(e); err != nil {
			return err
		}
	}
	return nil
}

func (r *indexer) entry(e *ledger.Entry) error {
	if !r.found {
		digest := e.WriteSetDigest()
		if e.TxID != r.cursor.id || !bytes.Equal(digest[:], r.cursor.digest) {
			return errReplaced
		}
		r.found = true
		return nil
	}
	if !e.IsSignature() {
		if !bytes.Contains(e.PublicMaps, []byte(".gov.")) { // a part of each name, and cheaper than decoding
			return nil
		}
		all, err := kv.DecodeDomain(e.PublicMaps, true)
		if err != nil {
			return fmt.Errorf("entry %s: %w", e.TxID, err)
		}
		var maps []kv.MapWrites
		for _, m := range all {
			if tables.IsOfGovernance(m.Name) {
				maps = append(maps, m)
			}
		}
		if len(maps) > 0 {
			r.waiting = append(r.waiting, entry{e.TxID, maps})
			r.size += len(e.PublicMaps)
		}
		return nil
	}
	digest := e.WriteSetDigest()
	return r.reach(e.TxID, digest[:])
}

// reach adds the waiting entries, and moves the cursor to a signed entry after them.
func (r *indexer) reach(id synod.TxID, digest []byte) error {
	r.cursor.id = id
	r.cursor.digest = digest
	if len(r.waiting) == 0 {
		return nil
	}
	if err := r.begin(); err != nil {
		return err
	}
	for _, one := range r.waiting {
		if err := (&writer{ctx: r.ctx, tx: r.tx, network: r.cursor.network, entry: one}).add(); err != nil {
			return fmt.Errorf("entry %s: %w", one.id, err)
		}
	}
	r.waiting = nil
	if r.size < batchMax {
		return nil
	}
	return r.commit()
}

// begin begins a transaction of the index, if none has begun.
func (r *indexer) begin() (err error) {
	if r.tx != nil {
		return nil
	}
	r.tx, err = r.store.write.BeginTx(r.ctx, nil)
	if err != nil || r.cursor.network != 0 {
		return err
	}
	result, err := r.tx.ExecContext(r.ctx, "INSERT INTO networks (key, first, view, seqno, digest, service) VALUES (?, ?, 0, 0, x'', '')", r.key, r.cursor.first)
	if err == nil {
		r.cursor.network, err = result.LastInsertId()
	}
	return err
}

// commit stores the cursor together with what was read.
func (r *indexer) commit() error {
	if r.cursor.id.SeqNo == 0 {
		return nil // there is no signature yet
	}
	if err := r.begin(); err != nil {
		return err
	}
	_, err := r.tx.ExecContext(r.ctx, "UPDATE networks SET view = ?, seqno = ?, digest = ?, service = ? WHERE id = ?",
		r.cursor.id.View, r.cursor.id.SeqNo, r.cursor.digest, r.service, r.cursor.network)
	if err != nil {
		return err
	}
	tx := r.tx
	r.tx = nil
	r.size = 0
	return tx.Commit()
}

func (r *indexer) abort() {
	if r.tx != nil {
		_ = r.tx.Rollback()
	}
}
