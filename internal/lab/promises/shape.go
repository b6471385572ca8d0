package promises

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

var (
	marshaler = reflect.TypeFor[json.Marshaler]()
	texter    = reflect.TypeFor[encoding.TextMarshaler]()
)

// AddType adds the JSON properties of a type, with the kind of each value. name is the
// prefix of their names.
func AddType(to map[string]string, name string, t reflect.Type) { addType(to, name, t, nil) }

func addType(to map[string]string, name string, t reflect.Type, above []reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case t.Implements(texter) || reflect.PointerTo(t).Implements(texter):
		to[name] = "string"
		return
	case t.Implements(marshaler) || reflect.PointerTo(t).Implements(marshaler):
		to[name] = "any"
		return
	}
	switch t.Kind() { //nolint:exhaustive // the others are not JSON, or say nothing of it
	case reflect.Struct:
		if slices.Contains(above, t) {
			to[name] = "as above"
			return
		}
		addFields(to, name, t, append(above, t))
	case reflect.Slice, reflect.Array:
		addType(to, name+"[]", t.Elem(), above)
	case reflect.Map:
		addType(to, name+".*", t.Elem(), above)
	case reflect.String:
		to[name] = "string"
	case reflect.Bool:
		to[name] = "boolean"
	case reflect.Interface:
		to[name] = "any"
	default:
		to[name] = "number"
	}
}

func addFields(to map[string]string, name string, t reflect.Type, above []reflect.Type) {
	for f := range t.Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case key == "-":
		case key == "" && f.Anonymous:
			addType(to, name, f.Type, above)
		case !f.IsExported():
		case key == "":
			addType(to, name+"."+f.Name, f.Type, above)
		default:
			addType(to, name+"."+key, f.Type, above)
		}
	}
}
