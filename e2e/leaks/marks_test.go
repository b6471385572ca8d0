//go:build e2e

package leaks

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

// mark is a value that only some people may get.
type mark struct {
	name, value string
	forms       [][]byte // the value, and what it becomes in one or two encodings
}

func newMark(name, value string) *mark {
	m := &mark{name: name, value: value, forms: [][]byte{[]byte(value)}}
	for _, once := range encodings([]byte(value)) {
		m.forms = append(m.forms, once)
		m.forms = append(m.forms, encodings(once)...)
	}
	slices.SortFunc(m.forms, bytes.Compare)
	m.forms = slices.CompactFunc(m.forms, bytes.Equal)
	return m
}

// encodings returns what an encoded text contains if the text has the value at any position.
func encodings(value []byte) [][]byte {
	digits := hex.EncodeToString(value)
	all := [][]byte{[]byte(digits), []byte(strings.ToUpper(digits))}
	for skipped := range 3 { // base64 encodes groups of three bytes
		rest := value[skipped:]
		groups := rest[:len(rest)/3*3]
		all = append(all, base64.StdEncoding.AppendEncode(nil, groups), base64.URLEncoding.AppendEncode(nil, groups))
	}
	return all
}

func (m *mark) isIn(text []byte) bool {
	return slices.ContainsFunc(m.forms, func(form []byte) bool { return bytes.Contains(text, form) })
}

// marksIn returns those of the marks that a text contains.
func marksIn(text []byte, marks []*mark) []*mark {
	return slices.DeleteFunc(slices.Clone(marks), func(m *mark) bool { return !m.isIn(text) })
}

func TestEncodedMarksAreFound(t *testing.T) {
	m := newMark("the value", rand.Text())
	encoders := []func([]byte) string{
		func(b []byte) string { return string(b) },
		hex.EncodeToString, base64.StdEncoding.EncodeToString, base64.RawURLEncoding.EncodeToString,
	}
	for _, inner := range encoders {
		for _, outer := range encoders {
			for offset := range 9 {
				encode := func(value string) []byte {
					once := inner([]byte("??"[:offset%3] + value + "?"))
					return []byte(outer([]byte("??"[:offset/3] + once + "?")))
				}
				if !m.isIn(encode(m.value)) {
					t.Errorf("%s is not found in %s", m.value, encode(m.value))
				}
				if m.isIn(encode(rand.Text())) {
					t.Error("another value counts as the mark")
				}
			}
		}
	}
}
