package app

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"
)

// flatFields are the fields of a body that hold a text, an integer or a bool. Most bodies have only
// such members. They are read in one pass, where encoding/json and the check for required fields
// need three. For a body with a number and a short text, that takes a fifth of the time.
type flatFields struct {
	list     []field
	required int // number of the body's required fields, flat or not
}

// flatMax is the number of bits in the set of fields that were read.
const flatMax = 64

// flatFieldsOf returns the fields of a struct that read can set.
func flatFieldsOf(t reflect.Type) flatFields {
	var flat flatFields
	for _, f := range fieldsOf(t) {
		if f.source != fromBody {
			continue
		}
		if !f.optional {
			flat.required++
		}
		if len(flat.list) < flatMax && isFlat(t, f) {
			flat.list = append(flat.list, f)
		}
	}
	return flat
}

// isFlat reports whether encoding/json gives a member's value to this field as it is. It has many
// rules for names and tags, so an example decides.
func isFlat(t reflect.Type, f field) bool {
	if readsItself(t) || readsItself(f.typ) || !settable(f.typ) || len(f.index) > 1 || !isPlain(f.name) {
		return false
	}
	member, text := "1", "1"
	switch f.typ.Kind() {
	case reflect.String:
		member, text = `"x"`, "x"
	case reflect.Bool:
		member, text = "true", "true"
	default:
	}
	got, want := reflect.New(t), reflect.New(t)
	return parseInto(want.Elem().Field(f.index[0]), text) == nil &&
		json.Unmarshal([]byte(`{"`+f.name+`":`+member+`}`), got.Interface()) == nil &&
		reflect.DeepEqual(got.Interface(), want.Interface())
}

// read sets the fields of the struct v from a JSON object. It returns false for anything else than
// plain values of all required fields and of some optional ones. v may then be set in part.
func (flat *flatFields) read(body []byte, v reflect.Value) bool {
	if len(flat.list) == 0 {
		return false
	}
	rest, ok := after(string(body), '{')
	seen, missing := uint64(0), flat.required
	for ok {
		var name, text string
		if name, rest, ok = plainString(rest); !ok {
			return false
		}
		i := slices.IndexFunc(flat.list, func(f field) bool { return f.name == name })
		if rest, ok = after(rest, ':'); !ok || i < 0 || seen&(1<<i) != 0 {
			return false
		}
		into := v.Field(flat.list[i].index[0])
		if into.Kind() == reflect.String {
			text, rest, ok = plainString(rest)
		} else {
			text, rest, ok = plainWord(rest)
		}
		if !ok || parseInto(into, text) != nil {
			return false
		}
		if seen |= 1 << i; !flat.list[i].optional {
			missing--
		}
		if end, ok := after(rest, '}'); ok {
			return end == "" && missing == 0
		}
		rest, ok = after(rest, ',')
	}
	return false
}

// after returns the text after a sign and the white space around it.
func after(text string, sign byte) (string, bool) {
	text = skipSpace(text)
	if text == "" || text[0] != sign {
		return "", false
	}
	return skipSpace(text[1:]), true
}

const jsonSpace = " \t\r\n"

func skipSpace(text string) string {
	for text != "" && text[0] <= ' ' && strings.IndexByte(jsonSpace, text[0]) >= 0 {
		text = text[1:]
	}
	return text
}

// plainString reads a JSON string without escapes from the start of a text.
func plainString(text string) (value, rest string, ok bool) {
	if text == "" || text[0] != '"' {
		return "", "", false
	}
	for i := 1; i < len(text) && text[i] >= ' ' && text[i] != '\\'; i++ {
		if text[i] == '"' {
			return text[1:i], text[i+1:], utf8.ValidString(text[1:i])
		}
	}
	return "", "", false
}

// plainWord reads what may be an integer or a bool. It refuses the forms that strconv accepts and
// JSON does not.
func plainWord(text string) (word, rest string, ok bool) {
	end := 0
	for end < len(text) && text[end] > ' ' && text[end] != ',' && text[end] != '}' {
		end++
	}
	word = text[:end]
	digits := strings.TrimPrefix(word, "-")
	return word, text[end:], digits != "" && digits[0] != '+' && (digits[0] != '0' || len(digits) == 1)
}
