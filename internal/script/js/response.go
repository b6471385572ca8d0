package js

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"synod/app"
)

// responseError says what was wrong with what a function returned.
type responseError struct {
	message string
	cause   *Exception // what a conversion threw, or nil
}

func (r *responseError) Error() string { return r.message }

func (r *responseError) Unwrap() error {
	if r.cause == nil {
		return nil
	}
	return r.cause
}

func invalidResponse(what string) *responseError {
	return &responseError{message: "Invalid endpoint function return value (" + what + ")."}
}

// respond turns { body, headers, statusCode } into the response, in that
// order (CCF: src/js/registry.cpp).
func (v *vm) respond(c *app.Context, r value) error {
	if !isObject(r) {
		return invalidResponse("not an object")
	}
	if err := v.respondBody(c, r); err != nil {
		return err
	}
	if err := v.respondHeaders(c, r); err != nil {
		return err
	}
	return v.respondStatus(c, r)
}

// member reads a member of the result; what a getter throws is the call's
// exception.
func (v *vm) member(r value, atom int) (value, error) {
	m := v.g.GetProperty(v.ctx, r, v.atoms[atom])
	if isException(m) {
		v.unlimit()
		return valUndef, v.takeException()
	}
	return m, nil
}

func (v *vm) respondBody(c *app.Context, r value) error {
	body, err := v.member(r, atomBody)
	if err != nil || body == valUndef {
		return err
	}
	defer func() { v.free(body) }()
	if b, ok := v.bytesView(body); ok {
		c.Bytes("application/octet-stream", v.call.keep(b))
		return nil
	}
	if isString(body) {
		b, ok := v.textBytes(body)
		if !ok {
			return v.conversionError("error during string conversion of body")
		}
		c.Bytes("text/plain", b)
		return nil
	}
	j := v.stringify(body)
	if isException(j) {
		return v.conversionError("error during JSON conversion of body")
	}
	b, ok := v.textBytes(j) // "undefined" for what has no JSON
	v.free(j)
	if !ok {
		return v.conversionError("error during string conversion of body")
	}
	c.Bytes("application/json", b)
	return nil
}

func (v *vm) conversionError(what string) error {
	e := invalidResponse(what)
	v.unlimit()
	e.cause = v.takeException()
	return e
}

// sharedMin is the size from which a response shares the bytes of a stored value.
const sharedMin = 4 << 10

// keep returns bytes that stay valid. A script that responds with a stored value needs no copy:
// comparing costs far less than to allocate and collect one.
func (c *call) keep(view []byte) []byte {
	if len(view) >= sharedMin && bytes.Equal(view, c.stored) {
		return slices.Clip(c.stored)
	}
	return copyOf(view)
}

// bytesView is bufferView, also for the bytes that a typed array views.
func (v *vm) bytesView(x value) ([]byte, bool) {
	if !isObject(x) {
		return nil, false
	}
	if v.g.TypedArrayType(x) < 0 {
		return v.bufferView(x)
	}
	out := v.scratch + scratchOut
	ab := v.g.GetTypedArrayBuffer(v.ctx, x, out, out+4, out+8)
	if isException(ab) {
		v.free(v.g.GetException(v.ctx))
		return nil, false
	}
	mem := v.g.Memory()
	offset, n := getUint32(mem, out), getUint32(mem, out+4)
	all, ok := v.bufferView(ab)
	v.free(ab) // x still has it
	if !ok || uint64(offset)+uint64(n) > uint64(len(all)) {
		return nil, false
	}
	return all[offset : offset+n], true
}

// propertyEnumMax bounds the headers of one response.
const propertyEnumMax = 1000

func (v *vm) respondHeaders(c *app.Context, r value) error {
	headers, err := v.member(r, atomHeaders)
	if err != nil {
		return err
	}
	defer func() { v.free(headers) }()
	if !isObject(headers) {
		return nil
	}
	list, n, ok := v.ownNames(headers)
	if !ok {
		return v.conversionError("header type")
	}
	defer v.g.FreePropertyEnum(v.ctx, list, n)
	if n > propertyEnumMax {
		return invalidResponse("too many headers")
	}
	for i := range n {
		atom := v.nameAt(list, i)
		key := v.g.AtomToString(v.ctx, atom)
		name, ok := v.text(key)
		v.free(key)
		if !ok {
			return v.conversionError("header type")
		}
		x := v.g.GetProperty(v.ctx, headers, atom)
		if isException(x) {
			return v.conversionError("header value type")
		}
		if isObject(x) && strings.EqualFold(name, "set-cookie") {
			cookies, err := v.cookies(x)
			if err != nil {
				return err
			}
			v.effect()
			c.Response().Header = append(c.Response().Header, cookies...)
			continue
		}
		val, ok := v.text(x)
		v.free(x)
		if !ok {
			return v.conversionError("header value type")
		}
		v.effect() // the error response after an interrupt would keep the header
		c.SetHeader(name, val)
	}
	return nil
}

// cookies frees an object, and returns a field for each element if it is an array. Unlike the values of other
// headers, cookies cannot be joined by commas (RFC 9110 §5.3).
func (v *vm) cookies(x value) ([]app.Field, error) {
	list := v.invoke(v.textList, x)
	v.free(x)
	if isException(list) {
		return nil, v.conversionError("header value type")
	}
	text, ok := v.textBytes(list)
	v.free(list)
	if !ok {
		return nil, v.conversionError("header value type")
	}
	var values []string
	if json.Unmarshal(text, &values) != nil || len(values) > propertyEnumMax {
		return nil, invalidResponse("too many headers")
	}
	fields := make([]app.Field, len(values))
	for i, cookie := range values {
		fields[i] = app.Field{Name: "set-cookie", Value: cookie}
	}
	return fields, nil
}

// ownNames lists the enumerable properties of an object that have strings as names; false means that it threw.
func (v *vm) ownNames(object value) (list, n int32, ok bool) {
	out := v.scratch + scratchOut
	if v.g.GetOwnPropertyNames(v.ctx, out, out+4, object, ownStringNames) < 0 {
		return 0, 0, false
	}
	return v.word(out), v.word(out + 4), true
}

// nameAt returns an atom of a list that ownNames made.
func (v *vm) nameAt(list, i int32) int32 { return v.word(list + i*propertyEnumSize + propertyEnumAtom) }

func (v *vm) respondStatus(c *app.Context, r value) error {
	code, err := v.member(r, atomStatusCode)
	if err != nil {
		return err
	}
	if code == valUndef || code == valNull {
		c.Status(200)
		return nil
	}
	f, ok := numberOf(code)
	v.free(code)
	if !ok || f != float64(int(f)) || f < 100 || f > 999 {
		return invalidResponse("status code type")
	}
	c.Status(int(f))
	return nil
}
