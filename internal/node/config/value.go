package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"synod/internal/base/jsonwalk"
	"synod/internal/base/textfile"
)

// depthMax bounds nesting: a configuration has about eight levels.
const depthMax = 64

// value is one JSON value. Which of the other fields is
// set depends on kind.
type value struct {
	kind   string   // object, array, string, number, boolean, null: words for messages
	keys   []string // of object, in order of appearance, each once
	fields map[string]*value
	items  []*value
	text   string // string, or number as written
	truth  bool
}

// decode reads exactly one JSON value. Duplicate keys are faults; what is not
// JSON is an *Error too, with the offset.
func decode(text []byte) (*value, []Fault, error) {
	if len(text) > FileSizeMax {
		return nil, nil, &Error{Faults: []Fault{{Path: rootPath, Message: fmt.Sprintf("is longer than %d bytes", FileSizeMax)}}}
	}
	text, err := textfile.Decode(text)
	if err == nil {
		err = textfile.Unmarshal(text, new(json.RawMessage)) // also refuses trailing data
	}
	if err != nil {
		return nil, nil, &Error{Syntax: true, Faults: []Fault{{Path: rootPath, Message: "is not JSON: " + err.Error()}}}
	}
	d := &decoder{in: jsonwalk.New(text)}
	v, err := d.value(rootPath, 0)
	if err != nil {
		return nil, nil, &Error{Syntax: true, Faults: []Fault{{Path: rootPath, Message: err.Error()}}}
	}
	return v, d.faults, nil
}

type decoder struct {
	in     *jsonwalk.Walker
	faults []Fault
}

func (d *decoder) value(path string, depth int) (*value, error) {
	if depth > depthMax {
		return nil, fmt.Errorf("%s: nested deeper than %d", path, depthMax)
	}
	first := d.in.Peek()
	if first != '{' && first != '[' {
		return scalar(d.in.Value()), nil
	}
	v := &value{kind: "array"}
	if first == '{' {
		v.kind, v.fields = "object", map[string]*value{}
	}
	d.in.Enter()
	for i := 0; d.in.More(); i++ {
		if err := d.member(v, path, i, depth); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// scalar returns the value of valid JSON that is neither an object nor an array.
func scalar(text []byte) *value {
	switch text[0] {
	case '"':
		return stringValue(string(jsonwalk.Unquote(text)))
	case 't', 'f':
		return &value{kind: "boolean", truth: text[0] == 't'}
	case 'n':
		return &value{kind: "null"}
	default:
		return &value{kind: "number", text: string(text)}
	}
}

// member reads the i-th element of v, an array or an object.
func (d *decoder) member(v *value, path string, i, depth int) error {
	if v.kind == "array" {
		item, err := d.value(element(path, i), depth+1)
		v.items = append(v.items, item)
		return err
	}
	key := string(d.in.Key())
	at := path + "." + key
	field, err := d.value(at, depth+1)
	if err != nil {
		return err
	}
	if _, twice := v.fields[key]; twice {
		d.faults = append(d.faults, Fault{Path: at, Message: "appears twice"})
		return nil
	}
	v.keys = append(v.keys, key)
	v.fields[key] = field
	return nil
}

// element returns the path of an array's element.
func element(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }

func stringValue(text string) *value { return &value{kind: "string", text: text} }

// set adds or replaces a key of an object.
func (v *value) set(key string, field *value) {
	if v.fields[key] == nil {
		v.keys = append(v.keys, key)
	}
	v.fields[key] = field
}

func (v *value) remove(key string) {
	v.keys = slices.DeleteFunc(v.keys, func(k string) bool { return k == key })
	delete(v.fields, key)
}

// empty reports whether v is null, false, "", [], or an object of such values.
func (v *value) empty() bool {
	for _, field := range v.fields {
		if !field.empty() {
			return false
		}
	}
	return v.text == "" && !v.truth && len(v.items) == 0
}

// appendJSON appends v on one line, with its keys in their order.
func (v *value) appendJSON(b []byte) []byte {
	switch v.kind {
	case "object":
		b = append(b, '{')
		for _, key := range v.keys {
			b = append(stringValue(key).appendJSON(b), ": "...)
			b = append(v.fields[key].appendJSON(b), ", "...)
		}
		return append(bytes.TrimSuffix(b, []byte(", ")), '}')
	case "array":
		b = append(b, '[')
		for _, item := range v.items {
			b = append(item.appendJSON(b), ", "...)
		}
		return append(bytes.TrimSuffix(b, []byte(", ")), ']')
	case "string":
		quoted, _ := json.Marshal(v.text) // cannot fail for a string
		return append(b, quoted...)
	case "number":
		return append(b, v.text...)
	case "boolean":
		return strconv.AppendBool(b, v.truth)
	default:
		return append(b, "null"...)
	}
}
