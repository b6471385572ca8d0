package app

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"unicode/utf8"

	"synod"
)

// None is the type of a missing input, or of a missing output (status 204).
type None struct{}

// Typed declares an endpoint as a function from one Go type to another. In is
// None or a struct:
//
//	type transfer struct {
//		From   string `path:"account"`
//		Dry    bool   `query:"dry,optional"`
//		To     string `json:"to"`
//		Amount uint64 `json:"amount"`
//		Note   string `json:"note,omitempty"`
//	}
//
// Fields with the tag path or query come from the path or the query: text, an integer or a
// bool. The other fields come from the JSON body. Fields are required unless they are optional
// (for JSON: omitempty, omitzero or a pointer). null is refused for a required field, unless it
// is a slice, a map or an interface, for which Go itself writes null. Text must be UTF-8, and a
// field must not appear twice. GET and HEAD requests have no body. If In has a
// method Validate() error, it is called too. Invalid input gets a 400: InvalidInput
// for the body, InvalidQueryParameterValue for the query, InvalidResourceName for the path.
//
// Out is sent as JSON, a string as text/plain, and None as 204. The function can set header
// fields and the status. If it calls Bytes or sets a status of 300 or more, Out is ignored.
// Errors are handled as for a Handler. Both types appear in /api.
//
// Typed panics at the start of the process if In is not a valid input type.
func Typed[In, Out any](a *App, method, path string, f func(*Context, In) (Out, error), policies ...Policy) *Endpoint {
	in := inputOf(reflect.TypeFor[In]())
	for _, p := range in.params {
		if !settable(p.typ) {
			panic("app.Typed: field " + p.goName + " of " + reflect.TypeFor[In]().String() + " is neither text nor an integer nor a bool")
		}
	}
	e := a.Handle(method, path, func(c *Context) error {
		var input In
		if err := in.read(c, &input); err != nil {
			return err
		}
		out, err := f(c, input)
		if err != nil {
			return err
		}
		return respond(c, out)
	}, policies...)
	return Document[In, Out](e)
}

func respond(c *Context, out any) error {
	if c.resp.Body != nil || c.resp.Status >= 300 {
		return nil
	}
	switch out := out.(type) {
	case None:
		if c.resp.Status == 0 {
			c.Status(204)
		}
		return nil
	case string:
		c.Text(out)
		return nil
	default:
		return c.JSON(out)
	}
}

// input describes how to read a value of one type from a request.
type input struct {
	params []field // fields from path and query
	body   reflect.Type
	flat   flatFields // of the body
}

func inputOf(t reflect.Type) *input {
	in := &input{}
	if t == reflect.TypeFor[None]() {
		return in
	}
	if t.Kind() != reflect.Struct {
		in.body = t
		return in
	}
	for _, f := range fieldsOf(t) {
		if f.source == fromBody {
			in.body = t
			continue
		}
		in.params = append(in.params, f)
	}
	in.flat = flatFieldsOf(t)
	return in
}

func settable(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.String, reflect.Bool, reflect.Int, reflect.Int64, reflect.Uint, reflect.Uint64, reflect.Int32, reflect.Uint32:
		return true
	default:
		return false
	}
}

// read sets v, a pointer to the input's type.
func (in *input) read(c *Context, v any) error {
	if in.body != nil && c.Request.Method != "GET" && c.Request.Method != "HEAD" {
		if err := in.readBody(c, v); err != nil {
			return err
		}
	}
	value := reflect.ValueOf(v).Elem()
	for _, f := range in.params {
		if err := f.set(c, value.FieldByIndex(f.index)); err != nil {
			return err
		}
	}
	if checked, ok := v.(interface{ Validate() error }); ok {
		if err := checked.Validate(); err != nil {
			if errors.As(err, new(*synod.Error)) {
				return err
			}
			return synod.Errorf(400, synod.CodeInvalidInput, "%s", err)
		}
	}
	return nil
}

func (in *input) readBody(c *Context, v any) error {
	body, err := c.jsonBody()
	if err != nil {
		return err
	}
	value := reflect.ValueOf(v).Elem()
	if in.flat.read(body, value) {
		return nil
	}
	value.SetZero()
	if err := decodeBody(body, v); err != nil {
		return err
	}
	return required(in.body, "", body, nestingMax)
}

// set sets one field from the path or the query. Error texts are CCF's (CCF:
// include/ccf/http_query.h).
func (f *field) set(c *Context, v reflect.Value) error {
	if f.source == fromPath {
		if err := parseInto(v, c.Path(f.name)); errors.Is(err, errNotUTF8) {
			return synod.Errorf(400, synod.CodeInvalidResourceName, "The value of '%s' in the path is not UTF-8.", f.name)
		} else if err != nil {
			return synod.Errorf(400, synod.CodeInvalidResourceName, "Unable to parse value '%s' of '%s' in the path.", c.Path(f.name), f.name)
		}
		return nil
	}
	v.SetZero() // overwrites a value from the body
	text, ok := c.Query(f.name)
	if !ok {
		if f.optional {
			return nil
		}
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Missing query parameter '%s'", f.name)
	}
	if err := parseInto(v, text); errors.Is(err, errNotUTF8) {
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "The value of parameter '%s' is not UTF-8.", f.name)
	} else if err != nil {
		kind := ""
		if v.Kind() == reflect.Bool {
			kind = " as bool"
		}
		return synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s'%s in parameter '%s'", text, kind, f.name)
	}
	return nil
}

var (
	errNotBool = errors.New("want true or false")
	errNotUTF8 = errors.New("want UTF-8")
)

func parseInto(v reflect.Value, text string) error {
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(text) {
			return errNotUTF8
		}
		v.SetString(text)
	case reflect.Bool:
		if text != "true" && text != "false" {
			return errNotBool
		}
		v.SetBool(text == "true")
	case reflect.Int, reflect.Int32, reflect.Int64:
		n, err := strconv.ParseInt(text, 10, v.Type().Bits())
		if err != nil {
			return err
		}
		v.SetInt(n)
	default:
		n, err := strconv.ParseUint(text, 10, v.Type().Bits())
		if err != nil {
			return err
		}
		v.SetUint(n)
	}
	return nil
}

// nestingMax is the maximum nesting of a body whose type contains itself, because each
// level is parsed again.
const nestingMax = 32

// required checks that text has all required fields of a struct and of structs in it, and no null
// that would be read as a zero. text must already be decoded into the type. name is its field, or "".
func required(t reflect.Type, name string, text json.RawMessage, levels int) error {
	if levels == 0 {
		return synod.Errorf(400, synod.CodeInvalidInput, "The request body is nested more than %d deep.", nestingMax)
	}
	null := isNull(text)
	switch {
	case null && holdsNull(t):
		return nil
	case null && name != "":
		return synod.Errorf(400, synod.CodeInvalidInput, "Required field '%s' in the request body has null instead of a value.", name)
	case null && (t.Kind() != reflect.Struct || readsItself(t)):
		return synod.Errorf(400, synod.CodeInvalidInput, "The request body has null instead of a value.")
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if !holdsStruct(t) && !bytes.Contains(text, []byte("null")) || readsItself(t) {
		return nil
	}
	var elements []json.RawMessage
	switch t.Kind() {
	case reflect.Slice, reflect.Array:
		_ = json.Unmarshal(text, &elements) // bytes are a string, and have none
	case reflect.Map:
		var members map[string]json.RawMessage
		_ = json.Unmarshal(text, &members) // decoded before
		for _, key := range slices.Sorted(maps.Keys(members)) {
			elements = append(elements, members[key])
		}
	case reflect.Struct:
		return requiredFields(fieldsOf(t), text, levels)
	}
	for _, e := range elements {
		if err := required(t.Elem(), name, e, levels-1); err != nil {
			return err
		}
	}
	return nil
}

func requiredFields(fields []field, text json.RawMessage, levels int) error {
	values := append(make([][]byte, 0, 8), make([][]byte, len(fields))...)
	if twice := findMembers(text, fields, values); twice != "" {
		return synod.Errorf(400, synod.CodeInvalidInput, "Field '%s' appears twice in the request body.", twice)
	}
	for i, f := range fields {
		switch raw := values[i]; {
		case f.source != fromBody, f.optional && (raw == nil || isNull(raw)):
		case raw == nil:
			return synod.Errorf(400, synod.CodeInvalidInput, "Missing required field '%s' in the request body.", f.name)
		case holdsStruct(f.typ) || bytes.Contains(raw, []byte("null")):
			if err := required(f.typ, f.name, raw, levels-1); err != nil {
				return err
			}
		}
	}
	return nil
}

func isNull(text []byte) bool { return string(bytes.TrimSpace(text)) == "null" }

// holdsNull reports whether null is a value of a type. A type that reads its own JSON decides that
// itself, unless it is a text, such as a time.
func holdsNull(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		return true
	default:
		return readsItself(t) && !reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	}
}

// holdsStruct reports whether a type contains structs to check.
func holdsStruct(t reflect.Type) bool {
	for range nestingMax { // a type can contain itself without a struct
		if k := t.Kind(); k != reflect.Pointer && k != reflect.Slice && k != reflect.Array && k != reflect.Map {
			break
		}
		t = t.Elem()
	}
	return t.Kind() == reflect.Struct
}

// QueryUint reads a query parameter that is an unsigned integer. The error is 400
// InvalidQueryParameterValue, as for a Typed endpoint.
func QueryUint(c *Context, name string) (uint64, error) {
	var n uint64
	f := field{name: name, source: fromQuery}
	err := f.set(c, reflect.ValueOf(&n).Elem())
	return n, err
}
