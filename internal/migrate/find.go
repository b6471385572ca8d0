package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/store/ledger"
)

const (
	// depthMax is the number of levels of directories in which synod migrate searches.
	depthMax = 4
	// configMax is the size of the largest file that synod migrate takes for a configuration, in bytes.
	configMax = 1 << 20
)

// files has the paths of a service's files. They can be from several nodes.
type files struct {
	ledgers      map[string][]ledger.Name // by directory
	snapshots    []snapshotFile           // committed ones, the newest first
	configs      []string
	certificates []string
	applications []string // directories with app.json
}

type snapshotFile struct {
	path string
	name ledger.SnapshotName
}

// find recognises files by their names and content, because the paths in a configuration are
// often those of another machine or a container.
func find(ctx context.Context, dir string) (*files, error) {
	f := &files{ledgers: map[string][]ledger.Name{}}
	err := f.search(ctx, filepath.Clean(dir), 0)
	slices.SortStableFunc(f.snapshots, func(a, b snapshotFile) int { return cmp.Compare(b.name.SeqNo, a.name.SeqNo) })
	return f, err
}

func (f *files) search(ctx context.Context, dir string, depth int) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if depth > 0 && slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == reportFile }) {
		return nil // the result of an earlier run
	}
	for _, e := range entries {
		name, path := e.Name(), filepath.Join(dir, e.Name())
		info, statErr := os.Stat(path)
		switch {
		case strings.HasPrefix(name, "."), name == "node_modules", name == "lost+found":
		case statErr == nil && info.IsDir():
			if depth < depthMax {
				err = f.search(ctx, path, depth+1)
			}
		case !e.Type().IsRegular() && (strings.HasPrefix(name, "ledger_") || strings.HasPrefix(name, "snapshot_")):
			err = fmt.Errorf("%s is not a regular file: copy it, or link to its directory", path)
		case statErr == nil && info.Mode().IsRegular():
			f.add(path, info.Size())
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// configKeys also finds a configuration that is not valid JSON, so that its fault is reported.
var configKeys = regexp.MustCompile(`(?s)"network"\s*:.*"bind_address"\s*:\s*"`)

func (f *files) add(path string, size int64) {
	dir, name := filepath.Dir(path), filepath.Base(path)
	if n, ok := ledger.ParseName(name); ok && !n.Ignored && !n.Recovery {
		f.ledgers[dir] = append(f.ledgers[dir], n)
	}
	if n, ok := ledger.ParseSnapshotName(name); ok && strings.HasSuffix(name, ".committed") {
		f.snapshots = append(f.snapshots, snapshotFile{path, n})
	}
	switch {
	case name == "service_cert.pem":
		f.certificates = append(f.certificates, path)
	case name == "app.json":
		f.applications = append(f.applications, dir)
	case filepath.Ext(name) == ".json" && size <= configMax:
		if text, err := textfile.Read(path); err == nil && configKeys.Match(text) {
			f.configs = append(f.configs, path)
		}
	}
}

// prunedFile returns the path of a pruned ledger file, or "". CCF writes none.
func (f *files) prunedFile() string {
	for _, dir := range slices.Sorted(maps.Keys(f.ledgers)) {
		for _, n := range f.ledgers[dir] {
			if n.Pruned != 0 {
				return filepath.Join(dir, n.String())
			}
		}
	}
	return ""
}
