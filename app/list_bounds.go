package app

import (
	"bytes"
	"encoding/base64"
	"slices"

	"synod"
)

// bounds are the stored keys with from <= key < to, in one direction. A nil bound is open.
// A cursor is the bound at which the next page begins.
type bounds struct {
	from, to []byte
	reverse  bool
}

func (b bounds) endsAbove(key []byte) bool { return b.to == nil || bytes.Compare(key, b.to) < 0 }

// endOfPrefix returns the lowest key above all that begin with prefix, or nil if there is none.
func endOfPrefix(prefix []byte) []byte {
	for i, b := range slices.Backward(prefix) {
		if b < 0xff {
			return slices.Concat(prefix[:i], []byte{b + 1})
		}
	}
	return nil
}

// after returns what is left after a cursor. It can only narrow the bounds.
func (b bounds) after(cursor string) (bounds, error) {
	if cursor == "" {
		return b, nil
	}
	key, err := base64.RawURLEncoding.DecodeString(cursor)
	if err != nil || len(key) == 0 || bytes.Compare(key, b.from) < 0 || !b.endsAbove(key) {
		return bounds{}, synod.Errorf(400, synod.CodeInvalidInput, "The cursor does not belong to this list. Use the cursor of its previous page, or none.")
	}
	if b.reverse {
		b.to = key
	} else {
		b.from = key
	}
	return b, nil
}

// read returns up to limit rows, and a cursor if there are more.
func (b bounds) read(r Reader, mapName string, limit int) (rows []Item[[]byte, []byte], cursor string, err error) {
	collect := func(key, value []byte) bool {
		rows = append(rows, Item[[]byte, []byte]{key, value})
		return len(rows) <= limit
	}
	if b.reverse {
		err = RangeReverse(r, mapName, b.from, b.to, collect)
	} else {
		r.Range(mapName, b.from, b.to, collect)
	}
	if len(rows) <= limit {
		return rows, "", err
	}
	next := rows[limit-1].Key
	if !b.reverse {
		next = slices.Concat(next, []byte{0})
	}
	return rows[:limit], base64.RawURLEncoding.EncodeToString(next), nil
}
