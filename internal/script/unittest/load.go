package unittest

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/script/bundle"
	"synod/internal/script/js"
	"synod/internal/script/thrown"
	"synod/internal/store/tables"
)

//go:embed probe.js
var probeSource string

// probeName is the module, and the path, of the endpoint in probe.js.
const probeName = "/synod/probe.js"

// probeHeapMax bounds the heap of a module that needs more than the default.
const probeHeapMax = 512 << 20

// probeTimeMax bounds the loading of a module.
const probeTimeMax = 20 * time.Second

// probeTime ends just after the deadline of ctx, because a context does not interrupt a script.
func probeTime(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return probeTimeMax
	}
	return min(probeTimeMax, max(time.Until(deadline), 0)+2*time.Millisecond)
}

// declared is an endpoint of app.json.
type declared struct {
	method, path string
	tables.EndpointProperties
}

// loaded is the response of probe.js.
type loaded struct {
	UsedStore     bool
	Reason, Trace string
	Exports       map[string]export
	Description   json.RawMessage // only of describeModule
}

type export struct {
	Callable bool
	Fetch    bool // made by synod:fetch
	Routes   []route
}

// Load loads each module that has an endpoint, with all that it imports, as a node does for the first
// request. The store is empty, so an exception of a module that has read it is only a warning.
// For faults of the bundle, the error is a *bundle.Error.
func Load(ctx context.Context, b *bundle.Bundle) (warnings []string, err error) {
	var metadata js.BundleMetadata
	if err := json.Unmarshal(b.Metadata, &metadata); err != nil {
		return nil, fmt.Errorf("app.json: %w", err)
	}
	byModule := map[string]map[string][]declared{}
	for _, template := range slices.Sorted(maps.Keys(metadata.Endpoints)) {
		for _, method := range slices.Sorted(maps.Keys(metadata.Endpoints[template])) {
			e := declared{strings.ToUpper(method), template, metadata.Endpoints[template][method]}
			module := strings.TrimPrefix(e.JSModule, "/")
			if byModule[module] == nil {
				byModule[module] = map[string][]declared{}
			}
			byModule[module][e.JSFunction] = append(byModule[module][e.JSFunction], e)
		}
	}
	engine, err := js.NewEngine(js.Config{})
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	var s *service
	if s, err = newService(ctx, js.NewApp(engine, host{&s}, nil), b); err != nil {
		return nil, err
	}
	defer s.close()
	var faults []bundle.Fault
	for _, module := range slices.Sorted(maps.Keys(byModule)) {
		functions := slices.Sorted(maps.Keys(byModule[module]))
		got, err := s.probe(module, functions, js.DefaultLimits().HeapBytes)
		if err == nil && strings.Contains(got.Reason, js.ReasonOutOfMemory) { // members may have raised the limit
			warnings = append(warnings, module+": it needs more memory to load than a default node allows. Raise max_heap_bytes, or each request fails")
			got, err = s.probe(module, functions, probeHeapMax)
		}
		if err != nil {
			return nil, err
		}
		if got.Reason != "" {
			if f := s.faultOf(module, got); got.UsedStore {
				warnings = append(warnings, f.String()+" (with an empty store)")
			} else if !slices.Contains(faults, f) { // several modules import the same one
				faults = append(faults, f)
			}
			continue
		}
		for _, name := range functions {
			wrong, unused := got.Exports[name].check(module, name, byModule[module][name], metadata)
			faults, warnings = append(faults, wrong...), append(warnings, unused...)
		}
		if got.hasFreshFramework(byModule[module]) {
			slow, err := s.effectWarnings(engine, module)
			if err != nil {
				return nil, err
			}
			warnings = append(warnings, slow...)
		}
	}
	if len(faults) > 0 {
		return warnings, &bundle.Error{Faults: faults}
	}
	late, err := s.loadLate(b)
	return append(warnings, late...), err
}

var dynamicImport = regexp.MustCompile(`\bimport\(\s*["']([^"']+)["']\s*\)`)

// loadLate loads the modules that import() names. Their exceptions are warnings: the importer may catch
// them, or may first set what they need.
func (s *service) loadLate(b *bundle.Bundle) (warnings []string, err error) {
	waiting := b.Texts()
	for _, m := range b.Modules {
		for _, found := range dynamicImport.FindAllStringSubmatch(m.Source, -1) {
			module := strings.TrimPrefix(found[1], "/")
			if strings.HasPrefix(module, ".") {
				module = path.Join(path.Dir(m.Name), module)
			}
			if _, ok := waiting[module]; !ok {
				continue
			}
			delete(waiting, module)
			got, err := s.probe(module, []string{}, probeHeapMax)
			if err != nil {
				return nil, err
			}
			if got.Reason != "" {
				f := s.faultOf(module, got)
				f.Hint = "import() of it would fail"
				warnings = append(warnings, f.String())
			}
		}
	}
	return warnings, nil
}

// probe loads a module. Nothing is committed.
func (s *service) probe(module string, functions []string, heapBytes int64) (*loaded, error) {
	tx := s.store.Begin()
	defer tx.Release()
	tx.Put(tables.Modules, []byte(probeName), []byte(probeSource))
	tx.Put(tables.Endpoints, []byte("POST "+probeName), []byte(`{"js_module":"`+probeName+`","js_function":"probe","authn_policies":[]}`))
	// Here, compilation counts toward the limit. A busy machine must not fail a good bundle.
	tx.Put(tables.JSRuntime, tables.UnitKey(), fmt.Appendf(nil, `{"max_heap_bytes":%d,"max_stack_bytes":1048576,"max_execution_time_ms":%d,"return_exception_details":true}`,
		heapBytes, probeTime(s.ctx).Milliseconds()))
	body, err := json.Marshal(map[string]any{"module": "/" + module, "functions": functions})
	if err != nil {
		return nil, err
	}
	req := &app.Request{Method: "POST", Path: prefix + probeName, Body: body}
	c := app.NewContext(s.ctx, req, tx, nil, nil)
	got := &loaded{}
	err = s.dispatch(c, req, tx, nil)
	refused, ok := errors.AsType[*synod.Error](err)
	if err != nil && !ok {
		return nil, err
	}
	kind := ""
	if x, ok := errors.AsType[*thrown.Exception](err); ok {
		kind = x.Type
	}
	found, done := tx.Get("load-probe", []byte("found"))
	switch {
	case kind == thrown.NeverSettles:
		got.Reason = "its top-level await never ends"
	case refused != nil && !done && kind != thrown.TimeLimit && len(refused.Details) > 0: // probe.js could not catch it
		got.Reason, got.Trace = refused.Details[0].Message, refused.Details[0].Trace
	case refused != nil && (!done || kind == thrown.TimeLimit):
		got.Reason = refused.Message
	default:
		if err := json.Unmarshal(found, got); err != nil {
			return nil, fmt.Errorf("read the exports of %s: %w", module, err)
		}
	}
	return got, s.ctx.Err()
}

// faultOf names the innermost place of an exception, and the first one outside packages.
func (s *service) faultOf(module string, got *loaded) bundle.Fault {
	e := thrown.Describe(got.Reason, got.Trace, true, func(name string) ([]byte, bool) {
		return s.tx.Get(tables.Modules, []byte("/"+strings.TrimPrefix(name, "/")))
	})
	f := bundle.Fault{
		File: module, Text: "the module does not load: " + e.Message,
		Hint: "each request to its endpoints would fail. If it needs globals of a native application, pass --no-load",
	}
	if len(e.Stack) > 0 {
		f.File, f.Line = e.Stack[0].File, e.Stack[0].Line
	}
	if i := slices.IndexFunc(e.Stack, func(p thrown.Place) bool { return strings.HasPrefix(p.File, "src/") }); i > 0 {
		f.Text += fmt.Sprintf(" (from %s:%d)", e.Stack[i].File, e.Stack[i].Line)
	}
	return f
}
