package kv

import (
	"bytes"
	"slices"
)

// A direction is the order in which keys are visited.
type direction int

const (
	ascending  direction = 1
	descending direction = -1
)

// before reports whether a is visited before b.
func (d direction) before(a, b []byte) bool { return bytes.Compare(b, a) == int(d) }

// A span is the keys with from <= key < to. A nil bound is open.
type span struct{ from, to []byte }

func (s span) has(key []byte) bool { return bytes.Compare(key, s.from) >= 0 && s.endsAbove(key) }

func (s span) endsAbove(key []byte) bool { return s.to == nil || bytes.Compare(key, s.to) < 0 }

func (s span) empty() bool { return !s.endsAbove(s.from) }

func (s span) whole() bool { return len(s.from) == 0 && s.to == nil }

// cut divides the span for a visit that has come as far as key, which belongs to the visited part.
func (s span) cut(key []byte, d direction) (visited, rest span) {
	if d == descending {
		return span{key, s.to}, span{s.from, key}
	}
	next := append(slices.Clip(key), 0)
	return span{s.from, next}, span{next, s.to}
}
