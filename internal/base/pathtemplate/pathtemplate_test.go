package pathtemplate

import (
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct {
		template, path string
		fit            Fit
		values         string
	}{
		{"/a", "/a", Strict, ""},
		{"/a", "/b", None, ""},
		{"/{id}", "/a:b", Strict, "id=a:b"},
		{"/{id}", "/", None, ""},
		{"/{id}", "/a/b", None, ""},
		{"/{id}:action", "/a:action", Strict, "id=a"},
		{"/{id}:action", "/a:b:action", Loose, "id=a:b"},
		{"/{id}:action", "/a:action:action", Loose, "id=a:action"},
		{"/{id}:action", "/::action", Loose, "id=:"},
		{"/{id}:action", "/:action", None, ""},
		{"/{id}:action", "/a:b:actions", None, ""},
		{"/{id}:action", "/a/b:action", None, ""},
		{"/{name}.json/{part}", "/a.b.json/c", Loose, "name=a.b part=c"},
		{"/{a}:{b}", "/x:y:z", Strict, "a=x b=y:z"},
		{"/{a}:{b}", "/x:y:{b}", Strict, "a=x b=y:{b}"},
		{"/{a}:{b}:end", "/x:y:z:end", Loose, "a=x b=y:z"},
		{"/{a}{b}", "/xyz", Strict, "a=xy b=z"},
		{"/{a}{b}{c}:end", "/wxyü:end", Strict, "a=wx b=y c=ü"},
		{"/{a}{b}", "/x", None, ""},
		{"/{id", "/{id", None, ""},
		{"/}{id", "/}x", None, ""},
	} {
		var values []string
		fit := Match(c.template, c.path, func(name, value string) { values = append(values, name+"="+value) })
		got := strings.Join(values, " ")
		if fit != c.fit || fit != None && got != c.values {
			t.Errorf("%s with %s: got %d and %q, want %d and %q", c.path, c.template, fit, got, c.fit, c.values)
		}
	}
}
