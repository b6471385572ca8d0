package bundle

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"

	"synod/internal/base/textfile"
)

// Bundle is the argument of the set_js_app action (CCF: include/ccf/js/bundle.h).
type Bundle struct {
	Metadata json.RawMessage `json:"metadata"`
	Modules  []Module        `json:"modules"`
}

// Module is one source file. Name is its path relative to src, without a leading slash.
// Source is its text.
type Module struct {
	Name   string `json:"name"`
	Source string `json:"module"`
}

// Parse reads an encoded bundle. It checks the form of the metadata, and that the module of
// every endpoint exists. The error is an *Error with all faults.
func Parse(b []byte) (*Bundle, error) {
	b, err := textfile.Decode(b)
	if err != nil {
		return nil, &Error{Faults: []Fault{encodingFault("", err)}}
	}
	var out Bundle
	dec := json.NewDecoder(bytes.NewReader(b))
	unknown, err := textfile.CheckKeys(b, &out)
	if err == nil && len(unknown) > 0 {
		err = unknown[0]
	}
	if err == nil {
		err = dec.Decode(&out)
	}
	if err != nil {
		return nil, &Error{Faults: []Fault{{
			Text: fmt.Sprintf("not a bundle: %s", textfile.Locate(b, &out, err)),
			Hint: `a bundle is {"metadata":{"endpoints":{…}},"modules":[{"name":…,"module":…},…]}, as synod app build writes it`,
		}}}
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, &Error{Faults: []Fault{{Text: "not a bundle: there is data after the JSON value"}}}
	}
	var fs faults
	names := make(map[string]bool, len(out.Modules))
	for i, m := range out.Modules {
		name := strings.TrimPrefix(m.Name, "/")
		switch {
		case name == "":
			fs.add(Fault{Where: fmt.Sprintf("modules[%d].name", i), Text: "is empty"})
		case names[name]:
			fs.add(Fault{Where: fmt.Sprintf("modules[%d].name", i), Text: fmt.Sprintf("%q occurs twice", m.Name)})
		}
		names[name] = true
	}
	man := parseManifest(out.Metadata, "", &fs)
	for _, e := range man {
		if e.module != "" && !names[strings.TrimPrefix(e.module, "/")] {
			fs.add(Fault{
				Where: "metadata." + e.where + ".js_module",
				Text:  fmt.Sprintf("the bundle has no module %q", e.module),
			})
		}
	}
	if err := fs.err(); err != nil {
		return nil, err
	}
	if out.Metadata, err = spreadSettings(out.Metadata); err != nil { // another tool has copied app.json
		return nil, err
	}
	return &out, nil
}

// Encode returns the bundle as JSON. Modules are sorted by name, and there are no HTML
// escapes, so that equal sources give equal bytes.
func (b *Bundle) Encode() ([]byte, error) {
	sorted := Bundle{Metadata: b.Metadata, Modules: append([]Module{}, b.Modules...)}
	sort.Slice(sorted.Modules, func(i, j int) bool { return sorted.Modules[i].Name < sorted.Modules[j].Name })
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(sorted); err != nil {
		return nil, fmt.Errorf("encode bundle: %w", err)
	}
	return out.Bytes(), nil
}

// Texts returns the source texts of the modules by name.
func (b *Bundle) Texts() map[string]string {
	texts := make(map[string]string, len(b.Modules))
	for _, m := range b.Modules {
		texts[m.Name] = m.Source
	}
	return texts
}
