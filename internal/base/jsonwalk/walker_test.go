package jsonwalk

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// vectors has texts, each with the members that Object visits and its error.
var vectors = map[string]string{
	` { } `:                            `<nil>`,
	`{"a":1,"A":null}`:                 `a=1 A=null <nil>`,
	"{\"a\"\r\n:\t-1e999\n}":           `a=-1e999 <nil>`,
	`{"a" : [2, {"b":"}"}] , "":true}`: `a=[2, {"b":"}"}] =true <nil>`,
	`{"a\\":"\\","b":"\"a\":,"}`:       `a\="\\" b="\"a\":," <nil>`,
	`{"a":{"a":1,"a":2}}`:              `a={"a":1,"a":2} <nil>`,
	`{"a":1,"\u0061":2}`:               `a=1 a: repeated field`,
	"{\"\xff\":1,\"\\ud800\":2}":       "\ufffd=1 \ufffd: repeated field",
	`[{"a":[[],{}]},false]`:            `not a JSON object`,
	`"{}"`:                             `not a JSON object`,
	`{"a":1}{}`:                        `not a JSON object`,
	`{"a" 1}`:                          `not a JSON object`,
	`{"a":1,}`:                         `not a JSON object`,
	`{"a":"\`:                          `not a JSON object`,
	`{"`:                               `not a JSON object`,
	"\ufeff{}":                         `not a JSON object`,
	"{\x00}":                           `not a JSON object`,
	``:                                 `not a JSON object`,
}

func TestObjectVisitsEachKeyOnce(t *testing.T) {
	for text, want := range vectors {
		var visited strings.Builder
		err := Object([]byte(text), func(key string, value json.RawMessage) error {
			fmt.Fprintf(&visited, "%s=%s ", key, value)
			return nil
		})
		if got := visited.String() + fmt.Sprint(err); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// token is the content of a token, and the position of its end.
type token struct {
	text string
	end  int
}

func appendWalked(list []token, w *Walker) []token {
	first := w.Peek()
	closing, nested := map[byte]string{'{': "}", '[': "]"}[first]
	if !nested {
		value := w.Value()
		if first == '"' {
			value = Unquote(value)
		}
		return append(list, token{string(value), w.Offset()})
	}
	w.Enter()
	list = append(list, token{string(first), w.Offset()})
	for w.More() {
		if first == '{' {
			list = append(list, token{string(w.Key()), w.Offset()})
		}
		list = appendWalked(list, w)
	}
	return append(list, token{closing, w.Offset()})
}

func decoded(text []byte) (list []token, deepest int) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	depth := 0
	for next, err := dec.Token(); err == nil; next, err = dec.Token() {
		switch next {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		case nil:
			next = "null"
		}
		deepest = max(deepest, depth)
		list = append(list, token{fmt.Sprint(next), int(dec.InputOffset())})
	}
	return list, deepest
}

func FuzzWalkerAgreesWithDecoder(f *testing.F) {
	for text := range vectors {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, depth := appendWalked(nil, New(text)), Depth(text) // these end for any text
		if !json.Valid(text) {
			return
		}
		if want, wantDepth := decoded(text); !slices.Equal(got, want) || depth != wantDepth {
			t.Errorf("%q: got %v with depth %d, want %v with depth %d", text, got, depth, want, wantDepth)
		}
		if value := New(text).Value(); !bytes.Equal(value, bytes.TrimSpace(text)) {
			t.Errorf("%q: the whole value is %q", text, value)
		}
	})
}
