package textfile

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"synod/internal/base/jsonwalk"
)

// ValueError is the error for a value of a JSON text that does not fit its field.
type ValueError struct {
	Line, Column int    // of the value's start
	Message      string // without the position
	cause        error
}

// Error returns the position and the message.
func (e *ValueError) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Message)
}

// Unwrap returns the error of encoding/json.
func (e *ValueError) Unwrap() error { return e.cause }

// place is a value in a JSON text, with the type that it is meant for.
type place struct {
	path   string // such as ".members[2].name"
	offset int
	value  []byte
	typ    reflect.Type
}

// explainValue names the value that has caused err. The error's own field and offset do not serve: below a type that
// reads its JSON itself, they count from there, and the errors of such a type have neither.
func explainValue(text []byte, t reflect.Type, err error) error {
	whole := jsonwalk.New(text)
	at := place{value: whole.Value(), typ: t}
	at.offset = whole.Offset() - len(at.value)
	cause := err
	for {
		inner, innerErr := at.firstFault()
		if innerErr == nil {
			break
		}
		at, cause = inner, innerErr
	}
	wrong, isWrongType := errors.AsType[*json.UnmarshalTypeError](cause)
	if !isWrongType && at.path == "" {
		return err
	}
	message := fmt.Sprintf("%s: %s", at.name(), cause)
	if isWrongType {
		message = at.describe(wrong)
	}
	line, column := Position(text, at.offset)
	return &ValueError{line, column, message, err}
}

// firstFault returns the first element of an object or a list that cannot be decoded, with its error. It may find none.
func (p place) firstFault() (place, error) {
	t := plain(p.typ)
	isObject := t != nil && p.value[0] == '{' && (t.Kind() == reflect.Struct || t.Kind() == reflect.Map)
	isList := t != nil && p.value[0] == '[' && (t.Kind() == reflect.Slice || t.Kind() == reflect.Array)
	if !isObject && !isList {
		return p, nil
	}
	w := jsonwalk.New(p.value)
	w.Enter()
	for i := 0; w.More(); i++ {
		key, step := "", "["+strconv.Itoa(i)+"]"
		if isObject {
			key = string(w.Key())
			step = "." + key
		}
		inner := place{path: p.path + step, value: w.Value()}
		inner.offset = p.offset + w.Offset() - len(inner.value)
		inner.typ, _ = Inner(t, key)
		if inner.typ == nil {
			continue
		}
		err := json.Unmarshal(inner.value, reflect.New(inner.typ).Interface())
		if err != nil {
			return inner, err
		}
	}
	return p, nil
}

func (p place) name() string {
	if p.path == "" {
		return "the JSON"
	}
	return fmt.Sprintf("%.200q", strings.TrimPrefix(p.path, "."))
}

func (p place) describe(wrong *json.UnmarshalTypeError) string {
	field := FieldOf(wrong)
	if field != "" { // it is inside a type that reads its JSON itself
		p.path += "." + field
		kind, _, _ := strings.Cut(wrong.Value, " ") // the value may follow
		p.value = []byte(map[string]string{"object": "{", "array": "[", "string": `"`, "bool": "t", "number": "0"}[kind] + "?")
	}
	return fmt.Sprintf("%s is %s, want %s", p.name(), p.shown(), wanted(wrong.Type))
}

// A message can reach a log. Keys, tokens and addresses with a password are long or have other characters, and a short
// password stands under a name that says so. A text that is only one value may be a file with a password.
var (
	plainValue = regexp.MustCompile(`^"?[\w .,+-]{0,20}"?$`)
	secretName = regexp.MustCompile(`(?i)secret|pass|pwd|token|key|pin|credential|auth|salt|share|seed|header|env|priv|^$`)
)

// shown returns the value, or only its kind if it may be a secret.
func (p place) shown() string {
	switch {
	case plainValue.Match(p.value) && !secretName.MatchString(p.path):
		return string(p.value)
	case p.value[0] == '{':
		return "an object"
	case p.value[0] == '[':
		return "a list"
	case p.value[0] == '"':
		return "a text"
	case bytes.ContainsAny(p.value[:1], "tf"):
		return "true or false"
	}
	return "a number"
}

// wanted says in JSON's words what a type takes.
func wanted(t reflect.Type) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	zero := reflect.Zero(t)
	switch {
	case reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()), t.Kind() == reflect.String:
		return "a text in quotes"
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return "base64 in quotes"
	case t.Kind() == reflect.Slice, t.Kind() == reflect.Array:
		return "a list"
	case t.Kind() == reflect.Bool:
		return "true or false, without quotes"
	case zero.CanInt() && t.Bits() < 64:
		return fmt.Sprintf("a whole number without quotes, up to %d", int64(1)<<(t.Bits()-1)-1)
	case zero.CanInt():
		return "a whole number without quotes"
	case zero.CanUint() && t.Bits() < 64:
		return fmt.Sprintf("a whole number without quotes, from 0 to %d", uint64(1)<<t.Bits()-1)
	case zero.CanUint():
		return "a whole number without quotes, 0 or more"
	case zero.CanFloat():
		return "a number without quotes"
	}
	return "an object"
}
