package frontend

import (
	"fmt"
	"sort"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/base/pathtemplate"
)

// router finds declared endpoints. Exact paths come before templates.
type router struct {
	exact     map[string]map[string]*app.Endpoint // path, method
	matches   map[[2]string]*app.Match            // the same, as results that requests share
	templates []*template
}

// template is a path with parameters, and its endpoints by method.
type template struct {
	path    string
	methods map[string]*app.Endpoint
}

func newRouter(endpoints []*app.Endpoint) (*router, error) {
	r := &router{exact: map[string]map[string]*app.Endpoint{}, matches: map[[2]string]*app.Match{}}
	byPath := map[string]*template{}
	for _, e := range endpoints {
		if !strings.Contains(e.Path, "{") {
			if r.exact[e.Path] == nil {
				r.exact[e.Path] = map[string]*app.Endpoint{}
			}
			r.exact[e.Path][e.Method] = e
			r.matches[[2]string{e.Path, e.Method}] = &app.Match{Endpoint: e}
			continue
		}
		t := byPath[e.Path]
		if t == nil {
			err := checkBraces(e.Path)
			if err != nil {
				return nil, err
			}
			t = &template{path: e.Path, methods: map[string]*app.Endpoint{}}
			byPath[e.Path] = t
			r.templates = append(r.templates, t)
		}
		t.methods[e.Method] = e
	}
	return r, nil
}

// checkBraces refuses a template that could never match.
func checkBraces(path string) error {
	for rest := path; strings.Contains(rest, "{"); {
		shut := strings.IndexByte(rest, '}')
		if shut < strings.IndexByte(rest, '{') {
			return fmt.Errorf("path template %q: { has no matching }", path)
		}
		rest = rest[shut+1:]
	}
	return nil
}

// match returns the result for a path, or nil if the path is unknown.
func (r *router) match(method, path string) (*app.Match, error) {
	if m := r.matches[[2]string{path, method}]; m != nil {
		return m, nil
	}
	allow := methodsOf(r.exact[path])
	var found []*template
	best := pathtemplate.Loose
	for _, t := range r.templates {
		fit := pathtemplate.Match(t.path, path, nil)
		switch {
		case fit == pathtemplate.None:
		case t.methods[method] == nil:
			allow = append(allow, methodsOf(t.methods)...)
		case fit > best:
			best, found = fit, []*template{t}
		case fit == best:
			found = append(found, t)
		}
	}
	switch {
	case len(found) > 1:
		return nil, ambiguous(path, found)
	case len(found) == 1:
		m := &app.Match{Endpoint: found[0].methods[method]}
		pathtemplate.Match(found[0].path, path, func(name, value string) {
			m.Params = append(m.Params, app.Param{Name: name, Value: value})
		})
		return m, nil
	case allow != nil:
		return &app.Match{Allow: allow}, nil
	}
	return nil, nil
}

// keeps reports whether a declared endpoint keeps a request that a resolver's endpoint matches only loosely.
func (r *router) keeps(resolved *app.Match, method, path string) bool {
	if len(resolved.Params) == 0 || !isLoose(resolved, path) {
		return false
	}
	declared, _ := r.match(method, path)
	return declared != nil && declared.Endpoint != nil && !isLoose(declared, path)
}

func isLoose(m *app.Match, path string) bool {
	return pathtemplate.Match(m.Endpoint.Path, path, nil) == pathtemplate.Loose
}

func ambiguous(path string, found []*template) error {
	paths := make([]string, len(found))
	for i, t := range found {
		paths[i] = t.path
	}
	return synod.Errorf(500, synod.CodeInternalError,
		"Found multiple potential matches for path %s: %s.", path, strings.Join(paths, ", "))
}

func methodsOf(m map[string]*app.Endpoint) []string {
	var list []string
	for method := range m {
		list = append(list, method)
	}
	sort.Strings(list)
	return list
}
