package scaffold

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/hint"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

const (
	engineDoc       = "internal/script/js/engine/doc.go"
	engineGenerated = "internal/script/js/engine/embed_gen.go"
)

// projectFrom returns a project whose clone has these files.
func projectFrom(t *testing.T, files map[string]string) Project {
	t.Helper()
	clone := filepath.Join(t.TempDir(), "my synod")
	for name, text := range files {
		err := writeFile(filepath.Join(clone, name), text)
		if err != nil {
			t.Fatal(err)
		}
	}
	return Project{Lang: Go, Name: "bank", Source: clone}
}

func TestApplicationGetsTheRequirementsOfItsClone(t *testing.T) {
	const sums = "example.com/a v1.0.0 h1:sum\n"
	p := projectFrom(t, map[string]string{
		"go.mod": "module synod\n\ngo 1.27.0\n\nrequire (\n\texample.com/c v1.2.0 // a reason\n\texample.com/b v1.1.0\r\n)\n\n" +
			"require example.com/a v1.0.0 // indirect\n\ntool example.com/a\n",
		"go.sum": sums,
	})
	files := testkit.Must(p.files())
	want := "module bank\n\ngo 1.27.0\n\nrequire synod v0.0.0\n\nreplace synod => \"" + p.Source + "\"\n\nrequire (\n" +
		"\texample.com/a v1.0.0 // indirect\n\texample.com/b v1.1.0 // indirect\n\texample.com/c v1.2.0 // indirect\n)\n"
	if files["go.mod"] != want {
		t.Errorf("go.mod: got %q, want %q", files["go.mod"], want)
	}
	if files["go.sum"] != sums {
		t.Errorf("go.sum: got %q, want %q", files["go.sum"], sums)
	}
}

func TestOnlyAMissingOrOutdatedEngineIsGenerated(t *testing.T) {
	t.Setenv("PATH", "") // so each attempt fails
	doc := testkit.Must(readClone(testkit.Repo(), engineDoc))
	generated := testkit.Must(readClone(testkit.Repo(), engineGenerated))
	outdated := strings.ReplaceAll(generated, "AgainFor", "AgainFor0")
	for name, c := range map[string]struct {
		files map[string]string
		want  error
	}{
		"present":  {map[string]string{engineDoc: doc, engineGenerated: generated}, nil},
		"outdated": {map[string]string{engineDoc: doc, engineGenerated: outdated}, exec.ErrNotFound},
		"missing":  {map[string]string{engineDoc: doc}, exec.ErrNotFound},
	} {
		err := Prepare(t.Context(), t.TempDir(), projectFrom(t, c.files), io.Discard)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if err != nil && hint.Of(err) == "" {
			t.Errorf("%s: got no hint, want one", name)
		}
	}
}

func TestFullDirectoryIsRefusedBeforeTheEngineIsGenerated(t *testing.T) {
	p := projectFrom(t, map[string]string{"go.mod": "module synod\n"})
	err := Prepare(t.Context(), p.Source, p, io.Discard)
	if !errors.Is(err, ErrNotEmpty) {
		t.Errorf("got %v, want %v", err, ErrNotEmpty)
	}
}

// TestGeneratorRunsInTheClone has a small generator. TestCompileGoTemplate in e2e runs the real one.
func TestGeneratorRunsInTheClone(t *testing.T) {
	tier.Check(t)
	t.Setenv("GOOS", "windows")
	t.Setenv("GOWORK", filepath.Join(t.TempDir(), "go.work"))
	p := projectFrom(t, map[string]string{
		"go.mod":                  "module synod\n",
		"tools/js-engine/main.go": `package main; import "os"; func main() { os.Create("generated") }`,
	})
	err := Prepare(t.Context(), t.TempDir(), p, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	_, err = os.Stat(filepath.Join(p.Source, "generated"))
	if err != nil {
		t.Errorf("got %v, want the generator's file", err)
	}
}
