package scaffold

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"synod/examples"
	"synod/internal/base/hint"
	"synod/internal/store/wholefile"
)

//go:embed templates
var templates embed.FS

// The languages of an application.
const (
	TypeScript = "ts"
	Go         = "go"
)

// ErrNotEmpty means that the directory already has files, which could be overwritten.
var ErrNotEmpty = errors.New("the directory is not empty")

// Project describes the application to create.
type Project struct {
	Lang   string // TypeScript or Go
	Name   string // name of the npm package, or path of the Go module
	CCFApp bool   // TypeScript: use the npm package @microsoft/ccf-app
	// Template is the name of one of Templates, Invoices, KeyBroker, or "" for a small application.
	Template string
	// Source is where Go finds the module synod: an absolute path of a directory, or an address and
	// a version, as in a replace directive. It can be "".
	Source string
}

// Base returns the last part of the name, which is also the name of a Go binary.
func (p Project) Base() string { return path.Base(p.Name) }

// plainPath matches a path that needs no quotes in go.mod.
var plainPath = regexp.MustCompile(`^[\w.~/:\\-]+$`)

// Replacement returns Source as it stands in go.mod.
func (p Project) Replacement() string {
	if p.FromClone() && !plainPath.MatchString(p.Source) {
		return strconv.Quote(p.Source)
	}
	return p.Source
}

// Names go into package.json, go.mod and sources unquoted: these characters
// need no quotes anywhere.
var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*$`)

// validSource matches an address and a version.
var validSource = regexp.MustCompile(`^$|^[\w.~/-]+ v[\w.+-]+$`)

func (p Project) check() error {
	switch {
	case p.Lang != TypeScript && p.Lang != Go:
		return fmt.Errorf("unknown language %q: want ts or go", p.Lang)
	case !validName.MatchString(p.Name) || len(p.Name) > 200:
		return fmt.Errorf("%q cannot be a name: use small letters, digits, dots, dashes and underscores", p.Name)
	case p.Lang == TypeScript && strings.Contains(p.Name, "/"):
		return fmt.Errorf("%q cannot be the name of an npm package: remove the slash", p.Name)
	case p.Lang == Go && (p.Name == "synod" || strings.HasPrefix(p.Name, "synod/")):
		return fmt.Errorf("%q is the name of the module that the application needs: use another", p.Name)
	case p.FromClone() && strings.ContainsAny(filepath.ToSlash(p.Source), "\\\r\n"):
		return fmt.Errorf("%q cannot stand in a go.mod file: use a directory without backslashes and line breaks", p.Source)
	case !p.FromClone() && !validSource.MatchString(p.Source):
		return fmt.Errorf("%q cannot stand in a go.mod file: write an address as git.example.com/group/synod.git@v0.7.0", p.Source)
	case p.Template != "":
		return checkTemplate(p.Template)
	}
	return nil
}

// checkFor returns an error if the project cannot be created in dir.
func (p Project) checkFor(dir string) error {
	err := p.check()
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("look into directory: %w", err)
	}
	if len(entries) > 0 {
		return hint.Add(fmt.Errorf("%s: %w", dir, ErrNotEmpty), "name a directory that is empty or does not exist")
	}
	return nil
}

// Write creates the project in dir, which must be empty or not exist. It returns the names
// of the files, relative to dir and with slashes.
func Write(dir string, p Project) ([]string, error) {
	err := p.checkFor(dir)
	if err != nil {
		return nil, err
	}
	files, err := p.files()
	if err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if err := writeFile(filepath.Join(dir, filepath.FromSlash(name)), files[name]); err != nil {
			return nil, err
		}
	}
	return names, nil
}

// files returns the project's files by name.
func (p Project) files() (map[string]string, error) {
	switch {
	case p.NeedsNpm():
		return exampleFiles(p)
	case p.Template != "":
		return plainExampleFiles(p)
	case p.CCFApp:
		return ccfAppFiles(p)
	case p.FromClone():
		return cloneFiles(p)
	}
	return ownFiles(p)
}

// ccfAppFiles returns the small application without synod:db, so that it also runs on CCF.
func ccfAppFiles(p Project) (map[string]string, error) {
	files, err := ownFiles(p)
	if err != nil {
		return nil, err
	}
	delete(files, "types/ccf.d.ts")
	delete(files, "types/synod-engine.d.ts")
	return files, addFiles(files, "src", templates, "templates/ccf-app/*")
}

// ownFiles fills in the files of the project's language, and returns them by name.
func ownFiles(p Project) (map[string]string, error) {
	root, files := "templates/"+p.Lang, map[string]string{}
	err := fs.WalkDir(templates, root, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name := strings.TrimSuffix(strings.TrimPrefix(file, root+"/"), ".tmpl")
		// What starts with a dot is not embedded.
		if name == "gitignore" {
			name = ".gitignore"
		}
		t, err := template.ParseFS(templates, file)
		if err != nil {
			return fmt.Errorf("read template: %w", err)
		}
		var text strings.Builder
		if err := t.Execute(&text, p); err != nil {
			return fmt.Errorf("fill in template: %w", err)
		}
		files[name] = text.String()
		return nil
	})
	if err != nil || p.Lang != TypeScript {
		return files, err
	}
	return files, addFiles(files, "types", examples.Files, "kit/types/synod-*.d.ts")
}

// addFiles puts the files that match a pattern into the project's directory dir.
func addFiles(files map[string]string, dir string, from fs.FS, pattern string) error {
	names, err := fs.Glob(from, pattern)
	if err != nil {
		return fmt.Errorf("read template: %w", err)
	}
	for _, name := range names {
		content, err := fs.ReadFile(from, name)
		if err != nil {
			return fmt.Errorf("read template: %w", err)
		}
		files[path.Join(dir, path.Base(name))] = string(content)
	}
	return nil
}

// writeFile never replaces a file.
func writeFile(to, text string) error {
	if err := wholefile.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	err := wholefile.Create(to, []byte(text), 0o644)
	if err != nil {
		return fmt.Errorf("write file: %w", err)
	}
	return nil
}
