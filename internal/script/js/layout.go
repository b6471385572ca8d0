package js

import (
	"encoding/binary"
	"unicode/utf8"
)

// This file reads and writes structures of QuickJS directly, where its C API would copy or
// search. The offsets belong to the pinned WebAssembly file, so they are the same on both back ends.
const (
	refCount = -4 // of every value that is a pointer

	stringLength = 0    // the top bit says that characters have 16 bits
	stringKind   = 7    // a byte; see stringKinds
	stringBytes  = 24   // where a string has its own characters
	stringKinds  = 0x30 // set for a string that has its characters elsewhere
	atomKinds    = 0xc0 // in the same byte
	atomOfString = 0x40

	runtimeAtoms = 568 // the array of their strings

	objectFlags          = 8    // a byte
	objectDense          = 0x10 // an array has no holes
	objectClass          = 10   // 16 bits
	objectShape          = 12
	objectValues         = 16 // an array, in the order of the shape
	objectWeakReferences = 20
	objectOpaque         = 24
	arrayElements        = 28
	arrayCount           = 32

	shapeHashMask  = 16
	shapeCapacity  = 20
	shapeCount     = 24
	shapePrototype = 36
	shapeHashes    = 40 // after them come the properties

	// In a shape, a property is flags and an atom. In an object, it is a value, or the addresses of a
	// getter and a setter.
	propertySize       = 8
	propertyAtom       = 4
	propertyEnumerable = 1 << 28
	propertyKinds      = 3 << 30 // none for a plain value

	classObject      = 1
	classArray       = 2
	classArrayBuffer = 20
	bufferLength     = 0
	bufferDetached   = 8 // a byte
	bufferBytes      = 12

	// Entries of the engine's table of functions.
	slotBufferRealloc = 35  // resizes and frees the bytes of an ArrayBuffer
	slotHostCall      = 112 // runs each function that NewHostFunction made
)

// asciiView returns the characters of a string if they are its UTF-8 as they are. The bytes are
// valid until the next call into the engine.
func (v *vm) asciiView(x value) ([]byte, bool) {
	if tagOf(x) != tagString {
		return nil, false
	}
	mem, p := v.g.Memory(), int32(x)
	n := int32(getUint32(mem, p+stringLength))
	if n < 0 || mem[p+stringKind]&stringKinds != 0 {
		return nil, false
	}
	b := mem[p+stringBytes:][:n]
	return b, isASCII(b)
}

func isASCII(b []byte) bool {
	var all uint64
	for ; len(b) >= 8; b = b[8:] {
		all |= getUint64(b, 0)
	}
	for _, c := range b {
		all |= uint64(c)
	}
	return all&(0x0101010101010101*utf8.RuneSelf) == 0
}

// bufferView is buffer without the copy: the bytes are valid until the next
// call into the engine.
func (v *vm) bufferView(x value) ([]byte, bool) {
	if !isObject(x) {
		return nil, false
	}
	mem, p := v.g.Memory(), int32(x)
	if uint16(getUint32(mem, p+objectClass)) != classArrayBuffer {
		return nil, false
	}
	b := int32(getUint32(mem, p+objectOpaque))
	if mem[b+bufferDetached] != 0 {
		return nil, false
	}
	return mem[getUint32(mem, b+bufferBytes):][:getUint32(mem, b+bufferLength)], true
}

func (v *vm) setWord(at int32, w uint32) { binary.LittleEndian.PutUint32(v.g.Writable(at, 4), w) }

// references is the number of references to what lies at an address.
func (v *vm) references(p int32) uint32 { return getUint32(v.g.Memory(), p+refCount) }

// addReferences changes that number, which must stay above 0.
func (v *vm) addReferences(p, n int32) { v.setWord(p+refCount, v.references(p)+uint32(n)) }

// copyAccessors makes an object like the model, a plain object that has only properties with a
// getter and a setter. The two share their shape until one of them changes. This takes a
// twentieth of the time that defining the properties takes.
func (v *vm) copyAccessors(model value) value {
	o := v.g.NewObject(v.ctx)
	if isException(o) {
		return o
	}
	word := func(at int32) int32 { return int32(getUint32(v.g.Memory(), at)) }
	p, shape := int32(o), word(int32(model)+objectShape)
	values := v.g.Realloc(v.ctx, word(p+objectValues), word(shape+shapeCapacity)*propertySize)
	if values == 0 {
		v.free(o)
		return valExc
	}
	v.addReferences(word(p+objectShape), -1) // the prelude keeps an empty object
	v.addReferences(shape, 1)
	v.setWord(p+objectShape, uint32(shape))
	v.setWord(p+objectValues, uint32(values))
	functions := v.g.Writable(values, int(word(shape+shapeCount)*propertySize))
	copy(functions, v.g.Memory()[word(int32(model)+objectValues):])
	for ; len(functions) > 0; functions = functions[4:] {
		v.addReferences(int32(getUint32(functions, 0)), 1)
	}
	return o
}

// sameShape says that x is a plain object with the prototype and the properties of the model.
func (v *vm) sameShape(x, model value) bool {
	mem := v.g.Memory()
	return isObject(x) && uint16(getUint32(mem, int32(x)+objectClass)) == classObject &&
		getUint32(mem, int32(x)+objectShape) == getUint32(mem, int32(model)+objectShape)
}

// replaceAccessor gives the value x, which it takes, to property i of an object. That has the shape of a
// model with an accessor there. The model next differs from it only by a value there.
func (v *vm) replaceAccessor(object, next value, i int32, x value) {
	word := func(at int32) int32 { return int32(getUint32(v.g.Memory(), at)) }
	p, shape := int32(object), word(int32(next)+objectShape)
	v.addReferences(word(p+objectShape), -1)
	v.addReferences(shape, 1)
	v.setWord(p+objectShape, uint32(shape))
	at := word(p+objectValues) + i*propertySize
	functions := [...]int32{word(at), word(at + 4)}
	putUint64(v.g.Writable(at, propertySize), 0, uint64(x))
	for _, f := range functions {
		if f != 0 {
			v.free(objectAt(f))
		}
	}
}
