package appsource

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Module is the name of the module with the statement.
const Module = "synod/source.js"

// marker begins the module's only line. A Source follows, as JSON.
const marker = "//# source.v1="

// Source is what a bundle was built from.
type Source struct {
	Origin
	Digest string `json:"digest"` // of Files and Dependencies
	// Files has the texts by their paths from the application's directory. It is empty if the
	// modules are the files.
	Files map[string]string `json:"files"`
	// Dependencies are the inputs whose text is not published: packages, settings and JSON files.
	// Each has its version, if any, and a SHA-256. An import that a link or a setting redirects has its target.
	Dependencies map[string]string `json:"dependencies"`
}

// Origin tells where to find a source. No build can prove it.
type Origin struct {
	Repository string `json:"repository,omitempty"`
	Commit     string `json:"commit,omitempty"`
	Directory  string `json:"directory,omitempty"` // in the repository
	Modified   bool   `json:"modified,omitempty"`  // an input differs from the commit
	Synod      string `json:"synod,omitempty"`     // the version that built it
}

// New returns a source without an origin.
func New(files, dependencies map[string]string) *Source {
	digest := sha256.Sum256([]byte(line([]any{files, dependencies})))
	return &Source{Digest: fmt.Sprintf("%x", digest), Files: files, Dependencies: dependencies}
}

// Text returns the text of the module.
func (s *Source) Text() string { return marker + line(s) }

// line returns JSON and a line end. The encoder escapes everything that would end a comment.
func line(v any) string {
	var out strings.Builder
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v) // it has only strings and booleans
	return out.String()
}

// Is reports whether a module is a statement, and so has no code. Anything else of that name is a
// module like the others.
func Is(name, text string) bool {
	return name == Module && strings.HasPrefix(text, marker) && utf8.ValidString(text) &&
		!strings.ContainsAny(strings.TrimSuffix(text, "\n"), "\x00\r\n\u2028\u2029")
}

// Parse reads the text of the module. It returns nil unless Text would write just that: in
// another spelling, a browser could find other files.
func Parse(text string) *Source {
	var s Source
	if json.Unmarshal([]byte(strings.TrimPrefix(text, marker)), &s) != nil || s.Text() != text {
		return nil
	}
	return &s
}

// Describe returns the origin in one line.
func (o Origin) Describe() string {
	if o.Commit == "" {
		return "no git commit"
	}
	text := "commit " + o.Commit
	if o.Repository != "" {
		text += " of " + o.Repository
	}
	if o.Directory != "" {
		text += ", directory " + o.Directory
	}
	if o.Modified {
		text += ", with uncommitted changes"
	}
	return strings.Join(strings.Fields(text), " ")
}
