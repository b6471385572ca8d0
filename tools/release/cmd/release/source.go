package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// source is what a release is made from.
type source struct {
	version string // "0.2.0"
	commit  string // full hash
	time    time.Time
	file    []byte // versionFile, with the commit in it

	goVersion, nodeVersion string
}

const (
	versionFile = "serve/version.go"
	mark        = "$Format:%H %ct$" // in versionFile; git archive replaces it
)

var (
	versionLine = regexp.MustCompile(`(?m)^const Version = "synod-(\d+\.\d+\.\d+)"$`)
	sourceLine  = regexp.MustCompile(`(?m)^var source = "([0-9a-f]{40,}) (\d+)"$`)
)

// readSource reads the source in the working directory, a clone or an archive made by git.
func readSource(ctx context.Context) (source, error) {
	var s source
	text, err := os.ReadFile(versionFile)
	if err != nil {
		return s, err
	}
	if bytes.Contains(text, []byte(mark)) { // a clone
		commit, err := fromGit(ctx)
		if err != nil {
			return s, err
		}
		text = bytes.Replace(text, []byte(mark), []byte(commit), 1)
	}
	version, commit := versionLine.FindSubmatch(text), sourceLine.FindSubmatch(text)
	if version == nil || commit == nil {
		return s, fmt.Errorf("%s needs a version like synod-0.2.0, and the commit or %s", versionFile, mark)
	}
	s.version, s.commit, s.file = string(version[1]), string(commit[1]), text
	at, err := strconv.ParseInt(string(commit[2]), 10, 64)
	if err != nil {
		return s, fmt.Errorf("time of the commit: %w", err)
	}
	s.time = time.Unix(at, 0).UTC()
	return s, s.readTools(ctx)
}

// fromGit returns what git archive writes in the place of the mark.
func fromGit(ctx context.Context) (string, error) {
	changed, err := output(ctx, "git", "status", "--porcelain")
	if err != nil {
		return "", fmt.Errorf("the source must be a clone, or an archive made by git archive: %w", err)
	}
	if changed != "" {
		return "", fmt.Errorf("commit first: a release names its commit, but these files are not part of it:\n%s", changed)
	}
	return output(ctx, "git", "log", "-1", "--format=%H %ct")
}

func (s *source) readTools(ctx context.Context) (err error) {
	if s.goVersion, err = output(ctx, "go", "env", "GOVERSION"); err != nil {
		return err
	}
	if s.goVersion != runtime.Version() {
		return fmt.Errorf("this tool was built with %s, but the command go is %s: run make release", runtime.Version(), s.goVersion)
	}
	s.nodeVersion, err = output(ctx, "node", "--version")
	if errors.Is(err, exec.ErrNotFound) {
		return errors.New("a release contains the portal: install Node.js with npm, which builds it")
	}
	return err
}

func output(ctx context.Context, name string, args ...string) (string, error) {
	return outputOf(exec.CommandContext(ctx, name, args...)) //nolint:gosec // a program of the build
}

func outputOf(cmd *exec.Cmd) (string, error) {
	cmd.Env, cmd.Stderr = append(cmd.Environ(), fixed...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return strings.TrimSpace(string(out)), nil
}
