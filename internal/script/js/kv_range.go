package js

import (
	"encoding/binary"
	"math"
	"slices"

	"synod/app"
	"synod/internal/script/js/engine"
)

// rangeOptions is the argument of a table's range. A nil bound is open.
type rangeOptions struct {
	from, to []byte
	reverse  bool
	limit    int
}

// entriesPerPoll is the number of entries after which a range looks at the time limit. No script
// runs meanwhile, so the engine does not.
const entriesPerPoll = 1024

// kvRange makes each entry while it visits the row, so that the heap's limit ends a range that is too large.
func kvRange(v *vm, _ *call, a args, r app.Reader, table string) (value, bool) {
	o, ok := v.rangeOptions(a.at(0))
	if !ok {
		return valExc, false
	}
	if o.limit == 0 {
		return owned(v.newArray())
	}
	var err error
	walk := func(visit rowVisitor) {
		if o.reverse {
			err = app.RangeReverse(r, table, o.from, o.to, visit)
		} else {
			r.Range(table, o.from, o.to, visit)
		}
	}
	var entries []value
	v.visitRows(walk, func(key, val []byte) bool {
		entry := v.newArray(v.newBuffer(key), v.newBuffer(val))
		entries = append(entries, entry)
		if len(entries)%entriesPerPoll == 0 && v.hostInterrupt() != 0 {
			panic(engine.ErrKilled)
		}
		return !isException(entry) && len(entries) < o.limit
	})
	if err != nil {
		return v.throw(internalError, "range: %s", err)
	}
	list := v.newArray(entries...)
	if isException(list) {
		// While the entries filled the heap, the engine may have had no room for this error.
		return v.throw(internalError, "out of memory")
	}
	return list, true
}

// newArray makes an array, and takes ownership of the elements. If one is an exception, so is the result.
func (v *vm) newArray(elements ...value) value {
	if slices.ContainsFunc(elements, isException) {
		for _, x := range elements {
			v.free(x)
		}
		return valExc
	}
	list := make([]byte, 0, 16) // a pair needs no allocation
	for _, x := range elements {
		list = binary.LittleEndian.AppendUint64(list, uint64(x)) //nolint:gosec // its bits
	}
	return v.lend(bytesAsString(list), func(p int32) value {
		return v.g.NewArrayFrom(v.ctx, int32(len(elements)), p) //nolint:gosec // they are in the engine's memory
	})
}

// rangeFields are the options of range. read reports whether it accepts the value.
var rangeFields = []struct {
	atom int
	want string
	read func(v *vm, x value, o *rangeOptions) bool
}{
	{atomFrom, "an ArrayBuffer or undefined", func(v *vm, x value, o *rangeOptions) (ok bool) {
		o.from, ok = v.buffer(x)
		return ok || x == valUndef
	}},
	{atomTo, "an ArrayBuffer or undefined", func(v *vm, x value, o *rangeOptions) (ok bool) {
		o.to, ok = v.buffer(x)
		return ok || x == valUndef
	}},
	{atomReverse, "true, false or undefined", func(_ *vm, x value, o *rangeOptions) bool {
		o.reverse = x == valTrue
		return tagOf(x) == tagBool || x == valUndef
	}},
	{atomLimit, "a whole number, 0 or more", func(_ *vm, x value, o *rangeOptions) bool {
		n, ok := numberOf(x)
		o.limit = int(min(n, math.MaxInt32))
		return ok && n >= 0 && n == math.Trunc(n) && !math.IsInf(n, 0)
	}},
}

// rangeOptions reads the argument of range; false means that it threw.
func (v *vm) rangeOptions(arg value) (o rangeOptions, ok bool) {
	if !isObject(arg) {
		v.throw(typeError, "range: the argument must be an object, such as { from, to, reverse, limit: 100 }")
		return o, false
	}
	if !v.hasOnlyRangeOptions(arg) {
		return o, false
	}
	for _, field := range rangeFields {
		x := v.g.GetProperty(v.ctx, arg, v.atoms[field.atom])
		if isException(x) {
			return o, false
		}
		accepted := field.read(v, x, &o)
		v.free(x)
		if !accepted {
			v.throw(typeError, "range: %q must be %s", atomNames[field.atom], field.want)
			return o, false
		}
	}
	return o, true
}

// hasOnlyRangeOptions throws for an unknown option. If "prefix" or a misspelt bound were ignored,
// the script would get rows that it meant to leave out.
func (v *vm) hasOnlyRangeOptions(arg value) bool {
	list, n, ok := v.ownNames(arg)
	if !ok {
		return false
	}
	for i := range n {
		atom := v.nameAt(list, i)
		if !slices.Contains(v.atoms[atomFrom:atomLimit+1], atom) {
			name := v.g.AtomToString(v.ctx, atom)
			_, ok = v.throw(typeError, "range: %q is not an option; use from, to, reverse and limit", v.textOrEmpty(name))
			v.free(name)
			break
		}
	}
	v.g.FreePropertyEnum(v.ctx, list, n)
	return ok
}
