package promises

import (
	"cmp"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// AddSourceType is AddType for a type in source code. It also sees the types that are declared
// inside functions. Bytes are a string, as in their JSON.
func AddSourceType(to map[string]string, name string, t types.Type) {
	addSourceType(to, name, t, nil)
}

func addSourceType(to map[string]string, name string, t types.Type, above []*types.Struct) {
	for {
		p, ok := t.Underlying().(*types.Pointer)
		if !ok {
			break
		}
		t = p.Elem()
	}
	methods := types.NewMethodSet(types.NewPointer(t))
	switch {
	case methods.Lookup(nil, "MarshalText") != nil:
		to[name] = "string"
		return
	case methods.Lookup(nil, "MarshalJSON") != nil:
		to[name] = "any"
		return
	}
	switch t := t.Underlying().(type) {
	case *types.Struct:
		if slices.Contains(above, t) {
			to[name] = "as above"
			return
		}
		addSourceFields(to, name, t, append(above, t))
	case *types.Slice:
		if types.Identical(t.Elem(), types.Typ[types.Byte]) {
			to[name] = "string"
			return
		}
		addSourceType(to, name+"[]", t.Elem(), above)
	case *types.Array:
		addSourceType(to, name+"[]", t.Elem(), above)
	case *types.Map:
		addSourceType(to, name+".*", t.Elem(), above)
	case *types.Basic:
		switch {
		case t.Info()&types.IsString != 0:
			to[name] = "string"
		case t.Info()&types.IsBoolean != 0:
			to[name] = "boolean"
		default:
			to[name] = "number"
		}
	default:
		to[name] = "any"
	}
}

func addSourceFields(to map[string]string, name string, t *types.Struct, above []*types.Struct) {
	// Embedded fields come first: a field of the struct itself replaces one with its name.
	for _, embedded := range []bool{true, false} {
		for i := range t.NumFields() {
			f := t.Field(i)
			key, options, _ := strings.Cut(reflect.StructTag(t.Tag(i)).Get("json"), ",")
			switch {
			case key == "-" || embedded != (key == "" && f.Anonymous()):
			case embedded:
				addSourceType(to, name, f.Type(), above)
			case !f.Exported():
			default:
				key = cmp.Or(key, f.Name())
				addSourceType(to, name+"."+key, f.Type(), above)
				if slices.Contains(strings.Split(options, ","), "string") {
					to[name+"."+key] = "string"
				}
			}
		}
	}
}
