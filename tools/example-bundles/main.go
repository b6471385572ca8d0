// Command example-bundles builds the example applications with which a managed network can start. Run
// it in the root of the repository, after npm ci in examples.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/script/bundle"
	"synod/internal/script/scaffold"
	"synod/serve"
)

const out = "internal/managed/provision/built"

func main() {
	for _, t := range scaffold.FirstTemplates() {
		if err := build(t.Name); err != nil {
			fmt.Fprintf(os.Stderr, "example %s: %s\n", t.Name, err)
			os.Exit(1)
		}
	}
}

// build builds the project that synod app init writes. So members get the same bundle from
// their own copy, and can compare it with what runs.
func build(name string) error {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	project := scaffold.Project{Lang: scaffold.TypeScript, Name: name, Template: name}
	_, err = scaffold.Write(dir, project)
	if err == nil && project.NeedsNpm() {
		err = copyPackages(dir)
	}
	if err != nil {
		return err
	}
	built, err := bundle.Build(dir)
	if err != nil {
		return err
	}
	if _, err := built.AttachSource(context.Background(), serve.Version); err != nil {
		return err
	}
	var example struct {
		Bundle  json.RawMessage `json:"bundle"`
		Actions []string        `json:"actions"`
	}
	if example.Bundle, err = built.Bundle.Encode(); err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join("examples", name, "constitution", "*.js"))
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := os.ReadFile(file) //nolint:gosec // a file of the build
		if err != nil {
			return err
		}
		example.Actions = append(example.Actions, string(text))
	}
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false) // on Kubernetes, the constitution must fit into a ConfigMap of 1 MiB
	if err := enc.Encode(example); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(out, name+".json"), text.Bytes(), 0o644) //nolint:gosec // public, like the sources
}

// copyPackages copies the installed packages that are not only for development. With a link,
// the bundle would name the repository's directory.
func copyPackages(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "package-lock.json")) //nolint:gosec // a file of the build
	if err != nil {
		return err
	}
	var lock struct{ Packages map[string]struct{ Dev bool } }
	if err := json.Unmarshal(text, &lock); err != nil {
		return err
	}
	for path, p := range lock.Packages {
		if path == "" || p.Dev || strings.Count(path, "node_modules/") > 1 {
			continue // a package inside another one is copied with it
		}
		if err := os.CopyFS(filepath.Join(dir, path), os.DirFS(filepath.Join("examples", path))); err != nil {
			return fmt.Errorf("copy %s: %w; run npm ci in examples", path, err)
		}
	}
	return nil
}
