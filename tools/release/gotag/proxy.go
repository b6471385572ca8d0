package gotag

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// WriteProxy adds the version to a directory that Go applications can use as GOPROXY, by a file
// address or through any web server, without access to the git host. modulePath is the
// address at which others require the tag, such as "git.example.com/group/synod.git":
// checksums are the same from both.
func (t Tag) WriteProxy(ctx context.Context, directory, modulePath string) error {
	if err := module.Check(modulePath, t.Name); err != nil {
		return err
	}
	escaped, err := module.EscapePath(modulePath)
	if err != nil {
		return err
	}
	dir := filepath.Join(directory, filepath.FromSlash(escaped), "@v")
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // no secret
		return err
	}
	mod, err := t.clone.git(ctx, nil, "cat-file", "blob", t.Commit+":go.mod")
	if err != nil {
		return err
	}
	when, err := t.clone.time(ctx, t.Commit)
	if err != nil {
		return err
	}
	info, err := json.Marshal(struct {
		Version string
		Time    time.Time
	}{t.Name, when})
	if err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, t.Name+".zip")) //nolint:gosec // a file of the build
	if err != nil {
		return err
	}
	defer file.Close()
	if err := t.writeZip(ctx, file, modulePath); err != nil {
		return err
	}
	if err := file.Close(); err != nil {
		return err
	}
	list := filepath.Join(dir, "list")
	there, err := os.ReadFile(list) //nolint:gosec // a file of the build
	if err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("read the versions that the directory has: %w", err)
	}
	versions := append(strings.Fields(string(there)), t.Name)
	semver.Sort(versions)
	for name, data := range map[string]string{
		t.Name + ".mod":  mod + "\n",
		t.Name + ".info": string(info),
		"list":           strings.Join(slices.Compact(versions), "\n") + "\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o644); err != nil { //nolint:gosec // no secret
			return err
		}
	}
	return nil
}
