// Package stage describes the files of a release for one platform, before they
// are packed into archives, Linux packages and images.
package stage

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Stage is a release's files for one platform, ready to be packed.
//
// Dir contains:
//
//	bin/synod (.exe on Windows); on Linux also bin/synod-node and bin/synod-ledger
//	share/constitutions/…
//	share/man/man1/*.1.gz
//	share/completions/{bash,zsh,fish,powershell}/…
//	share/systemd/… (Linux)
//	share/doc/… (licences)
//	README.md, docs/…, examples/… (documentation, in the same directories as in the source)
type Stage struct {
	Dir     string
	OS      string    // as GOOS
	Arch    string    // as GOARCH
	Version string    // without a leading v: "0.2.0"
	Commit  string    // full hash
	Time    time.Time // of the commit, in UTC: every file in every package has this time
}

// File is one regular file of a stage.
type File struct {
	Name string      // relative to Dir, with slashes: "bin/synod"
	Path string      // where to read it
	Mode fs.FileMode // 0o755 below bin, otherwise 0o644, whatever the disk says
}

// Files returns the stage's files in the order of their names, which does not
// depend on the file system.
func (s Stage) Files() ([]File, error) {
	var files []File
	err := fs.WalkDir(os.DirFS(s.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(name, "bin/") {
			mode = 0o755
		}
		files = append(files, File{Name: name, Path: filepath.Join(s.Dir, filepath.FromSlash(name)), Mode: mode})
		return nil
	})
	return files, err
}
