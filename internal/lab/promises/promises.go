package promises

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var record = flag.Bool("record", false, "add new names to the files of promises")

// separator stands between a name and its meaning: names do not hold it.
const separator = ": "

// Keep fails the test for each broken promise in file: a name that is missing now, or whose
// meaning has changed. now has the current meanings by name. Names and meanings must not
// contain line breaks. With the flag -record, Keep adds new names to the file. It never
// removes or changes a line.
func Keep(t testing.TB, file string, now map[string]string) {
	t.Helper()
	promised, err := read(file)
	if err != nil && !(os.IsNotExist(err) && *record) {
		t.Fatal(err)
	}
	for _, broken := range compare(promised, now) {
		t.Errorf("%s. An earlier release promised this in %s: keep it working, also if there is a replacement (docs/compatibility.md)", broken, filepath.Base(file))
	}
	if !*record {
		return
	}
	all := maps.Clone(now)
	maps.Copy(all, promised)
	if err := os.WriteFile(file, []byte(format(all)), 0o644); err != nil { //nolint:gosec // a file of the repository
		t.Fatal(err)
	}
}

// compare says which promises are broken, in the order of their names.
func compare(promised, now map[string]string) []string {
	var broken []string
	for _, name := range slices.Sorted(maps.Keys(promised)) {
		switch meaning, ok := now[name]; {
		case !ok:
			broken = append(broken, fmt.Sprintf("%s is gone (it was: %s)", name, promised[name]))
		case meaning != promised[name]:
			broken = append(broken, fmt.Sprintf("%s changed from %q to %q", name, promised[name], meaning))
		}
	}
	return broken
}

func read(file string) (map[string]string, error) {
	text, err := os.ReadFile(file) //nolint:gosec // a test's own file
	if err != nil {
		return nil, err
	}
	promised := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, meaning, ok := strings.Cut(strings.TrimSuffix(line, "\n"), separator)
		if !ok {
			return nil, fmt.Errorf("%s: %q is not a name, a colon and a meaning", file, line)
		}
		promised[name] = meaning
	}
	return promised, nil
}

func format(promised map[string]string) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(promised)) {
		b.WriteString(name + separator + promised[name] + "\n")
	}
	return b.String()
}

// Releases are the versions of docs/compatibility.md, oldest first. Directories named release-VERSION
// have what they stored.
var Releases = []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"}

// Since returns the releases from a version on: those that store what came with it.
func Since(version string) []string { return Releases[slices.Index(Releases, version):] }

// Stored is for tests that open files of an earlier release. If the test fails, it logs
// advice.
func Stored(t testing.TB) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("This release must read everything that earlier releases stored: support the old format together with the new one (docs/compatibility.md).")
		}
	})
}
