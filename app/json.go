package app

import (
	"bytes"
	"encoding/json"
	"strconv"
	"sync"
)

// MarshalJSON encodes v as CCF prints JSON: compact, without HTML escapes.
func MarshalJSON(v any) ([]byte, error) {
	if b := marshalPlain(v); b != nil {
		return b, nil
	}
	e := encoders.Get().(*encoder) //nolint:forcetypeassert // nothing else is in it
	e.text = nil
	err := e.Encode(v)
	text := e.text
	e.text = nil
	encoders.Put(e)
	if err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(text, []byte("\n")), nil
}

// encoder collects what its json.Encoder writes.
type encoder struct {
	*json.Encoder
	text []byte
}

func (e *encoder) Write(b []byte) (int, error) {
	e.text = append(e.text, b...)
	return len(b), nil
}

var encoders = sync.Pool{New: func() any {
	e := &encoder{}
	e.Encoder = json.NewEncoder(e)
	e.SetEscapeHTML(false)
	return e
}}

// marshalPlain encodes the usual keys and values of maps without reflection. For other values, it
// returns nil.
func marshalPlain(v any) []byte {
	switch v := v.(type) {
	case bool:
		return strconv.AppendBool(nil, v)
	case uint64:
		return strconv.AppendUint(nil, v, 10)
	case string:
		if isPlain(v) {
			return append(append(append(make([]byte, 0, len(v)+2), '"'), v...), '"')
		}
	}
	return nil
}

// unmarshalJSON is json.Unmarshal, without reflection for a plain string.
func unmarshalJSON(b []byte, v any) error {
	if s, ok := v.(*string); ok && len(b) >= 2 && b[0] == '"' && b[len(b)-1] == '"' && isPlain(b[1:len(b)-1]) {
		*s = string(b[1 : len(b)-1])
		return nil
	}
	return json.Unmarshal(b, v)
}

// isPlain reports whether a text is printable ASCII that JSON writes without escapes.
func isPlain[T string | []byte](text T) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
