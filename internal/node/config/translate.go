package config

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// Kind says what a node does with a key that does not work as in CCF.
type Kind string

// The kinds of Finding.
const (
	Ignored Kind = "ignored" // the key is not needed
	Mapped  Kind = "mapped"  // another key or value takes its place
	Lost    Kind = "lost"    // the node starts, but without the feature
	Refused Kind = "refused" // the node does not start, because it would do less than the file demands
)

// Finding is a key of CCF that does not work as it does there.
type Finding struct {
	Path    string // JSON path, such as $.enclave.file
	Kind    Kind
	Message string // continues a sentence that begins with the path
}

// String returns the finding as a sentence.
func (f Finding) String() string { return f.Path + " " + f.Message }

// Translate rewrites a configuration of CCF 3 to 7 as indented JSON that Parse accepts without
// findings. Keys keep their order. Refused keys are left out too, so the caller must show the
// findings to the user. The error is an *Error with all other faults; findings are returned
// beside it.
func Translate(text []byte) (translated []byte, findings []Finding, err error) {
	root, faults, err := decode(text)
	if err != nil {
		return nil, nil, err
	}
	c, faults := read(root, faults)
	if len(faults) > 0 {
		return nil, c.Findings, &Error{Faults: faults}
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, append(root.appendJSON(nil), '\n'), "", "  ")
	return indented.Bytes(), c.Findings, err
}

// note records a finding about a key.
func (f *fields) note(name string, kind Kind, message string) {
	f.r.findings = append(f.r.findings, Finding{f.at(name), kind, message})
}

// drop removes a key, and records why. A key with an empty value demands nothing, so it is only
// ignored.
func (f *fields) drop(name string, kind Kind, message string) {
	if !f.has(name) {
		return
	}
	if kind != Ignored && f.raw(name).empty() {
		kind, message = Ignored, "has no effect: it is empty"
	}
	f.note(name, kind, message)
	f.v.remove(name)
}

// text returns a key's value if it is a string, and "" otherwise.
func (f *fields) text(name string) string {
	if v := f.raw(name); v != nil && v.kind == "string" {
		return v.text
	}
	return ""
}

// below returns the objects at a path of keys with dots between them. A * stands for each key
// of an object, and an array for each of its elements. Other values are skipped: reading
// reports them.
func (f *fields) below(path string) []*fields {
	if path == "" {
		return []*fields{f}
	}
	first, rest, _ := strings.Cut(path, ".")
	names := []string{first}
	if first == "*" {
		names = slices.Clone(f.names())
	}
	var found []*fields
	add := func(name string, v *value) {
		if v.kind == "object" {
			found = append(found, (&fields{r: f.r, path: f.at(name), v: v}).below(rest)...)
		}
	}
	for _, name := range names {
		if v := f.raw(name); v != nil {
			add(name, v)
			for i, item := range v.items {
				add(element(name, i), item)
			}
		}
	}
	return found
}
