package actiondesc

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// FuzzRead wants that the descriptions and faults of a proposed constitution have their places in its text.
func FuzzRead(f *testing.F) {
	f.Add(`/* @action set_limit {"type": "object", "title": "Set a limit", "required": ["n"], "properties": {"n": {"type": "integer", "minimum": 1},
"tags": {"type": "array", "items": {"type": "string", "enum": ["a"], "pattern": "^a"}}}} */` + "\n/* @action b {")
	f.Fuzz(func(t *testing.T, constitution string) {
		all, faults := Read(constitution)
		for _, d := range all {
			var schema map[string]any
			err := json.NewDecoder(strings.NewReader(constitution[d.At:])).Decode(&schema)
			if err != nil || !strings.HasSuffix(constitution[:d.At], d.Name) || !reflect.DeepEqual(schema, d.Schema) {
				t.Errorf("the text at %d is not %+v (%v)", d.At, d, err)
			}
		}
		for _, fault := range faults {
			if fault.At < 0 || fault.At > len(constitution) || fault.What == "" || fault.Do == "" {
				t.Errorf("got the fault %+v in %d bytes", fault, len(constitution))
			}
		}
	})
}
