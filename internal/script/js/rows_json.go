package js

import (
	"encoding/json/jsontext"
	"math"
)

// rowDepthMax is the limit of synod:db.
const rowDepthMax = 100

// rowsJSON returns what JSON.stringify does, for a value that consists only of plain objects, arrays, well-formed
// texts, finite numbers, booleans and null. Properties may be undefined. For any other value, it returns undefined.
func rowsJSON(v *vm, _ *call, a args) (value, bool) {
	if !a.want(1) {
		return valExc, false
	}
	w := jsonWriter{v: v, out: make([]byte, 0, 256), plain: v.g.GetClassProto(v.ctx, classObject)}
	ok := w.write(a.at(0), 0)
	v.free(w.plain)
	switch {
	case w.hasThrown:
		return valExc, false
	case !ok:
		return valUndef, true
	default:
		return owned(v.newString(bytesAsString(w.out)))
	}
}

// The methods of a jsonWriter report whether it can go on.
type jsonWriter struct {
	v         *vm
	out       []byte
	plain     value // Object.prototype
	hasThrown bool  // a getter has, or the heap is full
}

func (w *jsonWriter) write(x value, depth int) bool {
	// One array can be in a value very many times.
	w.v.spend(0)
	w.v.hold(len(w.out))
	n, isNumber := numberOf(x)
	switch {
	case isString(x):
		return w.text(x)
	case isNumber:
		if n == 0 {
			n = 0 // not -0
		}
		w.out = jsontext.AppendFloat(w.out, n, 64)
		return !math.IsNaN(n) && !math.IsInf(n, 0)
	case x == valNull:
		w.out = append(w.out, "null"...)
	case x == valTrue:
		w.out = append(w.out, "true"...)
	case x == valFalse:
		w.out = append(w.out, "false"...)
	case !isObject(x) || depth == rowDepthMax:
		return false
	case w.v.g.IsArray(x) != 0:
		return w.lacksToJSON(x) && w.array(x, depth+1)
	default:
		return w.isPlain(x) && w.lacksToJSON(x) && w.object(x, depth+1)
	}
	return true
}

// take writes a value that the engine has just returned, and frees it.
func (w *jsonWriter) take(x value, depth int) bool {
	ok := w.succeeded(x) && w.write(x, depth)
	w.v.free(x)
	return ok
}

func (w *jsonWriter) succeeded(x value) bool {
	w.hasThrown = isException(x)
	return !w.hasThrown
}

func (w *jsonWriter) text(x value) bool {
	v := w.v
	p, view := v.textView(x)
	if p == 0 {
		return w.succeeded(valExc)
	}
	v.spend(len(view))
	v.hold(len(w.out) + len(view))
	var err error
	w.out, err = jsontext.AppendQuote(w.out, view) // half of a surrogate pair is not UTF-8
	v.g.FreeCString(v.ctx, p)
	return err == nil
}

// isPlain refuses a proxy before any of its traps runs.
func (w *jsonWriter) isPlain(x value) bool {
	if w.v.g.GetClassID(x) != classObject {
		return false
	}
	prototype := w.v.g.GetPrototype(w.v.ctx, x)
	w.v.free(prototype)
	return prototype == w.plain || prototype == valNull
}

func (w *jsonWriter) lacksToJSON(x value) bool {
	method := w.v.g.GetProperty(w.v.ctx, x, w.v.atoms[atomToJSON])
	w.v.free(method)
	return w.succeeded(method) && !isObject(method)
}

func (w *jsonWriter) array(x value, depth int) bool {
	v := w.v
	length, _ := numberOf(v.g.GetProperty(v.ctx, x, v.atoms[atomLength])) // that of an array is a number
	w.out = append(w.out, '[')
	for i := range int32(min(length, math.MaxInt32)) {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		if !w.take(v.g.GetPropertyUint32(v.ctx, x, i), depth) {
			return false
		}
	}
	w.out = append(w.out, ']')
	return true
}

func (w *jsonWriter) object(x value, depth int) bool {
	v := w.v
	names, n, ok := v.ownNames(x)
	if !ok {
		return w.succeeded(valExc)
	}
	v.spend(int(n) * workPerStep)
	w.out = append(w.out, '{')
	for i := int32(0); i < n && ok; i++ {
		ok = w.member(x, v.nameAt(names, i), depth)
	}
	v.g.FreePropertyEnum(v.ctx, names, n)
	w.out = append(w.out, '}')
	return ok
}

func (w *jsonWriter) member(object value, name int32, depth int) bool {
	v := w.v
	x := v.g.GetProperty(v.ctx, object, name)
	if x == valUndef || isException(x) {
		return w.succeeded(x)
	}
	isFirst := w.out[len(w.out)-1] == '{'
	if !isFirst {
		w.out = append(w.out, ',')
	}
	if !w.take(v.g.AtomToString(v.ctx, name), depth) {
		v.free(x)
		return false
	}
	w.out = append(w.out, ':')
	return w.take(x, depth)
}
