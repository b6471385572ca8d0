package unittest

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"synod/internal/script/bundle"
	"synod/internal/script/js"
)

// route is a route of a framework, as Hono lists it.
type route struct{ Method, Path string }

var (
	routeParameter    = regexp.MustCompile(`/:(\w+)(?:\{[^/]*\})?`)
	escapable         = regexp.MustCompile(`[^\w/.~:@$&+,;={}*-]`) // routers decode its escape, and nodes do not
	templateParameter = regexp.MustCompile(`\{[^/]*\}`)
)

// templates returns the paths that app.json needs for a route: two if its last parameter is optional.
func (r route) templates() []string {
	path := routeParameter.ReplaceAllString(r.Path, "/{$1}")
	whole, optional := strings.CutSuffix(path, "?")
	if !optional {
		return []string{path}
	}
	return []string{whole, "/" + strings.TrimPrefix(whole[:max(0, strings.LastIndex(whole, "/"))], "/")}
}

// isCatchAll reports whether a route may be middleware, or has a path that app.json cannot express.
func (r route) isCatchAll() bool { return r.Method == "ALL" || strings.Contains(r.Path, "*") }

// serves reports whether a route serves an endpoint, whatever the names of their parameters.
func (r route) serves(e declared) bool {
	if stem, _, wild := strings.Cut(r.Path, "*"); wild {
		return r.Method != "ALL" && strings.HasPrefix(shape(e.path)+"/", shape(route{Path: stem}.templates()[0]))
	}
	return (r.Method == e.method || r.Method == "ALL" || r.Method == "GET" && e.method == "HEAD") &&
		slices.ContainsFunc(r.templates(), func(t string) bool { return shape(t) == shape(e.path) })
}

func shape(template string) string { return templateParameter.ReplaceAllString(template, "{}") }

// check compares an exported function with the endpoints that name it. A route without an endpoint is a
// fault, not only out of reach: another endpoint's template could lead to it, with that endpoint's policies.
func (x export) check(module, function string, own []declared, all js.BundleMetadata) (faults []bundle.Fault, warnings []string) {
	fault := func(text, hint string) {
		faults = append(faults, bundle.Fault{File: "app.json", Text: text, Hint: hint})
	}
	if !x.Callable {
		fault(fmt.Sprintf("module %s exports no function %q", module, function), "")
	}
	if !x.Fetch {
		return faults, nil
	}
	for _, e := range own {
		var operation struct {
			Raw bool `json:"x-synod-raw-query"`
		}
		if json.Unmarshal(e.OpenAPI, &operation) != nil || !operation.Raw {
			fault(fmt.Sprintf(`%s %s lacks "openapi": {"x-synod-raw-query": true}`, e.method, e.path), "a framework decodes the query itself")
		}
		if x.Routes != nil && !slices.ContainsFunc(x.Routes, func(r route) bool { return r.serves(e) }) {
			warnings = append(warnings, fmt.Sprintf("app.json: %s has no route for %s %s", function, e.method, e.path))
		}
	}
	listed := map[string]bool{}
	for path, methods := range all.Endpoints {
		for method := range methods {
			listed[strings.ToUpper(method)+" "+shape(path)] = true
		}
	}
	for _, r := range x.Routes {
		for _, path := range r.templates() {
			if c := escapable.FindString(path); c != "" {
				fault(fmt.Sprintf("the route %s %s has the character %q", r.Method, r.Path, c), "use letters and digits of ASCII: its escaped form would avoid the endpoint's policies")
			} else if key := r.Method + " " + shape(path); !r.isCatchAll() && !listed[key] {
				listed[key] = true // a route is listed once for each of its handlers
				fault(fmt.Sprintf("the route %s %s has no endpoint. Add %s", r.Method, r.Path, entryFor(r.Method, path, module, function)),
					"choose each endpoint's authn_policies: the node checks them before the framework runs")
			}
		}
	}
	return faults, append(warnings, headWarnings(own, all, listed)...)
}

// headWarnings finds the GET endpoints that a HEAD request reaches through the template of another path.
// Hono runs the GET route for it, and the response has that route's status and headers.
func headWarnings(own []declared, all js.BundleMetadata, listed map[string]bool) (warnings []string) {
	for _, head := range own {
		if head.method != "HEAD" {
			continue
		}
		pattern := strings.ReplaceAll(regexp.QuoteMeta(shape(head.path)), `\{\}`, "[^/]+")
		covered := regexp.MustCompile("^" + pattern + "$")
		for _, path := range slices.Sorted(maps.Keys(all.Endpoints)) {
			if covered.MatchString(path) && listed["GET "+shape(path)] && !listed["HEAD "+shape(path)] {
				warnings = append(warnings, fmt.Sprintf(
					"app.json: HEAD %[1]s can run the route GET %[1]s with the policies of HEAD %[2]s. Add an endpoint for HEAD %[1]s", path, head.path))
			}
		}
	}
	return warnings
}

func entryFor(method, path, module, function string) string {
	mode := "readwrite"
	if method == "GET" {
		mode = "readonly"
	}
	return fmt.Sprintf(`%q: {%q: {"js_module": %q, "js_function": %q, "mode": %q, "authn_policies": ["user_cert"], "openapi": {"x-synod-raw-query": true}}}`,
		path, strings.ToLower(method), module, function, mode)
}
