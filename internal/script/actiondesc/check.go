package actiondesc

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// keywords are those that forms know (portal/src/propose/shape.ts), with the JSON types of their values.
var keywords = map[string]string{
	"$schema": "string", "$comment": "string", "title": "string", "description": "string", "summary": "string",
	"type": "string", "enum": "array", "default": "", "examples": "array",
	"minimum": "number", "maximum": "number", "exclusiveMinimum": "number", "exclusiveMaximum": "number",
	"minLength": "number", "maxLength": "number", "format": "string", "pattern": "string",
	"items": "object", "minItems": "number", "maxItems": "number", "uniqueItems": "boolean",
	"properties": "object", "required": "array", "additionalProperties": "object or boolean",
	"minProperties": "number", "maxProperties": "number",
}

var types = []string{"string", "integer", "number", "boolean", "array", "object"}

func typeOf(v any) string {
	switch v.(type) {
	case string:
		return "string"
	case float64:
		return "number"
	case bool:
		return "boolean"
	case []any:
		return "array"
	case map[string]any:
		return "object"
	}
	return "null"
}

// faultsMax is how many faults Check returns. Each costs a search for its place.
const faultsMax = 20

// Check returns the parts of the schema that a form cannot use.
func (d Description) Check() []Fault { return d.check(nil, d.Schema, nil) }

func (d Description) check(faults []Fault, schema map[string]any, path []string) []Fault {
	below := func(keys ...string) []string { return slices.Concat(path, keys) }
	fault := func(keyword, what, do string) {
		if len(faults) == faultsMax {
			return
		}
		at := below(keyword)
		faults = append(faults, Fault{d.offset(at), fmt.Sprintf("%s: %.200q %s", d.Name, strings.Join(at, "."), what), do})
	}
	for _, keyword := range slices.Sorted(maps.Keys(schema)) {
		if want, ok := keywords[keyword]; !ok {
			fault(keyword, "is not a supported keyword, so forms ignore it or ask for JSON", "correct its spelling, or leave this rule to the action's code")
		} else if got := typeOf(schema[keyword]); want != "" && !strings.Contains(want, got) {
			fault(keyword, "has a value of type "+got, "use a value of type "+want)
		}
	}
	if t, ok := schema["type"].(string); ok {
		if !slices.Contains(types, t) {
			fault("type", fmt.Sprintf("is %.40q, so forms ask for JSON", t), "use one of "+strings.Join(types, ", "))
		} else if v, ok := schema["default"]; ok && typeOf(v) != strings.Replace(t, "integer", "number", 1) {
			fault("default", "has a value of type "+typeOf(v), "use a value of type "+t)
		}
	}
	properties, _ := schema["properties"].(map[string]any)
	summary, _ := schema["summary"].(string)
	if summary != "" && (len(path) > 0 || d.Summary() == "") {
		fault("summary", "is not shown", fmt.Sprintf("put it beside the action's title, with at most %d characters", summaryMax))
	}
	for _, p := range Placeholder.FindAllString(summary, -1) {
		if properties[p[1:len(p)-1]] == nil {
			fault("summary", fmt.Sprintf("has %.80s, which is not in properties", p), "correct the name, or describe it")
		}
	}
	for _, name := range required(schema) {
		if properties[name] == nil {
			fault("required", fmt.Sprintf("has %.80q, which is not in properties", name), "correct the name, or describe it")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		inner, ok := properties[name].(map[string]any)
		if !ok {
			fault("properties", fmt.Sprintf("has no schema for %.80q", name), `write one like {"type": "string"}`)
		}
		faults = d.check(faults, inner, below("properties", name))
	}
	for _, keyword := range []string{"items", "additionalProperties"} {
		if inner, ok := schema[keyword].(map[string]any); ok {
			faults = d.check(faults, inner, below(keyword))
		}
	}
	return faults
}

// offset finds the last key of a path in the constitution.
func (d Description) offset(path []string) int {
	in := json.NewDecoder(strings.NewReader(d.text))
	for _, name := range path {
		_, err := in.Token() // the opening brace
		for err == nil {
			var key json.Token
			if key, err = in.Token(); err != nil || key == name {
				break
			}
			err = in.Decode(new(json.RawMessage))
		}
	}
	return d.At + int(in.InputOffset())
}

// Example returns arguments made of the schema's examples, defaults and bounds. Certificates are the
// given one.
func (d Description) Example(certificate string) any { return example(d.Schema, certificate) }

func example(v any, certificate string) any {
	schema, _ := v.(map[string]any)
	if v, ok := schema["default"]; ok {
		return v
	}
	for _, keyword := range []string{"examples", "enum"} {
		if list, _ := schema[keyword].([]any); len(list) > 0 {
			return list[0]
		}
	}
	if properties, _ := schema["properties"].(map[string]any); len(properties) > 0 {
		all := map[string]any{}
		for name, inner := range properties {
			all[name] = example(inner, certificate)
		}
		return all
	}
	switch schema["type"] {
	case "string":
		if schema["format"] == "certificate" {
			return certificate
		}
		return "text"
	case "integer", "number":
		if least, ok := schema["minimum"]; ok {
			return least
		}
		return 1
	case "boolean":
		return true
	case "array":
		return []any{example(schema["items"], certificate)}
	}
	return nil
}
