package promises

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// Whole fails the test unless read, as JSON, has each value of the stored JSON at its place. So it
// finds the properties that a decoder has dropped without an error. read may have more.
func Whole(t testing.TB, what string, stored []byte, read any) {
	t.Helper()
	text, err := json.Marshal(read)
	if err != nil {
		t.Fatal(err)
	}
	want := valuesOf(t, what, stored)
	if len(want) == 0 {
		t.Fatalf("%s: got %s, want JSON with values", what, stored)
	}
	got := valuesOf(t, what, text)
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if got[path] != want[path] {
			t.Errorf("%s: %s: got %q, want %q", what, path, got[path], want[path])
		}
	}
}

// valuesOf returns each value of a JSON document by its path, except null.
func valuesOf(t testing.TB, what string, document []byte) map[string]string {
	t.Helper()
	var v any
	if err := json.Unmarshal(document, &v); err != nil {
		t.Fatalf("%s: %v", what, err)
	}
	values := map[string]string{}
	addValues(values, "", v)
	return values
}

func addValues(to map[string]string, name string, v any) {
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for key, value := range v {
			addValues(to, name+"."+key, value)
		}
	case []any:
		for i, value := range v {
			addValues(to, fmt.Sprintf("%s[%d]", name, i), value)
		}
	default:
		to[name] = fmt.Sprintf("%#v", v)
	}
}
