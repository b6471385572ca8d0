package appdiff

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"synod/internal/base/origins"
	"synod/internal/script/appsource"
	"synod/internal/script/bundle"
	"synod/internal/script/thrown"
	"synod/internal/trust/evidence"
)

// diffTextMax is the largest module of which lines are compared, in bytes.
const diffTextMax = 1 << 20

// What happened to an endpoint or a module.
const (
	Added   = "added"
	Removed = "removed"
	Changed = "changed"
)

// FromBundle returns the application in a bundle.
func FromBundle(b *bundle.Bundle) (*evidence.Application, error) {
	endpoints, err := evidence.ReadEndpoints(b.Metadata)
	if err != nil {
		return nil, err
	}
	v := &evidence.Application{Endpoints: endpoints, Modules: map[string]string{}}
	for _, module := range b.Modules {
		v.Modules[strings.TrimPrefix(module.Name, "/")] = module.Source
	}
	return v, nil
}

// FromJSON is FromBundle for a bundle's text. It also takes one that bundle.Parse would refuse.
func FromJSON(text []byte) (*evidence.Application, error) {
	var b bundle.Bundle
	err := json.Unmarshal(text, &b)
	if err != nil {
		return nil, err
	}
	return FromBundle(&b)
}

// Diff is the difference between two applications.
type Diff struct {
	Equal     bool       `json:"equal"`
	Endpoints []Endpoint `json:"endpoints"`
	Modules   []Module   `json:"modules"`
	// Source is nil if the new application states none. It does not count for Equal.
	Source *SourceDiff `json:"source,omitempty"`
	// Migration is for the result of PlanMigration. Compare runs no code, and leaves it nil.
	Migration *Migration `json:"migration,omitempty"`
}

// Endpoint is an endpoint that differs.
type Endpoint struct {
	Endpoint   string     `json:"endpoint"`
	Change     string     `json:"change"`
	Properties []Property `json:"properties,omitempty"`
}

// Property is a property of an endpoint that differs.
type Property struct {
	Property  string `json:"property"`
	Before    string `json:"before"` // JSON, or "none"
	After     string `json:"after"`
	Important bool   `json:"important"`
}

// Module is a module that differs.
type Module struct {
	Module string `json:"module"`
	Change string `json:"change"`
	Diff   string `json:"diff"`
}

// Compare returns what deploying after would change.
func Compare(before, after *evidence.Application) *Diff {
	d := &Diff{
		Endpoints: []Endpoint{}, Modules: []Module{},
		Source: CompareSources(before.Modules[appsource.Module], after.Modules[appsource.Module]),
	}
	for _, name := range names(before.Endpoints, after.Endpoints) {
		old, had := before.Endpoints[name]
		new, has := after.Endpoints[name]
		e := Endpoint{Endpoint: name, Change: change(had, has)}
		if had && has {
			old, new = asStored(old), asStored(new)
		}
		if has {
			e.Properties = compareProperties(old, new)
		}
		if e.Change != Changed || len(e.Properties) > 0 {
			d.Endpoints = append(d.Endpoints, e)
		}
	}
	oldCode, newCode := Code(before), Code(after)
	for _, name := range names(oldCode, newCode) {
		old, had := oldCode[name]
		new, has := newCode[name]
		if had != has || old != new && old != thrown.WithoutLines(new) { // earlier releases built without lines
			d.Modules = append(d.Modules, Module{name, change(had, has), compareText(name, old, new)})
		}
	}
	d.Equal = len(d.Endpoints)+len(d.Modules) == 0
	return d
}

// asStored returns an endpoint's properties as set_js_app stores them.
func asStored(properties map[string]string) map[string]string {
	stored := map[string]string{"forwarding_required": `"always"`}
	for name, value := range properties {
		if value != `""` {
			stored[name] = value
		}
	}
	return stored
}

// Code returns the modules of an application, without the one that states its source.
func Code(a *evidence.Application) map[string]string {
	modules := maps.Clone(a.Modules)
	maps.DeleteFunc(modules, appsource.Is)
	return modules
}

func change(had, has bool) string {
	switch {
	case !had:
		return Added
	case !has:
		return Removed
	}
	return Changed
}

// names are the keys of both, sorted.
func names[V any](a, b map[string]V) []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(all)
	return slices.Compact(all)
}

// important are the properties that decide who may call, what the call may
// write, and which code runs.
var important = []string{"authn_policies", "js_function", "js_module", "mode"}

func compareProperties(old, new map[string]string) []Property {
	var out []Property
	for _, name := range names(old, new) {
		if old[name] != new[name] {
			callers := name == "openapi" && !slices.Equal(origins.Of([]byte(old[name])), origins.Of([]byte(new[name])))
			out = append(out, Property{name, cmp.Or(old[name], "none"), cmp.Or(new[name], "none"), callers || slices.Contains(important, name)})
		}
	}
	return out
}

// compareText is a unified diff, or a remark where that would be too long.
func compareText(name, old, new string) string {
	if len(old) > diffTextMax || len(new) > diffTextMax {
		return fmt.Sprintf("%d bytes -> %d bytes, too long to compare line by line\n", len(old), len(new))
	}
	return string(diff.Diff("deployed/"+name, []byte(old), "local/"+name, []byte(new)))
}

// FromService fetches the deployed application. governance gets a path below /gov.
func FromService(ctx context.Context, governance func(ctx context.Context, path string, out any) error) (*evidence.Application, error) {
	d, err := evidence.FetchDeployed(ctx, governance)
	if err != nil {
		return nil, err
	}
	return d.Application(), nil
}
