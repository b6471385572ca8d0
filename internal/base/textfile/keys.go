package textfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"synod/internal/base/jsonwalk"
)

// KeyError is the error for a key of a JSON object that appears twice, or is not known.
type KeyError struct {
	Line, Column int // of the key's end
	Key          string
	Message      string // without the position
}

// Error returns the position and the message.
func (e *KeyError) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Message)
}

// unknownMax is the number of unknown keys that are reported for one text.
const unknownMax = 20

// Unique returns a *KeyError if an object in a JSON text has a key twice. encoding/json would
// take the last value, and other parsers the first. Unique ignores faults of syntax.
func Unique(text []byte) error {
	_, err := CheckKeys(text, nil)
	return err
}

// UnmarshalUnique is Unmarshal, but refuses a key that appears twice.
func UnmarshalUnique(text []byte, v any) error {
	if _, err := CheckKeys(text, v); err != nil {
		return err
	}
	return Unmarshal(text, v)
}

// UnmarshalStrict is UnmarshalUnique, but also refuses a key for which v has no field.
func UnmarshalStrict(text []byte, v any) error {
	unknown, err := CheckKeys(text, v)
	switch {
	case err != nil:
		return err
	case len(unknown) > 0:
		return unknown[0]
	}
	return Unmarshal(text, v)
}

// CheckKeys returns the keys of a JSON text for which the type of v has no field, each with the
// key that was probably meant. Its error is that of Unique. Like encoding/json, it matches
// fields without regard to case, so two spellings of one field are the same key.
func CheckKeys(text []byte, v any) (unknown []*KeyError, err error) {
	if !json.Valid(text) { // this also limits the depth
		return nil, nil
	}
	w := &walker{text: text, in: jsonwalk.New(text), root: reflect.TypeOf(v)}
	err = w.value(w.root)
	return w.unknown, err
}

// walker reads a JSON text beside the Go type that it is meant for.
type walker struct {
	text    []byte
	in      *jsonwalk.Walker
	root    reflect.Type
	path    []string // ".key" or "[index]"
	unknown []*KeyError
}

// fault returns an error for the key that was just read. format gets the key, and its place.
func (w *walker) fault(format, key, advice string) *KeyError {
	line, column := Position(w.text, w.in.Offset()-1)
	place := ""
	if len(w.path) > 1 {
		place = fmt.Sprintf(" in %q", strings.TrimPrefix(strings.Join(w.path[:len(w.path)-1], ""), "."))
	}
	return &KeyError{line, column, key, fmt.Sprintf(format, key, place) + advice}
}

func (w *walker) value(t reflect.Type) (err error) {
	first := w.in.Peek()
	if first != '{' && first != '[' {
		w.in.Value()
		return nil
	}
	seen := map[string]bool{}
	w.in.Enter()
	for i := 0; w.in.More(); i++ {
		var inner reflect.Type
		if first == '[' {
			inner, _ = Inner(t, "")
			w.path = append(w.path, "["+strconv.Itoa(i)+"]")
		} else if inner, err = w.key(t, seen); err != nil {
			return err
		}
		if err := w.value(inner); err != nil {
			return err
		}
		w.path = w.path[:len(w.path)-1]
	}
	return nil
}

// key reads a key of an object of type t, adds it to the path, and returns the type of its value.
func (w *walker) key(t reflect.Type, seen map[string]bool) (reflect.Type, error) {
	key := string(w.in.Key())
	w.path = append(w.path, "."+key)
	inner, name := Inner(t, key)
	if seen[name] {
		return nil, w.fault("key %q%s appears twice", key, ": remove one")
	}
	seen[name] = true
	if fields := fieldsOf(t); fields != nil && inner == nil && len(w.unknown) < unknownMax {
		w.unknown = append(w.unknown, w.fault("unknown field %q%s", key, Suggest(key, slices.Sorted(maps.Keys(fields)), pathsOf(w.root, "", nil))))
	}
	return inner, nil
}

// Inner returns the type into which encoding/json reads an element of t, or the value of a key,
// and the key as t spells it. The type is nil if t is nil or does not say.
func Inner(t reflect.Type, key string) (inner reflect.Type, name string) {
	if t = plain(t); t != nil && (t.Kind() == reflect.Slice || t.Kind() == reflect.Array || t.Kind() == reflect.Map) {
		return t.Elem(), key
	}
	fields := fieldsOf(t)
	if fields[key] == nil {
		for name, inner := range fields {
			if strings.EqualFold(name, key) {
				return inner, name
			}
		}
	}
	return fields[key], key
}

// plain returns a type without its pointers, or nil if it reads its JSON itself.
func plain(t reflect.Type) reflect.Type {
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == nil || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	return t
}

// fieldsByType has the results of findFields, which each key of a text needs.
var fieldsByType sync.Map

// fieldsOf returns the types of a struct's fields by their names in JSON, or nil for other types. Callers share the result.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	known, _ := fieldsByType.Load(t)
	fields, ok := known.(map[string]reflect.Type)
	if !ok {
		fields = findFields(t)
		fieldsByType.Store(t, fields)
	}
	return fields
}

func findFields(t reflect.Type) map[string]reflect.Type {
	if t = plain(t); t == nil || t.Kind() != reflect.Struct {
		return nil
	}
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		switch name, _, _ := strings.Cut(f.Tag.Get("json"), ","); {
		case !f.IsExported() || name == "-" || name == "" && f.Anonymous:
		case name == "":
			fields[f.Name] = f.Type
		default:
			fields[name] = f.Type
		}
	}
	return fields
}

// pathsOf lists the paths of all fields below a type. A type that contains itself is listed once.
func pathsOf(t reflect.Type, prefix string, above []reflect.Type) (paths []string) {
	if t = plain(t); t == nil || slices.Contains(above, t) {
		return nil
	}
	above = append(above, t)
	if inner, _ := Inner(t, ""); inner != nil {
		each := "[]"
		if t.Kind() == reflect.Map {
			each = ".*"
		}
		return pathsOf(inner, prefix+each, above)
	}
	fields := fieldsOf(t)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		path := strings.TrimPrefix(prefix+"."+name, ".")
		paths = append(append(paths, path), pathsOf(fields[name], path, above)...)
	}
	return paths
}
