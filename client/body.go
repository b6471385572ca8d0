package client

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"sync"
)

// encodeJSON is json.Marshal, but refuses a value with content that would be sent as {}: a reader,
// an error, or another struct without exported fields. The service would commit that empty object.
func encodeJSON(in any) ([]byte, error) {
	body, err := json.Marshal(in)
	if err != nil || !bytes.Contains(body, []byte("{}")) {
		return body, err
	}
	if lost := emptied(reflect.ValueOf(in), 0); lost != nil {
		return nil, fmt.Errorf("JSON would send a %s as {}, because it has no exported field: export its fields, or send bytes as Request.Body", lost)
	}
	return body, nil
}

// depthMax ends the search in a cycle that JSON does not follow, such as one through a shadowed field.
const depthMax = 32

// emptied returns the type of a struct in v whose whole content JSON leaves out, or nil.
func emptied(v reflect.Value, depth int) reflect.Type {
	if !v.IsValid() || v.IsZero() || depth > depthMax || encodesItself(v) {
		return nil
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return emptied(v.Elem(), depth)
	case reflect.Array, reflect.Slice, reflect.Map:
		for _, item := range v.Seq2() {
			if lost := emptied(item, depth+1); lost != nil {
				return lost
			}
		}
	case reflect.Struct:
		if hidesContent(v.Type()) {
			return v.Type()
		}
		return emptiedField(v, depth)
	}
	return nil
}

// emptiedField is emptied for the fields of a struct. JSON counts those of an embedded struct among them.
func emptiedField(v reflect.Value, depth int) reflect.Type {
	for field, value := range v.Fields() {
		var lost reflect.Type
		switch inner := reflect.Indirect(value); {
		case field.Tag.Get("json") == "-" || depth > depthMax:
		case field.Anonymous && inner.Kind() == reflect.Struct:
			lost = emptiedField(inner, depth+1)
		case field.IsExported():
			lost = emptied(value, depth+1)
		}
		if lost != nil {
			return lost
		}
	}
	return nil
}

func encodesItself(v reflect.Value) bool {
	t := v.Type()
	if v.CanAddr() && v.Kind() != reflect.Pointer {
		t = reflect.PointerTo(t)
	}
	return t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// hidesContent reports whether a struct has no exported field. The state of a lock is not content.
func hidesContent(t reflect.Type) bool {
	isLock := t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()
	return !isLock && !slices.ContainsFunc(reflect.VisibleFields(t), reflect.StructField.IsExported)
}
