package app

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

type shouted string

func (s *shouted) UnmarshalText(b []byte) error { *s = shouted(strings.ToUpper(string(b))); return nil }

type inner struct {
	Deep int `json:"deep,omitempty"`
}

// oddBody has flat fields, and each kind of field that only looks like one.
type oddBody struct {
	inner
	ID      uint64      `json:"id"`
	Msg     string      `json:"msg"`
	Small   int32       `json:"small,omitempty"`
	Flag    bool        `json:"flag,omitempty"`
	Quoted  int         `json:"quoted,string,omitempty"`
	Number  json.Number `json:"number,omitempty"`
	Shouted shouted     `json:"shouted,omitempty"`
	List    []int       `json:"list,omitempty"`
	Hidden  string      `json:",omitempty"`
	Hides   string      `json:"Hidden" path:"hides"`
}

func TestFlatDecoderTakesOnlySimpleFields(t *testing.T) {
	flat := flatFieldsOf(reflect.TypeFor[oddBody]())
	var names []string
	for _, f := range flat.list {
		names = append(names, f.name)
	}
	if got := strings.Join(names, " "); got != "id msg small flag" {
		t.Errorf("flat: %s", got)
	}
	var got oddBody
	ok := flat.read([]byte("{ \"msg\" : \"Zoë\",\r\n\"id\":0, \"small\":-7,\"flag\":true }\n"), reflect.ValueOf(&got).Elem())
	if want := (oddBody{Msg: "Zoë", Small: -7, Flag: true}); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("read %+v, %t", got, ok)
	}
}

// A body gives the same value or the same error, whichever way it takes.
func FuzzFlatFields(f *testing.F) {
	for _, rest := range []string{
		``, `,`, `}`, `,"id":2`, `,"ID":2`, `,"other":1`, `,"small":2147483648`, `,"small":-0`, `,"small":01`, `,"small":-01`,
		`,"small":+1`, `,"small":1.0`, `,"small":1e2`, `,"small":1_0`, `,"small":-`, `,"small":"1"`, `,"small":null`, `,"small":`,
		`,"flag":1`, `,"flag":True`, `,"flag":false x`, `,"quoted":1`, `,"number":"x"`, `,"shouted":"a"`, `,"list":[1]`,
		`,"Hidden":"a"`, `,"deep":1`, "\v", "\x00", `"flag":true`,
	} {
		f.Add([]byte(`{"id":1,"msg":"a"` + rest + `}`))
	}
	for _, text := range oddTexts {
		f.Add([]byte(`{"id":1,"msg":"` + text + `"}`))
	}
	for _, body := range []string{``, `{}`, `{`, `null`, `{"id":1}`, `{"id":-0,"msg":""}`, `{"id":1,"msg":2}`, `{"id":1,"id":1}`, `{"id":1,"msg":"a`} {
		f.Add([]byte(body))
	}
	quick := inputOf(reflect.TypeFor[oddBody]())
	slow := *quick
	slow.flat = flatFields{}
	f.Fuzz(func(t *testing.T, body []byte) {
		c := NewContext(t.Context(), &Request{Method: "POST", Body: body}, nil, nil, nil)
		var got, want oddBody
		err, wantErr := quick.read(c, &got), slow.read(c, &want)
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(err, wantErr) {
			t.Errorf("%q is read as %+v, %v; want %+v, %v", body, got, err, want, wantErr)
		}
	})
}
