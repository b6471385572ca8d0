package js

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod/app"
	"synod/internal/store/tables"
)

// Space defines where an application's scripts are stored and what they can use: the tables
// with the scripts, the tables that they may not access, and global objects. The zero Space
// is for the application that members deploy.
type Space struct {
	// Prefix is the start of the tables' names: Prefix.modules and so on (CCF:
	// include/ccf/js/registry.h). "" means the tables of governance.
	Prefix string
	// Restrict returns the permissions of scripts for a table, and the reason if they are
	// reduced. It cannot permit anything that is forbidden to all scripts. nil means no
	// further restrictions.
	Restrict func(table string) (read, write bool, why string)
	// Globals are global objects in every script.
	Globals []Global
}

// Global is a global object that an application offers to its scripts.
type Global struct {
	Name      string
	Constants map[string]any // encoded as JSON
	Functions map[string]HostFunction
}

// HostFunction is a Go function that scripts can call. Arguments and result are JSON. An
// error is thrown as an InternalError.
type HostFunction struct {
	Arguments int // exact number of arguments
	Call      func(c *app.Context, arguments []json.RawMessage) (any, error)
}

// invoke returns the JSON of the function's result, or nil. The front end knows this method by name,
// as a caller of an application's code.
func (f HostFunction) invoke(c *app.Context, arguments []json.RawMessage) ([]byte, error) {
	r, err := f.Call(c, arguments)
	if err != nil || r == nil {
		return nil, err
	}
	return json.Marshal(r)
}

// SpaceTables has the names of a space's tables.
type SpaceTables struct {
	Modules, Endpoints, Flush, Version, Bytecode, Options string
}

// Tables returns the names of the space's tables.
func (s *Space) Tables() SpaceTables {
	if s == nil || s.Prefix == "" {
		return SpaceTables{
			tables.Modules, tables.Endpoints, tables.InterpreterFlush,
			tables.ModulesVersion, tables.ModulesBytecode, tables.JSRuntime,
		}
	}
	return SpaceTables{
		s.Prefix + ".modules", s.Prefix + ".metadata", s.Prefix + ".interpreter_flush",
		s.Prefix + ".modules_quickjs_version", s.Prefix + ".modules_quickjs_bytecode", s.Prefix + ".runtime_options",
	}
}

// realm is the kind of realm that the space's scripts run in.
func (s *Space) realm() realmKind {
	if len(s.Globals) == 0 {
		return realmApp
	}
	return realmHosted
}

// preamble is the script that makes the globals. It runs before any module and
// takes the way to the host away with it.
func (s *Space) preamble() (string, error) {
	var b strings.Builder
	b.WriteString("(function () {\n\"use strict\";\nconst call = globalThis.callHost;\ndelete globalThis.callHost;\n" +
		"const { stringify, parse } = JSON;\n" +
		"const host = (name, f) => { Object.defineProperty(f, 'name', { value: name.slice(name.indexOf('.') + 1) }); return f; };\n")
	for _, g := range s.Globals {
		if !isIdentifier(g.Name) {
			return "", fmt.Errorf("global %q is not an identifier", g.Name)
		}
		fmt.Fprintf(&b, "{ const o = globalThis.%s = {};\n", g.Name)
		for _, name := range sortedNames(g.Constants) {
			text, err := json.Marshal(g.Constants[name])
			if err != nil || !isIdentifier(name) {
				return "", fmt.Errorf("constant %s.%s: %w", g.Name, name, err)
			}
			fmt.Fprintf(&b, "o.%s = parse(%q);\n", name, text)
		}
		for _, name := range sortedNames(g.Functions) {
			if !isIdentifier(name) {
				return "", fmt.Errorf("function %q of %s is not an identifier", name, g.Name)
			}
			fmt.Fprintf(&b, "o.%[2]s = host('%[1]s.%[2]s', function (...a) { const r = call('%[1]s.%[2]s', stringify(a)); return r === '' ? undefined : parse(r); });\n", g.Name, name)
		}
		b.WriteString("}\n")
	}
	b.WriteString("})();\n")
	return b.String(), nil
}

func isIdentifier(s string) bool {
	for i, r := range s {
		letter := r == '_' || r == '$' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !letter && (i == 0 || r < '0' || r > '9') {
			return false
		}
	}
	return s != ""
}

func sortedNames[V any](m map[string]V) []string {
	names := make([]string, 0, len(m))
	for name := range m {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// function finds what callHost names.
func (s *Space) function(name string) (HostFunction, bool) {
	object, member, _ := strings.Cut(name, ".")
	for _, g := range s.Globals {
		if g.Name == object {
			f, ok := g.Functions[member]
			return f, ok
		}
	}
	return HostFunction{}, false
}

// hostOpOfSpace is callHost(name, arguments) of the globals of a space.
var hostOpOfSpace = hostOp{"host.call", 2, func(v *vm, c *call, a args) (value, bool) {
	v.effect()
	name, ok1 := v.text(a.at(0))
	text, ok2 := v.text(a.at(1))
	if !ok1 || !ok2 {
		return valExc, false
	}
	f, ok := c.space.function(name)
	if !ok {
		return v.throw(internalError, "unknown host function %s", name)
	}
	var arguments []json.RawMessage
	if err := json.Unmarshal([]byte(text), &arguments); err != nil {
		return v.throw(internalError, "%s: %s", name, err)
	}
	if len(arguments) != f.Arguments {
		return v.throw(typeError, "Passed %d arguments but expected %d", len(arguments), f.Arguments)
	}
	c.wrote = true
	var result []byte
	var err error
	v.outsideDo(func() { result, err = f.invoke(c.app, arguments) })
	if err != nil {
		return v.throw(internalError, "%s", err)
	}
	return owned(v.newString(string(result)))
}}
