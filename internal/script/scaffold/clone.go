package scaffold

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"synod/internal/base/hint"
)

// These match lines of Synod's go.mod, as go mod tidy writes them.
var (
	moduleLine      = regexp.MustCompile(`(?m)^module synod\s*$`)
	requirementLine = regexp.MustCompile(`(?m)^(?:\t|require )(\S+ v\S+)\s*(?://.*)?$`)
)

// engineMark matches the constants that the engine's doc.go uses, and that only generated files of the right
// version declare.
var engineMark = regexp.MustCompile(`runMakeGenerate\w+`)

// readClone returns a file of a clone. name has slashes.
func readClone(dir, name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(dir, filepath.FromSlash(name))) //nolint:gosec // the user has named the directory
	return string(text), err
}

// CheckClone returns an error unless dir is the top directory of the module synod.
func CheckClone(dir string) error {
	module, err := readClone(dir, "go.mod")
	if err != nil {
		return err
	}
	if !moduleLine.MatchString(module) {
		return fmt.Errorf("%s is of another module than synod", filepath.Join(dir, "go.mod"))
	}
	return nil
}

// FromClone reports whether the project gets the module synod from a directory.
func (p Project) FromClone() bool { return filepath.IsAbs(p.Source) }

// cloneFiles returns a Go application that builds without go mod tidy. Go wants the main module to list
// Synod's requirements with their sums, so the application gets those of the clone. go mod tidy would find
// fewer, but needs the network for modules that no build uses.
func cloneFiles(p Project) (map[string]string, error) {
	files, err := ownFiles(p)
	if err != nil {
		return nil, err
	}
	module, err := readClone(p.Source, "go.mod")
	if err != nil {
		return nil, fmt.Errorf("read Synod's requirements: %w", err)
	}
	files["go.sum"], err = readClone(p.Source, "go.sum")
	if err != nil {
		return nil, fmt.Errorf("read Synod's requirements: %w", err)
	}
	var lines []string
	for _, found := range requirementLine.FindAllStringSubmatch(module, -1) {
		lines = append(lines, "\t"+found[1]+" // indirect\n")
	}
	slices.Sort(lines)
	files["go.mod"] += "\nrequire (\n" + strings.Join(lines, "") + ")\n"
	return files, nil
}

// Prepare generates the JavaScript engine in the project's clone, if that lacks the engine or has an outdated
// one: the engine is not in git, and no node compiles without it. This takes long, so Prepare first refuses
// what Write would refuse for dir. Progress goes to log.
func Prepare(ctx context.Context, dir string, p Project, log io.Writer) error {
	if !p.FromClone() || hasEngine(p.Source) {
		return nil
	}
	err := p.checkFor(dir)
	if err != nil {
		return err
	}
	return generateEngine(ctx, p.Source, log)
}

func generateEngine(ctx context.Context, dir string, log io.Writer) error {
	_, _ = fmt.Fprintf(log, "generating the JavaScript engine in %s, which can take a minute\n", dir)
	cmd := exec.CommandContext(ctx, "go", "run", "./tools/js-engine")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	// The user's workspace may lack the clone, and a generator for the user's target system would not run here.
	cmd.Env = append(cmd.Environ(), "GOWORK=off", "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	err := cmd.Run()
	if err != nil {
		return hint.Add(fmt.Errorf("generate the JavaScript engine in %s: %w", dir, err),
			"this needs Go, npm, their registries, and the right to write into the clone; when go generate ./... works there, repeat this command")
	}
	return nil
}

func hasEngine(dir string) bool {
	doc, err := readClone(dir, "internal/script/js/engine/doc.go")
	if err != nil {
		return false
	}
	generated, err := readClone(dir, "internal/script/js/engine/embed_gen.go")
	if err != nil {
		return false
	}
	for _, mark := range engineMark.FindAllString(doc, -1) {
		if !strings.Contains(generated, "const "+mark+" ") {
			return false
		}
	}
	return true
}
