package promises

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

// AddSchema adds the paths of a JSON schema, or of the schema of a Kubernetes resource. name is
// their prefix. The meaning of a path is its type, its default and the properties that it requires.
// So a newly required property changes the meaning of its object. Each value of an enum is a name,
// so that more may follow. Limits and rules are left out: they may become wider.
func AddSchema(to map[string]string, name string, schema map[string]any) error {
	return openAPI{to: to, root: schema}.addPath(name, schema)
}

func (d openAPI) addPath(name string, of any) error {
	schema := d.resolve(of)
	kind, _ := schema["type"].(string)
	kind = cmp.Or(kind, "any")
	meaning := []string{kind}
	for _, word := range []string{"format", "default", "required", "x-kubernetes-int-or-string", "x-kubernetes-preserve-unknown-fields"} {
		if value, ok := schema[word]; ok {
			text, err := json.Marshal(value)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			meaning = append(meaning, word+" "+string(text))
		}
	}
	if values, ok := schema["enum"].([]any); ok {
		meaning = append(meaning, "one of a list")
		for _, value := range values {
			d.to[fmt.Sprintf("%s = %v", name, value)] = "taken"
		}
	}
	d.to[name] = strings.Join(meaning, ", ")

	below := object{}
	properties, _ := schema["properties"].(object)
	for key, property := range properties {
		below["."+key] = property
	}
	for word, suffix := range map[string]string{"items": "[]", "additionalProperties": ".*"} {
		if inner, ok := schema[word].(object); ok {
			below[suffix] = inner
		}
	}
	for suffix, inner := range below {
		if err := d.addPath(name+suffix, inner); err != nil {
			return err
		}
	}
	return nil
}
