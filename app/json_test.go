package app

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
)

var oddTexts = []string{"", "plain", `a"b`, `a\`, "<&>", "tab\t", "\x7f", "é", "\u2028", "\xff", `"`, `\"`}

// The short ways give what encoding/json gives.
func TestJSONFastPathMatchesEncodingJSON(t *testing.T) {
	values := []any{true, false, uint64(0), ^uint64(0), -1, nil, map[string]string{"b": "<", "a": ""}}
	for _, text := range oddTexts {
		values = append(values, text)
		for _, quoted := range []string{`"` + text + `"`, `"` + text, text} {
			var got, want string
			err, wantErr := unmarshalJSON([]byte(quoted), &got), json.Unmarshal([]byte(quoted), &want)
			if got != want || (err == nil) != (wantErr == nil) {
				t.Errorf("%q is read as %q, %v; want %q, %v", quoted, got, err, want, wantErr)
			}
		}
	}
	for _, v := range values {
		var want bytes.Buffer
		enc := json.NewEncoder(&want)
		enc.SetEscapeHTML(false)
		if err := enc.Encode(v); err != nil {
			t.Fatal(err)
		}
		if got, err := MarshalJSON(v); err != nil || string(got)+"\n" != want.String() {
			t.Errorf("%#v is written as %s, %v; want %s", v, got, err, want.Bytes())
		}
		if _, err := MarshalJSON(func() {}); err == nil {
			t.Error("a function is written")
		}
	}
}

func FuzzFindMembers(f *testing.F) {
	for _, seed := range []string{
		`{}`, ` { } `, `[{"a":1}]`, `"a"`, `{"a":1,"a":[2,{"b":"}"}]}`, `{ "x" : {"a":1} , "b" : "\"a\":," }`,
		`{"\u0061":null,"b\\":"\\"}`, `{"A":1,"a:":{"b":[[],{}]}}`, "{\"b\"\r\n:\t-1e3\n}",
	} {
		f.Add([]byte(seed))
	}
	fields := []field{{name: "a"}, {name: "b"}}
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		var object map[string]json.RawMessage
		_ = json.Unmarshal(text, &object) // other values have no members
		got := make([][]byte, len(fields))
		findMembers(text, fields, got)
		for i, f := range fields {
			if want := []byte(object[f.name]); !reflect.DeepEqual(bytes.Trim(got[i], jsonSpace), want) {
				t.Errorf("%s: member %s is %q, want %q", text, f.name, got[i], want)
			}
		}
	})
}
