package gov

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"synod"
	"synod/app"
	"synod/internal/store/tables"
)

// applicationJSON is the JavaScript application in the API's format.
type applicationJSON struct {
	Endpoints map[string]map[string]any `json:"endpoints"`
	Modules   map[string]string         `json:"modules,omitzero"`
}

// moduleJSON names a module in a list.
type moduleJSON struct {
	ModuleName string `json:"moduleName"`
}

// operationJSON is one endpoint of the JavaScript application in the API's format.
type operationJSON struct {
	AuthnPolicies       []any  `json:"authnPolicies"`
	ForwardingRequired  string `json:"forwardingRequired"`
	JSFunction          string `json:"jsFunction"`
	JSModule            string `json:"jsModule"`
	Mode                string `json:"mode"`
	OpenAPI             any    `json:"openApi"`
	RedirectionStrategy string `json:"redirectionStrategy"`
}

// javascriptApp returns the endpoints by path and method. With case=original, each endpoint
// has the original fields of the bundle.
func (g *gov) javascriptApp(c *app.Context) error {
	original := false
	if want, ok := c.Query("case"); ok {
		if want != "original" {
			return synod.Errorf(400, synod.CodeInvalidQueryParameterValue,
				"Accepted values for the 'case' query parameter are: original")
		}
		original = true
	}
	endpoints := map[string]map[string]any{}
	var failed error
	c.Tx().ForEach(tables.Endpoints, func(key, value []byte) bool {
		method, path, ok := strings.Cut(string(key), " ")
		var shown any
		switch {
		case !ok:
			failed = fmt.Errorf("table %s: key %q", tables.Endpoints, key)
		case original:
			shown, failed = canonical(value)
		default:
			shown, failed = operation(value)
		}
		if failed != nil {
			return false
		}
		if endpoints[path] == nil {
			endpoints[path] = map[string]any{}
		}
		endpoints[path][method] = shown
		return true
	})
	if failed != nil {
		return errTable(failed)
	}
	out := applicationJSON{Endpoints: endpoints}
	if want, _ := c.Query("modules"); want == "true" {
		out.Modules = inlineModules(c)
	}
	return c.JSON(out)
}

// inlineBytes keeps a response with all modules under the clients' limit, even if each byte needs an escape.
const inlineBytes = 8 << 20

// inlineModules returns all modules, or nil if they are too large or JSON would change them.
func inlineModules(c *app.Context) map[string]string {
	modules, size := map[string]string{}, 0
	c.Tx().ForEach(tables.Modules, func(name, source []byte) bool {
		if size += len(name) + len(source); size > inlineBytes || !utf8.Valid(name) || !utf8.Valid(source) {
			modules = nil
			return false
		}
		modules[string(name)] = string(source)
		return true
	})
	return modules
}

func operation(value []byte) (any, error) {
	var p tables.EndpointProperties
	if err := json.Unmarshal(value, &p); err != nil {
		return nil, err
	}
	o := operationJSON{
		AuthnPolicies: []any{}, ForwardingRequired: cmp.Or(p.ForwardingRequired, string(app.ForwardAlways)),
		JSFunction: p.JSFunction, JSModule: p.JSModule, Mode: p.Mode,
		RedirectionStrategy: p.RedirectionStrategy,
	}
	if o.Mode == "" {
		o.Mode = string(app.ReadWrite)
	}
	if o.RedirectionStrategy == "" {
		o.RedirectionStrategy = string(app.RedirectToPrimary)
	}
	var err error
	if o.OpenAPI, err = canonical(p.OpenAPI); err != nil {
		return nil, err
	}
	for _, raw := range p.AuthnPolicies {
		policy, err := canonical(raw)
		if err != nil {
			return nil, err
		}
		o.AuthnPolicies = append(o.AuthnPolicies, policy)
	}
	return o, nil
}

func (g *gov) listModules(c *app.Context) error {
	list := []moduleJSON{}
	c.Tx().ForEach(tables.Modules, func(key, _ []byte) bool {
		list = append(list, moduleJSON{ModuleName: string(key)})
		return true
	})
	return c.JSON(values(list))
}

func (g *gov) getModule(c *app.Context) error {
	name := c.Path("moduleName")
	source, ok := c.Tx().Get(tables.Modules, []byte(name))
	if !ok {
		return synod.Errorf(404, synod.CodeResourceNotFound, "Module %s does not exist.", name)
	}
	c.Bytes(contentTypeJavaScript, source)
	return nil
}
