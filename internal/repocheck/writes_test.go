package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// directWriters may write without package wholefile, for these reasons. An entry is a directory, or a file
// with the functions that it may use. "internal/" is left out at the start.
var directWriters = map[string][]string{
	"is the one way": {"store/wholefile"},
	"syncs by itself, behind an interface with which tests crash it at each step": {
		"store/ledger/fs.go OpenFile Mkdir Rename",
	},
	"syncs by itself, because all releases must recognise its temporary names": {
		"managed/backup/backupstore/dir.go CreateTemp MkdirAll Rename",
	},
	"continues a file or directory that it keeps open, and syncs it": {
		"cli/ledgercmd/download.go OpenFile",
		"image/vm/extract.go OpenFile",
		"ledgerapp/entries/import_rejects.go OpenFile",
		"managed/provision/process/kept.go Link",
		"seat/files.go OpenRoot",
		"store/hostfile/hostfile.go OpenFile",
	},
	"writes to the kernel, a device or a file system in memory": {
		"crypto/attest/snp/device_linux.go OpenFile",
		"crypto/attest/tpm/client.go OpenFile",
		"image/guest/system_linux.go MkdirAll OpenFile Rename WriteFile",
		"managed/provision/process/limits.go MkdirAll WriteFile",
		"node/tee/tsm.go Mkdir OpenFile",
	},
	"writes a lock or a file that has no use after the end of the process": {
		"cli/entrycmd/import_inputs.go CreateTemp",
		"crypto/attest/virtual.go OpenFile",
		"managed/backup/nodefiles/disks.go Create",
		"managed/backup/nodefiles/nodes.go CreateTemp",
		"managed/browse/run.go CreateTemp",
		"managed/server/server.go OpenFile",
		"store/filelock",
		"verify/unpack/archive.go MkdirAll OpenFile",
	},
	"writes logs, metrics or an index, whose end a power cut may take": {
		"lab/launcher/log.go OpenFile",
		"managed/decisions/store.go OpenFile",
		"managed/history/store.go OpenFile",
		"managed/provision/process/log.go OpenFile Rename",
		"managed/provision/process/start.go OpenFile",
		"operator/internal/management/logs.go MkdirAll OpenFile Rename",
	},
	"builds, tests or measures the product": {
		"e2e", "tools", "image/pack/packtest", "operator/cluster", "operator/internal/chart/pack",
		"lab/bench", "lab/fakeledger", "lab/fakesnp", "lab/mutate", "lab/promises", "lab/refpage",
	},
	"is copied into users' modules, which cannot import internal packages": {
		"examples/four-eyes/verifiers/go/approval/approval.go OpenFile",
	},
}

var (
	writingFunction = regexp.MustCompile(`^(os|ioutil)\.(WriteFile|Create|CreateTemp|TempFile|OpenFile|OpenRoot|Mkdir|MkdirAll|Rename|Link|Symlink|CopyFS)$|` +
		`^(syscall|unix|windows)\.(Creat|CreateFile|Open|Mkdir|Rename|Link|Symlink)(at2?)?$`)
	readingFlags = regexp.MustCompile(`^os\.O_RDONLY( \| \w+\.O_(NOFOLLOW|NONBLOCK|DIRECTORY))*$`)
)

// directWrites returns the functions with which a Go file can make a file or a name that is not synced.
func directWrites(t *testing.T, name, text string) (functions []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	packages := map[string]string{}
	for _, spec := range file.Imports {
		imported := path.Base(strings.Trim(spec.Path.Value, `"`))
		local := imported
		if spec.Name != nil {
			local = spec.Name.Name
		}
		packages[local] = imported
	}
	onlyReads := map[ast.Expr]bool{}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.CallExpr:
			onlyReads[n.Fun] = len(n.Args) == 3 && readingFlags.MatchString(types.ExprString(n.Args[1]))
		case *ast.SelectorExpr:
			if !onlyReads[n] && writingFunction.MatchString(packages[types.ExprString(n.X)]+"."+n.Sel.Name) {
				functions = append(functions, n.Sel.Name)
			}
		}
	}
	return functions
}

// TestRecordsAreWrittenThroughWholefile reads the files of all systems and modules. Other tests cannot see a missing
// sync, because a killed process leaves its writes in the page cache.
func TestRecordsAreWrittenThroughWholefile(t *testing.T) {
	var exceptions []string
	for _, entries := range directWriters {
		exceptions = append(exceptions, entries...)
	}
	used := map[string]bool{}
	sources(t, func(name, text string) {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return
		}
		for _, function := range directWrites(t, name, text) {
			i := slices.IndexFunc(exceptions, func(exception string) bool {
				words := strings.Fields(exception)
				return under(strings.TrimPrefix(name, "internal/"), words[0]) && (len(words) == 1 || slices.Contains(words, function))
			})
			if i < 0 {
				t.Errorf("%s uses %s, whose result a power cut can undo: use internal/store/wholefile", name, function)
				continue
			}
			used[exceptions[i]] = true
		}
	})
	for _, exception := range exceptions {
		if !used[exception] {
			t.Errorf("the exception %q is not needed: remove it", exception)
		}
	}
}

func TestDirectWritesAreRecognized(t *testing.T) {
	for expression, want := range map[string]string{
		`os.WriteFile(name, nil, 0)`:                        "WriteFile",
		`renamed.Rename`:                                    "Rename",
		`unix.Openat(0, name, 0, 0)`:                        "Openat",
		`os.OpenFile(name, flag, 0)`:                        "OpenFile",
		`os.OpenFile(name, os.O_RDONLY|os.O_CREATE, 0)`:     "OpenFile",
		`os.OpenFile(name, os.O_RDONLY|unix.O_NOFOLLOW, 0)`: "",
		`wholefile.Rename(name, other)`:                     "",
	} {
		text := `package p; import ("os"; renamed "os"; "golang.org/x/sys/unix"); var _ = ` + expression
		got := strings.Join(directWrites(t, "p.go", text), " ")
		if got != want {
			t.Errorf("%s: got %q, want %q", expression, got, want)
		}
	}
}
