// Command client-wasm builds the verifier of the TypeScript and Python clients, and puts it into both
// packages. Run it anywhere in the repository. The same sources and release of Go give the same bytes.
package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// targets are relative to the repository.
var targets = []string{"clients/typescript/verifier.wasm", "clients/python/src/synod_client/verifier.wasm"}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "client-wasm:", err)
		os.Exit(1)
	}
}

func run() error {
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("find the repository: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(module)))
	// Go does not link again if this file is up to date.
	built := filepath.Join(root, ".cache", "client-verifier.wasm")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-o", built, "./tools/client-wasm/verifier") //nolint:gosec // a path in the repository
	build.Dir, build.Stderr = root, os.Stderr
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOWASM=", "CGO_ENABLED=0", "GOFLAGS=")
	if err := build.Run(); err != nil {
		return fmt.Errorf("build the verifier: %w", err)
	}
	wasm, err := os.ReadFile(built) //nolint:gosec // a path in the repository
	if err != nil {
		return err
	}
	for _, name := range targets {
		if err := update(filepath.Join(root, name), wasm); err != nil {
			return err
		}
	}
	return nil
}

// update replaces a file in one step, unless it has this content.
func update(name string, content []byte) error {
	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, content) { //nolint:gosec // a path in the repository
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	temporary := fmt.Sprintf("%s.%d", name, os.Getpid())
	if err := os.WriteFile(temporary, content, 0o644); err != nil { //nolint:gosec // packages keep the mode, and all their users must read it
		return err
	}
	return os.Rename(temporary, name)
}
