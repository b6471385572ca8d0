package contexts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
)

// version is that of the file's format.
const version = 1

// File has all contexts of a user.
type File struct {
	Version  int       `json:"version"`
	Current  string    `json:"current,omitempty"`
	Contexts []Context `json:"contexts"`
}

// Find returns the context with a name, or nil. Case does not count, as in the directories of some systems.
func (f *File) Find(name string) *Context {
	for i := range f.Contexts {
		if strings.EqualFold(f.Contexts[i].Name, name) {
			return &f.Contexts[i]
		}
	}
	return nil
}

// Get is Find for a context that must exist.
func (f *File) Get(name string) (*Context, error) {
	c := f.Find(name)
	if c == nil {
		return nil, hint.Add(fmt.Errorf("there is no context %q", name), "synod context list shows your contexts, and synod context create makes one")
	}
	return c, nil
}

// Put makes the paths of c absolute, and adds it, or replaces the context of its name.
func (f *File) Put(c *Context) error {
	err := c.makeAbsolute()
	if err == nil {
		err = c.check()
	}
	if err != nil {
		return fmt.Errorf("context %s: %w", c.Name, err)
	}
	old := f.Find(c.Name)
	if old != nil {
		*old = *c
		return nil
	}
	f.Contexts = append(f.Contexts, *c)
	slices.SortFunc(f.Contexts, func(a, b Context) int { return strings.Compare(a.Name, b.Name) })
	return nil
}

// Remove removes a context. No other one becomes current in its place.
func (f *File) Remove(name string) {
	f.Contexts = slices.DeleteFunc(f.Contexts, func(c Context) bool { return strings.EqualFold(c.Name, name) })
	if strings.EqualFold(f.Current, name) {
		f.Current = ""
	}
}

func (f *File) check() error {
	if f.Version != version {
		return fmt.Errorf("the version is %d, want %d", f.Version, version)
	}
	if f.Current != "" && f.Find(f.Current) == nil {
		return fmt.Errorf("the current context %q is missing", f.Current)
	}
	for i := range f.Contexts {
		err := f.Contexts[i].check()
		if err != nil {
			return fmt.Errorf("context %q: %w", f.Contexts[i].Name, err)
		}
	}
	return nil
}

// Store is the place of a user's contexts.
type Store struct {
	dir string // "" if the user has none
}

// Open returns the user's store. It ignores a relative directory: a checkout could otherwise bring
// its own contexts, and so choose whom the user trusts.
func Open(user state.Dir) Store {
	dir := string(user)
	if !filepath.IsAbs(dir) {
		return Store{}
	}
	return Store{dir: dir}
}

func (s Store) path() string { return filepath.Join(s.dir, "contexts.json") }

// Dir returns the directory for the files that commands fetch for a context.
func (s Store) Dir(name string) string { return filepath.Join(s.dir, "contexts", name) }

// exists is false also for a home that the user cannot enter, as service accounts often have.
func (s Store) exists() bool {
	if s.dir == "" {
		return false
	}
	_, err := os.Lstat(s.path())
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.ENOTDIR)
}

// Read returns the contexts. It needs no lock, because Change replaces the file as a whole.
func (s Store) Read() (*File, error) {
	if !s.exists() {
		return &File{Version: version}, nil
	}
	f := &File{}
	text, err := textfile.Read(s.path())
	if err == nil {
		err = textfile.Unmarshal(text, f)
	}
	if f.Version > version {
		return nil, hint.Add(fmt.Errorf("%s has version %d, and this release reads only version %d", s.path(), f.Version, version),
			"use the newer release that has written it, or pass --context none")
	}
	if err == nil {
		// A misspelled key could leave out a trust file without a word.
		err = errors.Join(textfile.UnmarshalStrict(text, f), f.check())
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("cannot read the contexts in %s: %w", s.path(), err),
			"repair the file, or delete it and create your contexts again: it holds no keys. To go on without it, pass --context none")
	}
	return f, nil
}

// Change reads, changes and writes the contexts, while other processes that want to do so wait.
func (s Store) Change(ctx context.Context, change func(*File) error) error {
	held, err := s.lock(ctx)
	if err != nil {
		return err
	}
	defer held.Close()
	f, err := s.Read()
	if err != nil {
		return err
	}
	err = change(f)
	if err != nil {
		return err
	}
	return wholefile.WriteJSON(s.path(), f)
}

func (s Store) lock(ctx context.Context) (*os.File, error) {
	if s.dir == "" {
		return nil, hint.Add(errors.New("there is no directory for contexts"), "set HOME to a directory that exists, or XDG_STATE_HOME to an absolute path")
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return state.Lock(ctx, s.path()+".lock")
}

// SaveFile writes a file in the directory of a context.
func SaveFile(path string, content []byte) error {
	err := wholefile.MkdirAll(filepath.Dir(path), 0o700)
	if err != nil {
		return err
	}
	return wholefile.Write(path, content, 0o600)
}
