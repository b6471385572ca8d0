package webapi

import (
	"embed"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"sync"
)

// Dir is the directory of these modules in a bundle.
const Dir = "synod/web"

//go:embed features.json
var featuresJSON []byte

//go:embed all:built
var built embed.FS

// Feature is a module that installs globals when it is imported.
type Feature struct {
	Name    string
	Globals []string
	// Patterns are regular expressions for other code that needs it, such as the name of a method.
	Patterns []string
	// OnlyForPackages says that the patterns do not count in the application's own code.
	OnlyForPackages bool
	// Import is the specifier of a feature that an application must ask for.
	Import string
	// Warning is for a feature that throws where the web's API has a result.
	Warning string

	patterns []*regexp.Regexp
}

// Features returns all features, in the order in which a bundle imports them.
var Features = sync.OnceValue(func() []Feature {
	var all []Feature
	if err := json.Unmarshal(featuresJSON, &all); err != nil {
		panic(err)
	}
	for i, f := range all {
		for _, p := range f.Patterns {
			all[i].patterns = append(all[i].patterns, regexp.MustCompile(p))
		}
	}
	return all
})

// Module returns the name of the feature's module in Dir.
func (f Feature) Module() string { return f.Name + ".js" }

// Matches reports whether code has one of the feature's patterns.
func (f Feature) Matches(code string) bool {
	if f.Name == DateParser && convertsDateText(code) { // a pattern cannot follow nested brackets
		return true
	}
	return slices.ContainsFunc(f.patterns, func(p *regexp.Regexp) bool { return p.MatchString(code) })
}

// Modules returns the sources of the features' modules, and of all that they import, by their names in Dir.
func Modules(features []Feature) (map[string]string, error) {
	sources := map[string]string{}
	if len(features) == 0 {
		return sources, nil
	}
	text, err := built.ReadFile("built/imports.json")
	if err != nil {
		return nil, fmt.Errorf("this binary was built without the web's API, which the application uses: run make generate, and build it again: %w", err)
	}
	var imports map[string][]string
	if err := json.Unmarshal(text, &imports); err != nil {
		return nil, fmt.Errorf("read the modules of the web's API: %w", err)
	}
	var todo []string
	for _, f := range features {
		todo = append(todo, f.Module())
	}
	for ; len(todo) > 0; todo = todo[1:] {
		name := todo[0]
		if _, done := sources[name]; done {
			continue
		}
		source, err := built.ReadFile("built/" + name)
		if err != nil {
			return nil, fmt.Errorf("read the modules of the web's API: %w", err)
		}
		sources[name], todo = string(source), append(todo, imports[name]...)
	}
	return sources, nil
}
