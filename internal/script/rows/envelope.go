package rows

import (
	"bytes"
	"encoding/hex"
	"errors"
	"math"
	"slices"
	"strconv"

	"synod/internal/base/jsonwalk"
)

// An envelope is JSON, and tells where its row begins, so that a page parses nothing.
const (
	envelopeMark  = `{"synod:db": `
	envelopeStart = envelopeMark + `1,"version":`
	offsetName    = `,"rowAt":`
	offsetWidth   = 8
	rowName       = `,"row":`
)

// A share is what a row adds to a view. That of a sum has one tuple, which is its group.
type share struct {
	id     string
	tuples [][]byte // sorted
	amount float64
}

// An envelope is a stored row. Version 0 is a value of other code, of which nothing more is known.
type envelope struct {
	version int64
	shares  []share
	row     []byte
	// writtenAt is the seqno of the application's write, if the job has rewritten the row since. Else it is 0.
	writtenAt uint64
	from      int64 // the version before that rewrite
}

var (
	errEnvelope = errors.New("the envelope of a stored row is malformed")
	errShares   = errors.New("the shares of a row are malformed")
)

func (t *Table) pack(e envelope) []byte {
	b := append(make([]byte, 0, 512), t.head...)
	b = append(b, "        "[:offsetWidth]...)
	if e.writtenAt > 0 {
		b = strconv.AppendUint(append(b, `,"writtenAt":`...), e.writtenAt, 10)
		b = strconv.AppendInt(append(b, `,"from":`...), e.from, 10)
	}
	b = append(b, `,"shares":{`...)
	for i, s := range e.shares {
		if i > 0 {
			b = append(b, ',')
		}
		b = s.appendTo(b)
	}
	b = append(append(b, '}'), rowName...)
	// The host refuses a value long before its offset needs more digits.
	offset := strconv.Itoa(len(b))
	copy(b[len(t.head)+offsetWidth-len(offset):], offset)
	return slices.Concat(b, e.row, []byte{'}'})
}

func (s share) appendTo(b []byte) []byte {
	b = append(append(append(b, '"'), s.id...), `":[`...)
	for i, tuple := range s.tuples {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(hex.AppendEncode(append(b, '"'), tuple), '"')
	}
	if isSum(s.id) {
		b = strconv.AppendInt(append(b, ','), int64(s.amount), 10)
	}
	return append(b, ']')
}

// currentRow returns the row of an envelope that has the table's version.
func (t *Table) currentRow(value []byte) (row []byte, ok bool) {
	rest, ok := bytes.CutPrefix(value, t.head)
	if !ok || len(rest) < offsetWidth {
		return nil, false
	}
	offset, err := strconv.Atoi(string(bytes.TrimLeft(rest[:offsetWidth], " ")))
	if err != nil || offset < 0 || offset >= len(value)-1 {
		return nil, false
	}
	return value[offset : len(value)-1], true
}

// unpack does not look at the syntax of the row.
func unpack(h Host, value []byte) (e envelope, err error) {
	if !bytes.HasPrefix(value, []byte(envelopeMark)) {
		return e, nil
	}
	before, row, found := bytes.Cut(value, []byte(rowName))
	header := slices.Concat(before, []byte{'}'})
	if !found || len(row) < 2 || !bytes.HasPrefix(value, []byte(envelopeStart)) || !isJSON(h, header) {
		return e, errEnvelope
	}
	e.row = row[:len(row)-1]
	w := jsonwalk.New(header)
	for w.Enter(); w.More() && err == nil; {
		name := w.Key()
		text := w.Value()
		switch string(name) {
		case "version":
			e.version, err = strconv.ParseInt(string(text), 10, 64)
		case "writtenAt":
			e.writtenAt, err = strconv.ParseUint(string(text), 10, 64)
		case "shares":
			e.shares, err = sharesIn(h, text)
		}
	}
	if err != nil || e.version < 1 {
		return e, errEnvelope
	}
	return e, nil
}

func parseShares(h Host, text []byte) ([]share, error) {
	if !isJSON(h, text) {
		return nil, errShares
	}
	return sharesIn(h, text)
}

// itemBytes is about the memory of a share, or of one of its tuples, without their content.
const itemBytes = 64

// sharesIn takes valid JSON.
func sharesIn(h Host, text []byte) ([]share, error) {
	w := jsonwalk.New(text)
	if w.Peek() != '{' {
		return nil, errShares
	}
	shares := make([]share, 0, 4)
	held := len(text)
	for w.Enter(); w.More(); {
		s := share{id: string(w.Key()), amount: math.NaN()}
		if w.Peek() != '[' || !isViewID(s.id) && s.id != keyID {
			return nil, errShares
		}
		for w.Enter(); w.More(); {
			held += itemBytes
			h.Hold(held)
			if !s.add(w.Value()) {
				return nil, errShares
			}
		}
		if len(s.tuples) == 0 || isSum(s.id) && math.IsNaN(s.amount) {
			return nil, errShares
		}
		shares = append(shares, s)
	}
	return shares, nil
}

// add takes the next item of a share's JSON, and reports whether it fits there.
func (s *share) add(item []byte) (ok bool) {
	if isSum(s.id) && len(s.tuples) == 1 {
		s.amount, ok = amountOf(item)
		return ok
	}
	if item[0] != '"' {
		return false
	}
	tuple, err := hex.AppendDecode(nil, item[1:len(item)-1])
	s.tuples = append(s.tuples, tuple)
	return err == nil
}

// shareIn returns a share without tuples if the row adds nothing to the view.
func shareIn(h Host, shares []share, id string) share {
	h.Spend(len(shares) * len(id))
	for _, s := range shares {
		if s.id == id {
			return s
		}
	}
	return share{id: id}
}

func (s share) equal(other share) bool {
	return slices.EqualFunc(s.tuples, other.tuples, bytes.Equal) && (!isSum(s.id) || s.amount == other.amount)
}

func (s share) has(tuple []byte) bool {
	_, found := slices.BinarySearchFunc(s.tuples, tuple, bytes.Compare)
	return found
}
