package glob

import (
	"io/fs"
	"os"
	"path/filepath"
)

// In returns the paths below dir that match a pattern, which has forward slashes. Unlike in
// filepath.Glob, characters such as [ in dir have no special meaning.
func In(dir, pattern string) ([]string, error) {
	paths, err := fs.Glob(os.DirFS(dir), pattern)
	for i, path := range paths {
		paths[i] = filepath.Join(dir, path)
	}
	return paths, err
}
