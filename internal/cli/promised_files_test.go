package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

// TestPromisedFilesKeepTheirMeaning runs today's commands on the files of testdata/release-0.4.0/README.md.
func TestPromisedFilesKeepTheirMeaning(t *testing.T) {
	tier.Check(t)
	promises.Stored(t)
	params := scriptParams("testdata/promised")
	params.Cmds["consortium"] = func(ts *testscript.TestScript, _ bool, args []string) {
		ts.Setenv("ADDRESS", ports.Address(t))
		ts.Setenv("NODE_ADDRESS", ports.Address(t))
		copyConsortium(ts, args[0])
	}
	testscript.Run(t, params)
}

// copyConsortium copies a release's files into the script's directory. It changes only the directory and the
// services' addresses that they name.
func copyConsortium(ts *testscript.TestScript, version string) {
	address := ts.Getenv("ADDRESS")
	moved := strings.NewReplacer("/srv/consortium", ts.Getenv("WORK"), "127.0.0.1:21006", address, "127.0.0.1:21009", address)
	release := os.DirFS("testdata/release-" + version + "/consortium")
	ts.Check(fs.WalkDir(release, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.MkdirAll(ts.MkAbs(name), 0o700) //nolint:gosec // the script's own directory
		}
		content, err := fs.ReadFile(release, name)
		if err != nil {
			return err
		}
		if filepath.Ext(name) == ".json" {
			content = []byte(moved.Replace(string(content)))
		}
		return os.WriteFile(ts.MkAbs(name), content, 0o700) //nolint:gosec // some are programs
	}))
}
