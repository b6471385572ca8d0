package mutate

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Sources are the files in which mutants are planted.
type Sources struct {
	texts   map[string]string // by absolute path
	changed map[string]bool
}

var sourceFile = regexp.MustCompile(`\.(go|js|py|ts|tsx)$`)

// Read reads the source files below some directories of root, except Go's tests.
func Read(root string, dirs ...string) (*Sources, error) {
	s := &Sources{texts: map[string]string{}, changed: map[string]bool{}}
	tree := os.DirFS(root)
	for _, dir := range dirs {
		err := fs.WalkDir(tree, dir, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || !sourceFile.MatchString(name) || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(tree, name)
			s.texts[filepath.Join(root, name)] = string(text)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

var nextChange = regexp.MustCompile(`(?m)^====.*\n`)

// Plant makes the changes of one mutant. A line that begins with ==== separates them. Each is a text that
// occurs once, a line of four dashes, and its replacement. There, OFF becomes what off returns for the file.
func (s *Sources) Plant(changes string, off func(file string) string) error {
	for _, change := range nextChange.Split(changes, -1) {
		was, instead, _ := strings.Cut(strings.TrimSuffix(change, "\n"), "\n----\n")
		found := 0
		for file, text := range s.texts {
			if n := strings.Count(text, was); n > 0 {
				found += n
				s.changed[file] = true
				s.texts[file] = strings.Replace(text, was, strings.ReplaceAll(instead, "OFF", off(file)), 1)
			}
		}
		if found != 1 {
			return fmt.Errorf("the code has this text %d times, want once:\n%s", found, was)
		}
	}
	return nil
}

// WriteOverlay writes the changed files into dir, and returns the file for go build -overlay. Each changed
// Go package also gets a file with the given imports and declarations.
func (s *Sources) WriteOverlay(dir, declarations string) (string, error) {
	texts := map[string]string{}
	for file := range s.changed {
		texts[file] = s.texts[file]
		if filepath.Ext(file) == ".go" {
			pkg := filepath.Dir(file)
			texts[filepath.Join(pkg, "check_off.go")] = fmt.Sprintf("package %s\n\n%s\n", filepath.Base(pkg), declarations)
		}
	}
	replace := map[string]string{}
	for file, text := range texts {
		replace[file] = filepath.Join(dir, fmt.Sprintf("%x%s", sha256.Sum256([]byte(file)), filepath.Ext(file)))
		if err := os.WriteFile(replace[file], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	listing, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, listing, 0o600)
}
