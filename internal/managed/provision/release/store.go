package release

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/base/glob"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
)

// Store has the releases that nodes may run. It keeps a copy of each binary, so
// that a network can start more nodes of its release after the original file was replaced.
type Store struct {
	dir string

	mu      sync.Mutex
	all     map[string]Release // guarded by mu, by name
	current string             // guarded by mu: name of the server's own release
}

const releaseFile = "release.json"

// Open reads the releases in a directory. It creates the directory if necessary.
func Open(dir string) (*Store, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("directory of releases: %w", err)
	}
	if err := wholefile.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("directory of releases: %w", err)
	}
	r := &Store{dir: dir, all: map[string]Release{}}
	files, err := glob.In(dir, "*/"+releaseFile)
	if err != nil {
		return nil, fmt.Errorf("list releases: %w", err)
	}
	for _, file := range files {
		one, err := readRelease(file)
		if err != nil {
			return nil, err
		}
		r.all[one.Name] = one
	}
	return r, nil
}

func readRelease(file string) (Release, error) {
	var one Release
	err := readJSON(file, &one)
	one = one.storedIn(filepath.Dir(file))
	if info, statErr := os.Stat(file); err == nil && statErr == nil && one.AddedAt.IsZero() { // of an earlier server
		one.AddedAt = info.ModTime().UTC()
	}
	return one, err
}

// LedgerDir is the directory, in that of a release, with the files of Release.Ledger.
const LedgerDir = "ledger"

// storedIn returns r with the paths that its files have in a store.
func (r Release) storedIn(home string) Release {
	r.Path = filepath.Join(home, filepath.Base(r.Path))
	if r.Ledger != nil {
		r.Ledger = new(r.Ledger.storedIn(filepath.Join(home, LedgerDir)))
	}
	return r
}

// digest returns a SHA-256 of all binaries or images of the release, in hex.
func (r Release) digest() string {
	own := r.HostData
	if r.Machine != nil {
		own = r.Machine.Digest
	}
	if r.Ledger == nil {
		return own
	}
	return sha256hex.Sum([]byte(own + r.Ledger.digest()))
}

// sameBinaries reports whether nodes of both releases run and prove the same.
func sameBinaries(a, b *Release) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.HostData == b.HostData && slices.Equal(a.Args, b.Args) && maps.EqualFunc(a.Allow, b.Allow, slices.Equal) && sameBinaries(a.Ledger, b.Ledger)
}

// digestShown is the number of hex digits of a binary's digest in the name of its release.
const digestShown = 12

// AddBinaries copies the binaries of a release, and returns it with their HostData. An empty name stands
// for the version and the digest. It is an error if other binaries have this name: a release never changes.
// It refuses binaries that are too old.
func (r *Store) AddBinaries(from Release, version string) (_ Release, err error) {
	for part := &from; part != nil; part = part.Ledger {
		if part.HostData, err = sha256hex.File(part.Path); err != nil {
			return Release{}, fmt.Errorf("release %s: %w", from.Name, err)
		}
		part.Version = part.askVersion(context.Background())
		err = Release{Name: cmp.Or(from.Name, part.Path), Version: part.Version}.CheckVersion()
		if err != nil {
			return Release{}, err
		}
	}
	// Scripts find the name by the digest of synod-node. So the ledger's binary counts only if nothing else differs.
	name := cmp.Or(from.Name, version+"-"+from.HostData[:digestShown])
	if known, ok := r.Get(name); ok && from.Name == "" && known.digest() != from.digest() {
		name = version + "-" + sha256hex.Sum([]byte(from.digest()))[:digestShown]
	}
	if err := checkName(name); err != nil {
		return Release{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if known, ok := r.all[name]; ok {
		if !sameBinaries(&known, &from) {
			return Release{}, fmt.Errorf("release name %s already belongs to another binary: choose another name", name)
		}
		return known, nil
	}
	home := filepath.Join(r.dir, name)
	one := from.storedIn(home)
	one.Name, one.AddedAt = name, time.Now().UTC()
	for to, part := &one, &from; part != nil; to, part = to.Ledger, part.Ledger {
		if err := copyBinary(to.Path, part.Path); err != nil {
			return Release{}, fmt.Errorf("keep release %s: %w", name, err)
		}
		if copied, err := sha256hex.File(to.Path); err != nil || copied != to.HostData {
			return Release{}, errors.Join(fmt.Errorf("keep release %s: the binary changed while it was copied", name), err)
		}
	}
	if err := wholefile.WriteJSON(filepath.Join(home, releaseFile), one); err != nil {
		return Release{}, err
	}
	r.all[name] = one
	return one, nil
}

func checkName(name string) error {
	if strings.ContainsAny(name, "/\\\x00 ") || len(name) > 64 || name == "." || name == ".." {
		return fmt.Errorf("invalid release name %q: use up to 64 characters without spaces and slashes", name)
	}
	return nil
}

// AddMachine is like AddBinaries for a measured image. It stores files by their names, of which one.Path is one.
func (r *Store) AddMachine(one Release, version string, files map[string][]byte) (Release, error) {
	one.Name = cmp.Or(one.Name, version+"-"+one.digest()[:digestShown])
	if err := checkName(one.Name); err != nil {
		return Release{}, err
	}
	if known, ok := r.Get(one.Name); ok {
		if known.Machine == nil || *known.Machine != *one.Machine || known.digest() != one.digest() {
			return Release{}, fmt.Errorf("release name %s already belongs to another image, or to other settings: choose another name", one.Name)
		}
		return known, nil
	}
	home := filepath.Join(r.dir, one.Name)
	one = one.storedIn(home)
	one.AddedAt = time.Now().UTC()
	var err error
	for name, content := range files {
		file := filepath.Join(home, name)
		err = cmp.Or(err, wholefile.MkdirAll(filepath.Dir(file), 0o700), wholefile.Write(file, content, 0o600))
	}
	if err == nil {
		err = wholefile.WriteJSON(filepath.Join(home, releaseFile), one)
	}
	if err != nil {
		return Release{}, fmt.Errorf("keep release %s: %w", one.Name, err)
	}
	return one, nil
}

// SetCurrent sets the release of new networks.
func (r *Store) SetCurrent(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current = name
}

// Get returns a release by its name, or the current one if the name is empty.
func (r *Store) Get(name string) (Release, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	name = cmp.Or(name, r.current)
	one, ok := r.all[name]
	if !ok && filepath.Base(name) == name && name != "" {
		// Another process may have added it.
		found, err := readRelease(filepath.Join(r.dir, name, releaseFile))
		if err == nil && found.Name == name {
			r.all[name] = found
			return found, true
		}
	}
	return one, ok
}

// List returns all releases by name.
func (r *Store) List() []Release {
	r.mu.Lock()
	defer r.mu.Unlock()
	files, err := glob.In(r.dir, "*/"+releaseFile)
	if err != nil {
		panic(err) // the pattern is ours
	}
	for _, file := range files { // another process may have added some
		if one, err := readRelease(file); err == nil && r.all[one.Name].Name == "" {
			r.all[one.Name] = one
		}
	}
	all := slices.AppendSeq([]Release{}, maps.Values(r.all))
	slices.SortFunc(all, func(a, b Release) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// SetNotes stores what changes with a release.
func (r *Store) SetNotes(name, notes string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	one, ok := r.all[name]
	if !ok {
		return model.ErrNotFound
	}
	one.Notes = notes
	if err := wholefile.WriteJSON(filepath.Join(r.dir, name, releaseFile), one); err != nil {
		return err
	}
	r.all[name] = one
	return nil
}

func copyBinary(to, from string) error {
	if err := wholefile.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	in, err := os.Open(from) //nolint:gosec // the administrator's binary
	if err != nil {
		return err
	}
	defer in.Close()
	return wholefile.WriteFunc(to, 0o700, func(out *os.File) error {
		_, err := io.Copy(out, in)
		return err
	})
}

// ownArgs make the running binary a node.
var ownArgs = []string{"node"}

// FindNode returns the binary for nodes: named, if it is not empty; else synod-node in the directory
// of the running binary; else the running binary itself with the argument "node".
func FindNode(named string) (path string, args []string, err error) {
	if path, err = findBinary(named, "synod-node"); path != "" || err != nil {
		return path, nil, err
	}
	path, err = os.Executable()
	return path, ownArgs, err
}

// FindLedger is like FindNode for synod-ledger. It returns nil if there is none.
func FindLedger(named string) (*Release, error) {
	path, err := findBinary(named, "synod-ledger")
	if path == "" {
		return nil, err
	}
	return &Release{Path: path}, nil
}

func findBinary(named, usual string) (string, error) {
	if named != "" {
		return filepath.Abs(named)
	}
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find this binary: %w", err)
	}
	beside := filepath.Join(filepath.Dir(self), usual)
	if _, err := os.Stat(beside); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("find %s: %w", usual, err)
	}
	return beside, nil
}

func readJSON(name string, v any) error {
	text, err := os.ReadFile(name) //nolint:gosec // a file in the server's own directory
	if err != nil {
		return fmt.Errorf("read %s: %w", filepath.Base(name), err)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
