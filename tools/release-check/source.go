//go:build unix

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
	commit, product string
	files           []file   // of the commit
	modified        []string // those of them that differ in the checkout
	makefile        makefile
}

type file struct{ name, object string }

// readSource fails if the product has changes that are not committed: no commit would describe the results.
func readSource() (s source, err error) {
	s.product, err = output("tools/product")
	if err != nil {
		return s, err
	}
	s.commit, err = output("git", "rev-parse", "--short=8", "HEAD")
	if err != nil {
		return s, err
	}
	tree, err := output("git", "ls-tree", "-r", "-z", s.commit)
	if err != nil {
		return s, err
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(tree, "\x00"), "\x00") {
		object, name, _ := strings.Cut(line, "\t")
		s.files = append(s.files, file{name, object})
	}
	status, err := output("git", "--no-optional-locks", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=no")
	if err != nil {
		return s, err
	}
	for line := range strings.SplitSeq(status, "\x00") {
		if line != "" {
			s.modified = append(s.modified, line[len("XY "):])
		}
	}
	text, err := os.ReadFile("Makefile")
	s.makefile = parseMakefile(string(text))
	return s, err
}

var codeBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")

// key is a digest of all that the result of a part depends on. Of a page, that is only the code blocks.
func (s source) key(p part) (string, error) {
	inputs := []string{s.product, p.command, s.makefile.recipes(p.command)}
	for _, f := range s.files {
		switch {
		case !p.files.MatchString(f.name):
		case strings.HasSuffix(f.name, ".md"):
			page, err := os.ReadFile(f.name)
			if err != nil {
				return "", err
			}
			inputs = append(inputs, codeBlock.FindAllString(string(page), -1)...)
		case slices.Contains(s.modified, f.name):
			return "", fmt.Errorf("%s has changes that are not committed", f.name)
		default:
			inputs = append(inputs, f.name, f.object)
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
