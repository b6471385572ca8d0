package model

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// Document is an encrypted JSON value in the store. One part of the server owns it, keeps it in
// memory, and saves it whole. A change that the previous release cannot read needs a migration.
type Document struct {
	store *Store
	name  string
}

// Document returns the document with a name. It need not exist yet.
func (s *Store) Document(name string) Document { return Document{s, name} }

// Load decodes the document. If it was never saved, Load leaves into unchanged.
func (d Document) Load(ctx context.Context, into any) error {
	text, err := d.get(ctx, d.store.read)
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return fmt.Errorf("load %s: %w", d.name, err)
	}
	return nil
}

// Save replaces the document, and waits for the disk unless that hangs. It has no context, because the owner also
// saves while the server stops: otherwise a delivered notification would be sent again.
func (d Document) Save(value any) error {
	ctx := context.Background()
	text, err := json.Marshal(value)
	if err == nil {
		_, err = d.store.documents.Run(hungAfter, func() (struct{}, error) {
			return struct{}{}, d.store.change(ctx, func(tx *sql.Tx) error { return d.put(ctx, tx, text) })
		})
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", d.name, err)
	}
	return nil
}

func (d Document) get(ctx context.Context, q Querier) ([]byte, error) {
	var sealed []byte
	if err := q.QueryRowContext(ctx, `SELECT content FROM documents WHERE name = ?`, d.name).Scan(&sealed); err != nil {
		return nil, err
	}
	return d.store.unseal("document "+d.name, sealed)
}

func (d Document) put(ctx context.Context, tx *sql.Tx, text []byte) error {
	_, err := tx.ExecContext(ctx, `INSERT OR REPLACE INTO documents (name, content) VALUES (?,?)`, d.name, d.store.seal("document "+d.name, text))
	return err
}

// ImportDocuments moves the files NAME.json, which release 0.2.0 kept in dir, into the store. types
// has, by name, a pointer into which the file must decode. No other server may run on dir, so
// OpenStore cannot do this.
//
// One transaction stores all files, byte for byte. They are removed after its commit. If the process
// dies in between, the next call finds files that equal their documents, and only removes them.
func (s *Store) ImportDocuments(ctx context.Context, dir string, types map[string]any) error {
	fileOf := func(name string) string { return filepath.Join(dir, name+".json") }
	texts := map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		text, err := os.ReadFile(fileOf(name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("import into the store: %w", err)
		}
		if err := json.Unmarshal(text, types[name]); err != nil {
			return fmt.Errorf("%s is damaged: %w. Restore it from a backup, or remove it to start without its content", fileOf(name), err)
		}
		texts[name] = text
	}
	if len(texts) == 0 {
		return nil
	}
	names := slices.Sorted(maps.Keys(texts))
	err := s.change(ctx, func(tx *sql.Tx) error {
		for _, name := range names {
			stored, err := s.Document(name).get(ctx, tx)
			if errors.Is(err, sql.ErrNoRows) {
				err = s.Document(name).put(ctx, tx, texts[name])
			} else if err == nil && !bytes.Equal(stored, texts[name]) {
				err = errors.New("the store already has other content. Remove the file, or restore the store from the same backup")
			}
			if err != nil {
				return fmt.Errorf("%s: %w", fileOf(name), err)
			}
		}
		return nil
	})
	for _, name := range names {
		if err == nil {
			err = os.Remove(fileOf(name))
		}
	}
	if err != nil {
		return fmt.Errorf("import into the store: %w", err)
	}
	return nil
}
