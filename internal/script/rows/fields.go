package rows

import (
	"encoding/json/jsontext"
	"math"
	"slices"
	"strconv"

	"synod/internal/base/jsonwalk"
	"synod/internal/base/tuple"
)

const (
	keyBytesMax    = 2048
	safeIntegerMax = 1<<53 - 1
)

// likeEngine accepts what JSON.parse does: repeated names, and halves of surrogate pairs.
var likeEngine = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// isJSON must have accepted each text that jsonwalk gets.
func isJSON(h Host, text []byte) bool {
	h.Spend(len(text))
	return jsontext.Value(text).IsValid(likeEngine...)
}

// A record is a row with its defaults, and the JSON of its members by Table.places. A missing member is nil.
type record struct {
	text    []byte
	members [][]byte
}

// read takes only objects. Of repeated names, the last counts, as in JSON.parse.
func (t *Table) read(h Host, text []byte) (r record, ok bool) {
	if !isJSON(h, text) || text[0] != '{' || text[len(text)-1] != '}' {
		return r, false
	}
	h.Spend(len(t.places) * itemBytes)
	r = record{text, make([][]byte, len(t.places))}
	isEmpty := true
	w := jsonwalk.New(text)
	for w.Enter(); w.More(); {
		place, isNeeded := t.places[string(w.Key())]
		value := w.Value()
		if isNeeded {
			r.members[place] = value
		}
		isEmpty = false
	}
	var added []byte
	for _, d := range t.defaults {
		if r.members[d.place] != nil {
			continue
		}
		if !isEmpty {
			added = append(added, ',')
		}
		added = append(added, d.text...)
		r.members[d.place] = d.value
		isEmpty = false
	}
	if added != nil {
		r.text = slices.Concat(text[:len(text)-1], added, []byte{'}'})
		h.Spend(len(r.text))
	}
	return r, true
}

// value returns nil for a field that is missing or null. It does not look into arrays and texts, whose members
// only the engine knows.
func (r record) value(h Host, f field) (value []byte, ok bool) {
	value = r.members[f.place]
	for _, name := range f.path {
		if isNothing(value) {
			break
		}
		if value[0] != '{' {
			return nil, false
		}
		h.Spend(len(value))
		value = lastMember(value, name)
	}
	if isNothing(value) {
		return nil, true
	}
	h.Spend(len(value))
	return value, true
}

func isNothing(value []byte) bool { return value == nil || value[0] == 'n' }

func lastMember(object []byte, name string) (found []byte) {
	w := jsonwalk.New(object)
	for w.Enter(); w.More(); {
		isWanted := string(w.Key()) == name
		value := w.Value()
		if isWanted {
			found = value
		}
	}
	return found
}

// shareOf returns a share without tuples if the row lacks one of the view's fields.
func (r record) shareOf(h Host, v *view) (s share, ok bool) {
	s.id = v.id
	key := make([]byte, 0, 32)
	for _, f := range v.fields {
		value, ok := r.value(h, f)
		if value == nil {
			return s, ok
		}
		key, ok = appendPart(key, value)
		if !ok || len(key) > keyBytesMax {
			return s, false
		}
	}
	s.tuples = [][]byte{key}
	if !isSum(v.id) {
		return s, true
	}
	value, _ := r.value(h, v.amount) // without a value, there is no amount
	s.amount, ok = amountOf(value)
	return s, ok
}

func appendPart(key, value []byte) ([]byte, bool) {
	switch value[0] {
	case '"':
		text, err := jsontext.AppendUnquote(make([]byte, 0, 64), value) // it refuses half of a surrogate pair
		return tuple.AppendText(key, text), err == nil
	case 't', 'f':
		return tuple.AppendBool(key, value[0] == 't'), true
	case '{', '[':
		return nil, false
	default:
		n, err := strconv.ParseFloat(string(value), 64)
		return tuple.AppendNumber(key, n), err == nil
	}
}

func amountOf(value []byte) (float64, bool) {
	n, err := strconv.ParseFloat(string(value), 64)
	return n, err == nil && n == math.Trunc(n) && math.Abs(n) <= safeIntegerMax
}

// derive returns the key of a row, and the envelope in which the running code would store it.
func (t *Table) derive(h Host, text []byte) (key []byte, e envelope, ok bool) {
	r, ok := t.read(h, text)
	if !ok {
		return nil, e, false
	}
	computed, ok := t.compute(h, r)
	if !ok {
		return nil, e, false
	}
	shareOf := func(v *view) (share, bool) {
		if v.computed {
			return shareIn(h, computed, v.id), true
		}
		return r.shareOf(h, v)
	}
	own, ok := shareOf(&t.key)
	if !ok || len(own.tuples) != 1 || len(own.tuples[0]) > keyBytesMax {
		return nil, e, false
	}
	e = envelope{version: t.version, row: r.text, shares: make([]share, 0, len(t.views))}
	held := 0
	for i := range t.views {
		s, ok := shareOf(&t.views[i])
		if !ok {
			return nil, e, false
		}
		for _, tuple := range s.tuples {
			held += 2*len(tuple) + itemBytes
		}
		h.Hold(held)
		if len(s.tuples) > 0 {
			e.shares = append(e.shares, s)
		}
	}
	return own.tuples[0], e, true
}

func (t *Table) compute(h Host, r record) ([]share, bool) {
	if !t.computes {
		return nil, true
	}
	text, ok := h.Compute(r.text)
	if !ok {
		return nil, false
	}
	shares, err := parseShares(h, text)
	return shares, err == nil
}
