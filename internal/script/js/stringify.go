package js

import (
	"math"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	// plainWork bounds the bytes and properties that plainJSON handles. Larger values are the
	// engine's work, where the limits of heap and time hold.
	plainWork = 32 << 10
	// plainDepth also ends cycles, for which the engine has the error.
	plainDepth = 16
)

// plainJSON is JSON.stringify of plain data, read straight from the heap: the engine takes several times
// as long. ok is false for whatever could run a script's code or needs more rules; then the caller
// asks the engine. The bytes are valid until the next use.
func (v *vm) plainJSON(x value) (text []byte, ok bool) {
	w := plainWriter{mem: v.g.Memory(), toJSON: v.atoms[atomToJSON], out: v.jsonRoom[:0]}
	w.atoms = w.word(v.rt + runtimeAtoms)
	ok = w.value(x, plainDepth) && w.spend(0)
	v.jsonRoom = w.out
	return w.out, ok
}

type plainWriter struct {
	mem           []byte
	atoms, toJSON int32
	out           []byte
	work          int
	clean         [2]int32 // prototypes without a toJSON: the last of objects, and of arrays
}

func (w *plainWriter) word(at int32) int32 { return int32(getUint32(w.mem, at)) }

func (w *plainWriter) class(object int32) uint16 { return uint16(w.word(object + objectClass)) }

// spend counts work, and says whether there is some left.
func (w *plainWriter) spend(n int32) bool {
	w.work += int(n)
	return w.work+len(w.out) <= plainWork
}

func (w *plainWriter) value(x value, depth int) bool {
	switch tagOf(x) {
	case tagString:
		return w.text(int32(x))
	case tagObject:
		return depth > 0 && w.object(int32(x), depth-1)
	case tagInt:
		w.out = strconv.AppendInt(w.out, int64(int32(x)), 10)
	case tagBool:
		w.out = strconv.AppendBool(w.out, int32(x) != 0)
	case tagOf(valNull):
		w.out = append(w.out, "null"...)
	default:
		// Only numbers that are written without an exponent.
		f, ok := numberOf(x)
		if size := math.Abs(f); !ok || !(size >= 1e-6 && size < 1<<53) {
			return false
		}
		w.out = strconv.AppendFloat(w.out, f, 'f', -1, 64)
	}
	return true
}

func (w *plainWriter) text(p int32) bool {
	n := w.word(p + stringLength)
	wide := n < 0
	if n &= math.MaxInt32; w.mem[p+stringKind]&stringKinds != 0 || !w.spend(n) {
		return false
	}
	w.work -= int(n) // out counts it from now on
	out, chars := append(w.out, '"'), w.mem[p+stringBytes:]
	for i := range n {
		c := rune(chars[i])
		if wide {
			c = rune(chars[2*i]) | rune(chars[2*i+1])<<8
		}
		switch {
		case c == '"' || c == '\\':
			out = append(out, '\\', byte(c))
		case c == '\n':
			out = append(out, '\\', 'n')
		case c < ' ' || utf16.IsSurrogate(c):
			return false
		default:
			out = utf8.AppendRune(out, c)
		}
	}
	w.out = append(out, '"')
	return true
}

// properties returns where the names of an object's properties lie, and their number.
func (w *plainWriter) properties(object int32) (at, count int32) {
	shape := w.word(object + objectShape)
	return shape + shapeHashes + 4*(w.word(shape+shapeHashMask)+1), w.word(shape + shapeCount)
}

// plain says that an object and its prototypes are ordinary, and that none has a toJSON.
func (w *plainWriter) plain(object int32) bool {
	for p := object; p != 0 && (p == object || p != w.clean[0] && p != w.clean[1]); p = w.word(w.word(p+objectShape) + shapePrototype) {
		at, count := w.properties(p)
		if c := w.class(p); c != classObject && c != classArray || !w.spend(count+1) {
			return false
		}
		for i := range count {
			if w.word(at+i*propertySize+propertyAtom) == w.toJSON {
				return false
			}
		}
	}
	w.clean[w.class(object)-classObject] = w.word(w.word(object+objectShape) + shapePrototype)
	return true
}

func (w *plainWriter) object(p int32, depth int) bool {
	if !w.plain(p) {
		return false
	}
	values := w.word(p + objectValues)
	if w.class(p) == classArray {
		return w.array(p, value(getUint64(w.mem, values)), depth)
	}
	w.out = append(w.out, '{')
	start := len(w.out)
	at, count := w.properties(p)
	for i := range count {
		flags, atom := w.word(at+i*propertySize), w.word(at+i*propertySize+propertyAtom)
		if atom == 0 || flags&propertyEnumerable == 0 { // 0: deleted
			continue
		}
		// Names that are numbers come first, in their order.
		if atom < 0 || uint32(flags)&propertyKinds != 0 {
			return false
		}
		name, x := w.word(w.atoms+4*atom), value(getUint64(w.mem, values+i*propertySize))
		if first := w.mem[name+stringBytes]; w.mem[name+stringKind]&atomKinds != atomOfString || first >= '0' && first <= '9' {
			return false
		}
		if x == valUndef {
			continue
		}
		if len(w.out) > start {
			w.out = append(w.out, ',')
		}
		if !w.text(name) {
			return false
		}
		if w.out = append(w.out, ':'); !w.value(x, depth) {
			return false
		}
	}
	w.out = append(w.out, '}')
	return true
}

func (w *plainWriter) array(p int32, length value, depth int) bool {
	count := w.word(p + arrayCount)
	if w.mem[p+objectFlags]&objectDense == 0 || length != value(count) {
		return false
	}
	w.out = append(w.out, '[')
	for i := range count {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		if !w.spend(0) || !w.value(value(getUint64(w.mem, w.word(p+arrayElements)+8*i)), depth) {
			return false
		}
	}
	w.out = append(w.out, ']')
	return true
}
