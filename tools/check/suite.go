//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// suite is a target of make: test, check or release-check.
type suite string

// script lists the suite's parts, and builds what they need. stages/parts.sh describes its arguments.
func (su suite) script() string { return "tools/check/stages/" + string(su) }

// dir has a directory for each stage, with the log and the result of each part.
func (su suite) dir() string { return filepath.Join(".cache", string(su)) }

// remembers is false for make test. It must work in a source archive, which has no git to tell what has
// changed. Go's own cache makes its second run quick.
func (su suite) remembers() bool { return su != "test" }

// isOfCommit is true for the release check, whose results must describe a commit.
func (su suite) isOfCommit() bool { return su == "release-check" }

// finish lets the script judge the Go tests of all parts together, once every part has passed.
func (su suite) finish(ctx context.Context, stages []stage) error {
	args := []string{"finish"}
	for _, p := range allParts(stages) {
		args = append(args, p.file(eventsLog))
	}
	cmd := exec.CommandContext(ctx, su.script(), args...) //nolint:gosec // a script of this repository
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stdout
	err := cmd.Run()
	if err != nil {
		return fmt.Errorf("%s finish: %w", su.script(), err)
	}
	return nil
}
