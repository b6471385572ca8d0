package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

// releasedValues has the variables by which the scripts know a release's files: the last transaction that Alice's
// keeper has seen, the ledger's key, last transaction, node binary, and entries before and after one more, and the
// constitution in Dave's charter.
var releasedValues = map[string][]string{
	"0.4.0": {"SEEN=4.89", "KEY=bc1192157155", "LAST=2.46", "HOST_DATA=6e99015d", "ENTRIES=6", "ENTRIES_AFTER=7", "CONSTITUTION=720620253270"},
	"0.5.0": {"SEEN=4.104", "KEY=19396e85c24f", "LAST=2.48", "HOST_DATA=2098f03a", "ENTRIES=7", "ENTRIES_AFTER=8", "CONSTITUTION=720620253270"},
	"0.6.0": {"SEEN=4.97", "KEY=ed220f8f89d5", "LAST=2.48", "HOST_DATA=5caf37c0", "ENTRIES=7", "ENTRIES_AFTER=8", "CONSTITUTION=110d2760e5ed"},
}

// TestPromisedFilesKeepTheirMeaning runs today's commands on the files of testdata/release-*/README.md.
// A line with the condition [since:VERSION] is for what that release has stored for the first time.
func TestPromisedFilesKeepTheirMeaning(t *testing.T) {
	tier.Check(t)
	promises.Stored(t)
	for _, version := range promises.Since("0.4.0") {
		t.Run(version, func(t *testing.T) { testscript.Run(t, promisedParams(t, version)) })
	}
}

func promisedParams(t *testing.T, version string) testscript.Params {
	t.Helper()
	common := scriptParams("testdata/promised")
	params := common
	params.Setup = func(e *testscript.Env) error {
		e.Setenv("RELEASE", version)
		e.Vars = append(e.Vars, releasedValues[version]...)
		return common.Setup(e)
	}
	params.Condition = func(condition string) (bool, error) {
		first, ok := strings.CutPrefix(condition, "since:")
		if !ok {
			return common.Condition(condition)
		}
		return slices.Contains(promises.Since(first), version), nil
	}
	params.Cmds["consortium"] = func(ts *testscript.TestScript, _ bool, args []string) {
		ts.Setenv("ADDRESS", ports.Address(t))
		ts.Setenv("NODE_ADDRESS", ports.Address(t))
		copyConsortium(ts, args[0])
	}
	return params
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
