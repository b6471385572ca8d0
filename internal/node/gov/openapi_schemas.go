package gov

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"synod/app"
)

// object is a part of an OpenAPI document.
type object = map[string]any

const schemaPrefix = "#/components/schemas/"

func schemaRef(name string) object { return object{"$ref": schemaPrefix + name} }

func enum[T ~string](values ...T) object { return object{"type": "string", "enum": values} }

// child follows keys through nested objects. It returns nil if one is missing.
func child(o object, keys ...string) object {
	for _, key := range keys {
		o, _ = o[key].(object)
	}
	return o
}

// generate adds a type to the generator that /node and /app use, and returns the reference to it.
func generate[T any](s *app.Schemas) string {
	operation := s.Operation(app.Document[app.None, T](&app.Endpoint{}))
	ref, _ := child(operation, "responses", "200", "content", "application/json", "schema")["$ref"].(string)
	return ref
}

// schemas returns the schemas of all versions by name.
func schemas() (map[string]object, error) {
	in := inliner{generated: app.NewSchemas(), names: map[string]string{}}
	for name, add := range schemaTypes {
		in.names[add(in.generated)] = name
	}
	all := maps.Clone(plainSchemas)
	for ref, name := range in.names {
		all[name] = in.resolve(ref)
	}
	var err error
	for path, keywords := range constraints {
		err = errors.Join(err, annotate(all, path, keywords))
	}
	for path, text := range descriptions {
		err = errors.Join(err, annotate(all, path, object{"description": text}))
	}
	return all, err
}

// inliner replaces references by copies, except those to schemaTypes. The generator refers to one
// shared schema even for a string, and OpenAPI 3.0 ignores a description or a constraint beside a reference.
type inliner struct {
	generated *app.Schemas
	names     map[string]string // those of schemaTypes, by the generator's reference
}

func (in inliner) resolve(ref string) object {
	return in.inline(child(in.generated.All(), strings.TrimPrefix(ref, schemaPrefix)))
}

func (in inliner) inline(schema object) object {
	ref, _ := schema["$ref"].(string)
	switch {
	case in.names[ref] != "":
		return schemaRef(in.names[ref])
	case ref != "":
		return in.resolve(ref)
	case schema["type"] == "integer":
		return object{"type": "integer", "minimum": 0} // no number of this API is negative
	}
	out := maps.Clone(schema)
	for key, value := range schema {
		if nested, ok := value.(object); ok {
			out[key] = in.inline(nested)
		}
	}
	return out
}

// annotate adds keywords to a part of a schema. It fails for a property that its type no longer has.
func annotate(all map[string]object, path string, keywords object) error {
	names := strings.Split(path, ".")
	at := all[names[0]]
	for _, name := range names[1:] {
		switch {
		case name != "*":
			at = child(at, "properties", name)
		case at["type"] == "array":
			at = child(at, "items")
		default:
			at = child(at, "additionalProperties")
		}
	}
	if at == nil {
		return fmt.Errorf("the OpenAPI document of governance describes %s, which no type has", path)
	}
	if keywords["$ref"] != nil {
		clear(at)
	}
	maps.Copy(at, keywords)
	return nil
}
