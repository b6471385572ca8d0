package unittest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/script/js"
)

// describeModule imports an application's modules, and exports their description for probe.js.
const describeModule = "synod/describe.js"

// descriptionMax bounds a description, in bytes of JSON.
const descriptionMax = 1 << 20

// Description has the tables and jobs that an application declares while its modules load. The
// application's code runs for it, and can choose each value.
type Description struct {
	Tables []Table
	Jobs   []Job
	// UsedStore reports that the modules have read the store. It was empty, so a service may see other declarations.
	UsedStore bool `json:"-"`
}

// Table is a table of synod:db.
type Table struct {
	Name     string
	Version  int64
	Upgrades []int64 // the versions from which a function upgrades
	TextKey  bool
	Key      Selector
	Views    []View
	Defaults map[string]json.RawMessage
	// Source is a digest of all that its functions may use. KeyNeedsSource reports that the key may use more than the row.
	Source         string
	KeyNeedsSource bool
}

// View is an index or a sum.
type View struct {
	ID        string // by.NAME or sums.NAME
	Unique    bool
	Selectors []Selector
}

// Selector is a list of fields, or the text of a function.
type Selector struct {
	Fields   []string
	Function string
}

// UnmarshalJSON reads an array or a string.
func (s *Selector) UnmarshalJSON(text []byte) error {
	if strings.HasPrefix(string(text), `"`) {
		return json.Unmarshal(text, &s.Function)
	}
	return json.Unmarshal(text, &s.Fields)
}

// Job is one of the application's own jobs.
type Job struct {
	Name  string
	Every float64 // in milliseconds; 0 if it runs once
}

// Describe loads the modules named in entries, within the limits of Load. This release's synod:db takes the
// place of the application's, so that it also works for those of earlier releases. An error may quote the application.
func Describe(ctx context.Context, modules map[string]string, entries []string) (*Description, error) {
	if _, usesDB := modules[db.Module]; !usesDB {
		return &Description{}, nil
	}
	b, err := describingBundle(modules, entries)
	if err != nil {
		return nil, err
	}
	engine, err := js.NewEngine(js.Config{})
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	var s *service
	s, err = newService(ctx, js.NewApp(engine, host{&s}, nil), b)
	if err != nil {
		return nil, err
	}
	defer s.close()
	got, err := s.probe(describeModule, []string{}, probeHeapMax)
	switch {
	case err != nil:
		return nil, err
	case got.Reason != "":
		return nil, fmt.Errorf("its modules do not load: %s", got.Reason)
	case len(got.Description) > descriptionMax:
		return nil, fmt.Errorf("its description has %d bytes, and the limit is %d", len(got.Description), descriptionMax)
	}
	d := &Description{UsedStore: got.UsedStore}
	err = json.Unmarshal(got.Description, d)
	if err != nil || d.Tables == nil || d.Jobs == nil {
		return nil, errors.New("its description is malformed")
	}
	return d, nil
}

func describingBundle(modules map[string]string, entries []string) (*bundle.Bundle, error) {
	own, err := bundle.DBSource()
	if err != nil {
		return nil, err
	}
	var source strings.Builder
	fmt.Fprintf(&source, "import { __describe } from %q;\n", db.Module)
	for _, entry := range entries {
		name, err := json.Marshal(entry)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&source, "import %s;\n", name)
	}
	source.WriteString("export const description = __describe();\n")
	b := &bundle.Bundle{Metadata: []byte("{}")}
	for name, text := range modules {
		switch "/" + name {
		case "/" + describeModule, probeName:
			return nil, fmt.Errorf("it has a module %s, and the check needs this name", name)
		case "/" + db.Module:
			text = own
		}
		b.Modules = append(b.Modules, bundle.Module{Name: name, Source: text})
	}
	b.Modules = append(b.Modules, bundle.Module{Name: describeModule, Source: source.String()})
	return b, nil
}
