package js

// newBuffer makes an ArrayBuffer, or returns an exception. b does not lie in the engine's memory.
func (v *vm) newBuffer(b []byte) value {
	x := v.g.NewArrayBufferCopy(v.ctx, 0, int32(min(len(b), heapMax)))
	if !isException(x) {
		copy(v.g.Writable(v.g.GetArrayBuffer(v.ctx, v.scratch+scratchOut, x), len(b)), b)
	}
	return x
}

// buffer returns a copy of an ArrayBuffer's bytes; ok is false for anything
// else, and nothing is thrown.
func (v *vm) buffer(x value) (b []byte, ok bool) {
	view, ok := v.bufferView(x)
	if !ok {
		return nil, false
	}
	return copyOf(view), true
}

// bufferView is buffer without the copy: the bytes are valid until the next
// call into the engine.
func (v *vm) bufferView(x value) ([]byte, bool) {
	if v.g.IsArrayBuffer(x) == 0 {
		return nil, false
	}
	p := v.g.GetArrayBuffer(v.ctx, v.scratch+scratchOut, x)
	if p == 0 { // detached
		v.free(v.g.GetException(v.ctx))
		return nil, false
	}
	return v.g.Memory()[p:][:v.word(v.scratch+scratchOut)], true
}
