package promises

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// AddOpenAPI adds the operations of an OpenAPI document, with their parameters, the
// statuses of their responses, and the properties of bodies. It ignores descriptions.
func AddOpenAPI(to map[string]string, document []byte) error {
	d := openAPI{to: to}
	if err := json.Unmarshal(document, &d.root); err != nil {
		return err
	}
	methods := []string{http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete, http.MethodHead, http.MethodPatch, http.MethodOptions}
	paths, _ := d.root["paths"].(object)
	for path, item := range paths {
		item := d.resolve(item)
		for key, operation := range item {
			if method := strings.ToUpper(key); slices.Contains(methods, method) {
				d.addOperation(method+" "+path, d.resolve(operation), item["parameters"])
			}
		}
	}
	return nil
}

type object = map[string]any

type openAPI struct {
	to   map[string]string
	root object
}

// resolve follows a reference within the document.
func (d openAPI) resolve(v any) object {
	o, _ := v.(object)
	reference, ok := o["$ref"].(string)
	if !ok {
		return o
	}
	at := d.root
	for name := range strings.SplitSeq(strings.TrimPrefix(reference, "#/"), "/") {
		at, _ = at[strings.NewReplacer("~1", "/", "~0", "~").Replace(name)].(object)
	}
	return d.resolve(at)
}

func (d openAPI) addOperation(name string, operation object, common any) {
	// A parameter that becomes required breaks old callers.
	required := append(d.addParameters(name, common), d.addParameters(name, operation["parameters"])...)
	slices.Sort(required)
	d.to[name] = "requires " + strings.Join(required, ", ")
	if required == nil {
		d.to[name] = "requires nothing"
	}
	d.addContent(name+" takes", d.resolve(operation["requestBody"]))
	responses, _ := operation["responses"].(object)
	for status, response := range responses {
		if status != "default" {
			d.to[name+" answers "+status] = "possible"
			d.addContent(name+" answers "+status, d.resolve(response))
		}
	}
}

func (d openAPI) addParameters(name string, list any) (required []string) {
	all, _ := list.([]any)
	for _, item := range all {
		p := d.resolve(item)
		d.to[fmt.Sprintf("%s takes %v in the %v", name, p["name"], p["in"])] = "parameter"
		if p["required"] == true {
			required = append(required, fmt.Sprint(p["name"]))
		}
	}
	return required
}

func (d openAPI) addContent(name string, body object) {
	content, _ := body["content"].(object)
	for media, described := range content {
		of, _ := described.(object)
		d.addSchema(name+" "+media+" ", d.resolve(of["schema"]), 0)
	}
}

// schemaDepthMax ends schemas that hold themselves.
const schemaDepthMax = 8

func (d openAPI) addSchema(name string, schema object, depth int) {
	kind, _ := schema["type"].(string)
	kind = cmp.Or(kind, "any")
	d.to[name] = kind
	if depth == schemaDepthMax {
		return
	}
	properties, _ := schema["properties"].(object)
	for key, property := range properties {
		d.addSchema(name+"."+key, d.resolve(property), depth+1)
	}
	if items, ok := schema["items"]; ok {
		d.addSchema(name+"[]", d.resolve(items), depth+1)
	}
	if values, ok := schema["additionalProperties"].(object); ok {
		d.addSchema(name+".*", d.resolve(values), depth+1)
	}
	for _, word := range []string{"allOf", "oneOf", "anyOf"} {
		parts, _ := schema[word].([]any)
		for _, part := range parts {
			d.addSchema(name, d.resolve(part), depth+1)
		}
	}
}
