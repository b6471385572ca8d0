package state

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"synod/internal/base/textfile"
	"synod/internal/consortium/servicefile"
	"synod/internal/crypto/trusted"
)

// memory is the file of one key of a service.
type memory struct {
	*servicefile.File
	// anchorDamage says why an earlier release's file with the anchor could not be read.
	anchorDamage error
}

// ServiceFile returns the file with all that the directory remembers of a service's key, or "" if the user has no directory.
func (d Dir) ServiceFile(key string) string { return d.Path("services", key+".json") }

// memory needs no lock, because the file is replaced as a whole.
func (d Dir) memory(key string) (*memory, error) {
	m, err := d.stored(key)
	if err != nil {
		return nil, err
	}
	return m, d.migrate(m)
}

// stored leaves out what an earlier release has written since the last change.
func (d Dir) stored(key string) (*memory, error) {
	key, err := fileKey(key)
	if err != nil {
		return nil, err
	}
	file := d.ServiceFile(key)
	if isAbsent(file) {
		return &memory{File: servicefile.New(key)}, nil
	}
	text, err := textfile.Read(file)
	if err != nil {
		return nil, damaged(file, err)
	}
	f, err := servicefile.Parse(text)
	if err == nil && f.Key != key {
		err = errors.New("it is the file of another key")
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w: restore the file. If you remove it, this machine forgets your bans and votes until you run synod recovery import", file, err)
	}
	return &memory{File: f}, nil
}

// change needs the directory's lock. It writes nothing after an error.
func (d Dir) change(key string, change func(*memory) error) error {
	m, err := d.stored(key)
	if err != nil {
		return err
	}
	before, _ := json.Marshal(m.File) // it was read from JSON
	err = d.migrate(m)
	if err == nil {
		err = change(m)
	}
	if err != nil {
		return err
	}
	m.dropSettled()
	after, err := json.Marshal(m.File)
	if err != nil || bytes.Equal(before, after) {
		return err
	}
	return writeJSON(d.ServiceFile(m.Key), m.File)
}

// edit is change for a function that cannot fail.
func (d Dir) edit(key string, edit func(*memory)) error {
	return d.change(key, func(m *memory) error {
		edit(m)
		return nil
	})
}

// update is edit with the lock.
func (d Dir) update(ctx context.Context, key string, edit func(*memory)) error {
	return d.locked(ctx, func() error { return d.edit(key, edit) })
}

// keys returns those of all services that the directory remembers.
func (d Dir) keys() []string {
	var keys []string
	for _, dir := range []string{"services", oldAnchors, oldSeen, oldRemovals} {
		for _, file := range d.jsonFiles(dir) {
			key, err := fileKey(strings.TrimSuffix(filepath.Base(file), ".json"))
			if err == nil {
				keys = append(keys, key)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(keys)))
}

// all returns the files that can be read, and the errors of the others. Another service's damaged file must stop few commands.
func (d Dir) all() (all []*memory, damage error) {
	for _, key := range d.keys() {
		m, err := d.memory(key)
		damage = errors.Join(damage, err)
		if err == nil {
			all = append(all, m)
		}
	}
	return all, damage
}

func (d Dir) jsonFiles(name string) []string {
	entries, _ := os.ReadDir(d.Path(name)) // most users lack some of these directories
	var files []string
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".json" {
			files = append(files, d.Path(name, entry.Name()))
		}
	}
	return files
}

// fileKey checks a key that becomes a file's name, because a node may have chosen it.
func fileKey(key string) (string, error) {
	id, err := trusted.ParseFingerprint(key)
	if err != nil {
		return "", fmt.Errorf("the service's key: %w", err)
	}
	return id.Fingerprint(), nil
}

// isAbsent is also true in a home that the user cannot enter, as service accounts often have.
func isAbsent(file string) bool {
	_, err := os.Lstat(file)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.ENOTDIR)
}

func readJSON(file string, into any) error {
	text, err := textfile.Read(file)
	if err == nil {
		err = textfile.UnmarshalUnique(text, into)
	}
	return damaged(file, err)
}

// damaged returns nil for nil.
func damaged(file string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("read %s: %w: restore the file, or remove it", file, err)
}
