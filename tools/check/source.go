//go:build linux

package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// source is the state of the checkout at one time.
type source struct {
	suite           suite
	commit, product string
	files           []file   // all that git does not ignore, committed or not
	uncommitted     []string // only for a suite whose results describe a commit
	makefile        makefile
}

type file struct{ name, object string }

// readSource fails if the suite's results must describe a commit, and the product has changes that are not committed.
func (su suite) readSource() (s source, err error) {
	s.suite = su
	if !su.remembers() {
		return s, nil
	}
	digestOf := "checkout"
	if su.isOfCommit() {
		digestOf = "commit"
		err = s.readCommit()
		if err != nil {
			return s, err
		}
	}
	s.product, err = output("tools/product", digestOf)
	if err != nil {
		return s, err
	}
	objects, err := output("tools/product", "objects")
	if err != nil {
		return s, err
	}
	for line := range strings.SplitSeq(objects, "\n") {
		object, name, _ := strings.Cut(line, "\t")
		s.files = append(s.files, file{name, object})
	}
	text, err := os.ReadFile("Makefile")
	s.makefile = parseMakefile(string(text))
	return s, err
}

func (s *source) readCommit() (err error) {
	s.commit, err = output("git", "rev-parse", "--short=8", "HEAD")
	if err != nil {
		return err
	}
	status, err := output("git", "--no-optional-locks", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all")
	for line := range strings.SplitSeq(status, "\x00") {
		if line != "" {
			s.uncommitted = append(s.uncommitted, line[len("XY "):])
		}
	}
	return err
}

// changedSince returns the files that are new, deleted or different.
func (s source) changedSince(earlier source) (names []string) {
	count := map[file]int{}
	for _, f := range slices.Concat(s.files, earlier.files) {
		count[f]++
	}
	for f, n := range count {
		if n == 1 {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var codeBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")

// key is a digest of all that the result of a part depends on.
//
// The release check takes many hours, and rewrites two pages itself. So it counts only the code blocks of a page.
func (s source) key(p part) (string, error) {
	inputs := []string{s.product, p.command, s.makefile.recipes(p.command)}
	for _, f := range s.files {
		switch {
		case !p.files.has(f.name):
		case s.suite.isOfCommit() && strings.HasSuffix(f.name, ".md"):
			page, err := os.ReadFile(f.name)
			if err != nil {
				return "", err
			}
			inputs = append(inputs, codeBlock.FindAllString(string(page), -1)...)
		default:
			inputs = append(inputs, f.name, f.object)
		}
	}
	for _, name := range s.uncommitted {
		if p.files.has(name) && !strings.HasSuffix(name, ".md") {
			return "", fmt.Errorf("%s has changes that are not committed", name)
		}
	}
	sum := sha256.Sum256([]byte(strings.Join(inputs, "\x00")))
	return hex.EncodeToString(sum[:]), nil
}

// output runs a command, and returns what it prints without the last line's end.
func output(name string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(name, args...) //nolint:gosec // git, and scripts of this repository
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %s (%w)", name, bytes.TrimSpace(stderr.Bytes()), err)
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
