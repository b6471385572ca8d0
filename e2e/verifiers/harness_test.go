//go:build e2e

package verifiers

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// commandTime limits one command.
const commandTime = 2 * time.Minute

type object = map[string]any

// check ends the tests at an error of their own, such as a full disk.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func read(path ...string) []byte { return testkit.Must(os.ReadFile(filepath.Join(path...))) } //nolint:gosec // files of the test

// write writes a file with its directory, and returns its path.
func write(dir, name string, data []byte) string {
	path := filepath.Join(dir, name)
	check(os.MkdirAll(filepath.Dir(path), 0o700))
	check(os.WriteFile(path, data, 0o600))
	return path
}

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// files is the content of a directory, by relative path.
type files map[string][]byte

func readFiles(dir string) files {
	found := files{}
	check(fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			found[name] = read(dir, name)
		}
		return err
	}))
	return found
}

// writeTo writes the files, and returns the directory.
func (f files) writeTo(path ...string) string {
	dir := filepath.Join(path...)
	check(os.MkdirAll(dir, 0o700))
	for name, data := range f {
		write(dir, name, data)
	}
	return dir
}

func encode(value any) []byte { return testkit.Must(json.Marshal(value)) }

// decode returns the value of a JSON text, or nil for any other text.
func decode[T string | []byte](text T) (value any) {
	_ = json.Unmarshal([]byte(text), &value)
	return value
}

// at returns the part of a JSON value that a path of names and indexes leads to, or nil.
func at(value any, path ...any) any {
	for _, step := range path {
		switch step := step.(type) {
		case string:
			parent, _ := value.(object)
			value = parent[step]
		case int:
			parent, _ := value.([]any)
			if step >= len(parent) {
				return nil
			}
			value = parent[step]
		}
	}
	return value
}

func textAt(value any, path ...any) string {
	text, _ := at(value, path...).(string)
	return text
}

func listAt(value any, path ...any) []any {
	list, _ := at(value, path...).([]any)
	return list
}

// tool runs a program in the repository's root. It must succeed.
func tool(t *testing.T, binary string, args ...string) {
	t.Helper()
	harness.Runner{Dir: testkit.Repo()}.Run(t, binary, args...)
}
