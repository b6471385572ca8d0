package unpack

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"synod/internal/base/ctxtime"
	"synod/internal/base/hint"
	"synod/internal/store/ledger"
)

// The parts of a backup's directory.
const (
	manifestName = "manifest.json"
	ledgerDir    = "ledger"
)

// Scratch has the unpacked files until Close. The zero value is ready for use.
type Scratch struct {
	dir     string
	signals chan os.Signal
	// Notes tell the user what Ledger has left out, and where it has looked.
	Notes []string
}

// Close removes the unpacked files.
func (s *Scratch) Close() error {
	defer signal.Stop(s.signals)
	return os.RemoveAll(s.dir)
}

// Ledger returns the directories with the ledger files in paths. A directory with such files stands for itself.
func (s *Scratch) Ledger(ctx context.Context, paths []string) (dirs []string, err error) {
	for _, path := range paths {
		dir, err := s.ledger(ctx, path)
		if err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)
	}
	return dirs, nil
}

func (s *Scratch) ledger(ctx context.Context, path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return path, nil //nolint:nilerr // the verifier reports it
	}
	if !info.IsDir() && isLedgerFile(path) {
		return s.copyOf(ctx, path)
	}
	top, err := s.Top(ctx, path)
	if err != nil {
		return "", err
	}
	dir, below := top, filepath.Join(top, ledgerDir)
	isBackup := exists(filepath.Join(top, manifestName))
	switch {
	case !hasLedgerFiles(below):
	case !hasLedgerFiles(top):
		dir = below
	case isBackup: // a restore would read other files than the verifier
		return "", fmt.Errorf("%s: %w: it has ledger files both in and beside its directory %s", path, ErrRefused, ledgerDir)
	}
	switch {
	case isBackup && !hasLedgerFiles(dir):
		return "", hint.Add(fmt.Errorf("no ledger files in %s", path), "a backup in a store shares its files with others: use synod backup verify")
	case info.IsDir() && (dir == path || !hasLedgerFiles(dir)):
		return path, nil
	case isBackup:
		s.Notes = append(s.Notes, "only the backup's ledger is read. To check its snapshot and manifest too: synod backup verify "+hint.Quote(path))
	case info.IsDir():
		s.Notes = append(s.Notes, "the ledger files are read from "+dir)
	}
	if info.IsDir() {
		return dir, nil
	}
	return dir, refuseOthers(path, top, dir)
}

// refuseOthers returns an error unless dir has ledger files, and no other directory of the archive has any.
func refuseOthers(archive, top, dir string) error {
	err := filepath.WalkDir(top, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && isLedgerFile(name) && filepath.Dir(name) != dir {
			return fmt.Errorf("%s: %w: it has ledger files in an unexpected directory, or in several. Unpack it, and name the directory", archive, ErrRefused)
		}
		return err
	})
	if err == nil && !hasLedgerFiles(dir) {
		return fmt.Errorf("no ledger files in %s", archive)
	}
	return err
}

// Top returns the directory with the content of path, which is a directory or an archive. It passes through the
// directories that have nothing but one other.
func (s *Scratch) Top(ctx context.Context, path string) (string, error) {
	info, err := os.Stat(path) //nolint:gosec // the user has named it
	if err != nil {
		return "", err
	}
	dir := path
	if !info.IsDir() {
		dir, err = s.newDir(path)
		if err != nil {
			return "", err
		}
		err = extract(ctx, path, dir)
		if err != nil {
			return "", err
		}
	}
	for range depthMax {
		entries, _ := os.ReadDir(dir) // the verifier reports a failure
		entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isLitter(e.Name()) })
		if len(entries) != 1 || !entries[0].IsDir() || isLedgerFile(entries[0].Name()) {
			break
		}
		dir = filepath.Join(dir, entries[0].Name())
	}
	return dir, nil
}

// newDir makes a directory that is named after a file, so that messages about its content name that file.
func (s *Scratch) newDir(file string) (dir string, err error) {
	if s.dir == "" {
		s.dir, err = os.MkdirTemp("", "synod-")
		if err != nil {
			return "", err
		}
		// A write to a closed pipe, as to head, now fails. It would end the process before Close.
		s.signals = make(chan os.Signal, 1)
		signal.Notify(s.signals, syscall.SIGPIPE)
	}
	return os.MkdirTemp(s.dir, fmt.Sprintf("%.50s-*", filepath.Base(file)))
}

// copyOf returns a directory with only this file: its neighbours were not asked for.
func (s *Scratch) copyOf(ctx context.Context, file string) (string, error) {
	dir, err := s.newDir(file)
	if err != nil {
		return "", err
	}
	f, err := os.Open(file) //nolint:gosec // the user has named it
	if err != nil {
		return "", err
	}
	err = create(filepath.Join(dir, filepath.Base(file)), ctxtime.Reader(ctx, f))
	return dir, errors.Join(err, f.Close())
}

func isLedgerFile(path string) bool {
	_, ok := ledger.ParseName(filepath.Base(path))
	return ok
}

func hasLedgerFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // what cannot be read has none
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return isLedgerFile(e.Name()) })
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
