package bundle

import (
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"synod/internal/base/textfile"
)

// extendsMax bounds the files that are read for one tsconfig.json, which may extend each other.
const extendsMax = 16

var (
	// tsconfig.json has comments and trailing commas. A string is matched first, since it may look like a comment.
	stringOrComment = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|//.*|/\*(?s:.*?)\*/`)
	extendsKey      = regexp.MustCompile(`"extends"\s*:\s*(\[[^\]]*|"[^"]*")`)
	quotedName      = regexp.MustCompile(`"([^"]+)"`)
)

// unhonoured are the settings of tsc that change what a program does, and that esbuild cannot follow.
var unhonoured = []struct {
	name    string
	setting *regexp.Regexp // its first group is the value that has an effect
	effect  string
}{
	{
		"emitDecoratorMetadata", regexp.MustCompile(`"emitDecoratorMetadata"\s*:\s*(true)?`),
		"the build knows no types, so design:type and design:paramtypes are undefined. Name the types in the decorators, as in @inject(Rates), or compile with tsc into src",
	},
	{
		"plugins", regexp.MustCompile(`"plugins"\s*:\s*(\[[^\]]*"transform")?`),
		"the build runs no transformer. Compile with your own tools into src",
	},
}

// unhonouredSettings warns of such settings in the application's tsconfig.json, and in the files that it extends.
func unhonouredSettings(dir string) (warnings []string) {
	decided := map[string]bool{}
	for file, text := range extended(filepath.Join(dir, "tsconfig.json")) {
		for _, u := range unhonoured {
			if m := u.setting.FindStringSubmatch(text); m != nil && !decided[u.name] {
				decided[u.name] = true
				if name, _ := slashRel(dir, file); m[1] != "" {
					warnings = append(warnings, Fault{File: name, Text: u.name + " has no effect: " + u.effect}.String())
				}
			}
		}
	}
	return warnings
}

// extended yields a tsconfig.json and the files that it extends, each with its text without comments.
func extended(first string) iter.Seq2[string, string] {
	return func(yield func(file, text string) bool) {
		todo := []string{first}
		for range extendsMax {
			if len(todo) == 0 {
				break
			}
			file := todo[len(todo)-1] // the last base overrides the others
			todo = todo[:len(todo)-1]
			raw, _ := textfile.Read(file) // esbuild reports a file that it cannot read
			text := stringOrComment.ReplaceAllStringFunc(string(raw), func(found string) string {
				if found[0] == '"' {
					return found
				}
				return " "
			})
			if !yield(file, text) {
				return
			}
			if m := extendsKey.FindStringSubmatch(text); m != nil {
				for _, base := range quotedName.FindAllStringSubmatch(m[1], -1) {
					todo = append(todo, baseConfig(filepath.Dir(file), base[1]))
				}
			}
		}
	}
}

// baseConfig returns the file that extends names in a file of dir: by a relative path, or in a package.
func baseConfig(dir, name string) string {
	for {
		stem := filepath.Join(dir, "node_modules", name)
		if strings.HasPrefix(name, ".") {
			stem = filepath.Join(dir, name)
		}
		for _, file := range []string{stem, stem + ".json", filepath.Join(stem, "tsconfig.json")} {
			if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
				return file
			}
		}
		if strings.HasPrefix(name, ".") || dir == filepath.Dir(dir) {
			return ""
		}
		dir = filepath.Dir(dir)
	}
}
