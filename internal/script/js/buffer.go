package js

// recycledSizes is the number of size classes, 8 bytes apart, in which ArrayBuffers are used again.
const recycledSizes = 32

// recycled is the last ArrayBuffer of a size class that the host has made. The host keeps a
// reference to it. Scripts drop most keys and values at once, and to fill such a buffer again costs far
// less than to free four blocks and allocate them again. What a script attaches to the buffer lives
// until the next one of its class is made, or the request ends.
type recycled struct {
	object    int32
	prototype uint32 // as it was made
	flags     uint32 // with the class, as it was made
}

// prepareBuffers makes the smallest buffers for a snapshot, so that fresh interpreters have them too.
func (v *vm) prepareBuffers() {
	for n := 8; n <= 64; n += 8 {
		v.free(v.newBuffer(make([]byte, n)))
	}
}

// newBuffer makes an ArrayBuffer. b does not lie in the engine's memory.
func (v *vm) newBuffer(b []byte) value {
	x, room := v.blankBuffer(len(b))
	copy(room, b)
	return x
}

// blankBuffer returns an ArrayBuffer or an exception. The caller fills all of room before it calls the engine.
func (v *vm) blankBuffer(n int) (x value, room []byte) {
	size := max(n, 1)
	var last *recycled
	if class := (size - 1) / 8; class < recycledSizes {
		last = &v.buffers[class]
		if p := v.refill(last, n); p != 0 {
			return objectAt(last.object), v.g.Writable(p, n)
		}
	}
	p := v.g.Realloc(v.ctx, 0, int32(min(size, heapMax))) // it rounds up to 8 bytes
	if p == 0 {
		return valExc, nil
	}
	if x = v.g.NewArrayBuffer(v.ctx, p, int32(n), slotBufferRealloc); isException(x) {
		v.g.Realloc(v.ctx, p, 0)
		return x, nil
	}
	if last != nil {
		if last.object != 0 {
			v.free(objectAt(last.object))
		}
		mem, o := v.g.Memory(), int32(x)
		shape := int32(getUint32(mem, o+objectShape))
		*last = recycled{o, getUint32(mem, shape+shapePrototype), getUint32(mem, o+objectFlags)}
		v.addReferences(o, 1)
	}
	return x, v.g.Writable(p, n)
}

// refill gives a buffer a new length and reference, and returns the address of its bytes. It returns 0
// unless no script can tell the buffer from a new one: nobody has it, and nobody has changed it.
func (v *vm) refill(r *recycled, n int) int32 {
	mem, o := v.g.Memory(), r.object
	if o == 0 || getUint32(mem, o+refCount) != 1 || r.changed(mem) {
		return 0
	}
	b := int32(getUint32(mem, o+objectOpaque))
	v.setWord(o+refCount, 2)
	v.setWord(b+bufferLength, uint32(n))
	return int32(getUint32(mem, b+bufferBytes))
}

// changed reports whether a script has left a trace on the buffer, other than in its bytes.
func (r *recycled) changed(mem []byte) bool {
	o := r.object
	if getUint32(mem, o+objectFlags) != r.flags || getUint32(mem, o+objectWeakReferences) != 0 {
		return true
	}
	shape, b := int32(getUint32(mem, o+objectShape)), int32(getUint32(mem, o+objectOpaque))
	return getUint32(mem, shape+shapeCount) != 0 || getUint32(mem, shape+shapePrototype) != r.prototype || mem[b+bufferDetached] != 0
}

// dropChangedBuffers lets go of buffers that may keep a script's values alive, as properties or in a WeakMap.
func (v *vm) dropChangedBuffers() {
	for i := range v.buffers {
		if r := &v.buffers[i]; r.object != 0 && r.changed(v.g.Memory()) {
			v.free(objectAt(r.object))
			*r = recycled{}
		}
	}
}

func objectAt(p int32) value { return tagObject<<32 | value(uint32(p)) }

// buffer returns a copy of an ArrayBuffer's bytes; ok is false for anything
// else, and nothing is thrown.
func (v *vm) buffer(x value) (b []byte, ok bool) {
	view, ok := v.bufferView(x)
	if !ok {
		return nil, false
	}
	return copyOf(view), true
}
