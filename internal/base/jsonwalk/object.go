package jsonwalk

import (
	"encoding/json"
	"errors"
)

// ErrNotObject is the error for a text that is not exactly one JSON object.
var ErrNotObject = errors.New("not a JSON object")

// RepeatedError is the error for a key that an object has twice.
type RepeatedError struct{ Key string }

// Error names the key.
func (e *RepeatedError) Error() string { return e.Key + ": repeated field" }

// Object checks the syntax of a JSON object, and calls visit for each member in order. It stops at
// a repeated key, or at an error of visit. It does not look for repeated keys inside the values.
func Object(text []byte, visit func(key string, value json.RawMessage) error) error {
	w := New(text)
	if !json.Valid(text) || w.Peek() != '{' {
		return ErrNotObject
	}
	seen := map[string]bool{}
	w.Enter()
	for w.More() {
		key := string(w.Key())
		if seen[key] {
			return &RepeatedError{key}
		}
		seen[key] = true
		if err := visit(key, w.Value()); err != nil {
			return err
		}
	}
	return nil
}
