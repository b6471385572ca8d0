package testkit

import (
	"os"
	"path/filepath"
	"regexp"
	"sync"
)

// startDir is the directory of the package under test. It is read at once, because a test may leave it.
var startDir, errStartDir = os.Getwd()

// root searches upwards for the main module. It passes the modules inside it, such as the operator's.
var root = sync.OnceValue(func() string {
	mainModule := regexp.MustCompile(`(?m)^module synod\s*$`)
	for dir := Must(startDir, errStartDir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		text, err := os.ReadFile(filepath.Join(dir, "go.mod")) //nolint:gosec // a file of the repository
		if err == nil && mainModule.Match(text) {
			return dir
		}
	}
	panic(startDir + " is not in Synod's repository: run the test with go test")
})

// Repo returns the absolute path of a file, given by its path from the root of the repository.
func Repo(path ...string) string {
	return filepath.Join(root(), filepath.Join(path...))
}
