package engine

import (
	"bytes"
	"unsafe"
)

const (
	// lineBits gives the size of a line, the unit in which writes are recorded.
	lineBits = 9
	lineSize = 1 << lineBits
	// lineCount lines cover 32 MiB. In a larger memory, one record stands for all lines at this
	// distance. So the translated code needs no check of the index.
	lineCount = 1 << 16
	// overhang is how far a write that begins in a line can reach into the next one.
	overhang = 7
)

// written records which lines of a module's memory have changed. The translated code sets the
// record before each write. So undoing a call costs what the call has written, however large the
// application is.
type written struct{ lines [lineCount]bool }

// Mark records a write of n bytes at an address. The host must call it for its own writes.
func (w *written) Mark(at, n uint32) {
	first, last := uint64(at)>>lineBits, (uint64(at)+uint64(n))>>lineBits
	for line := first; line <= min(last, first+lineCount); line++ {
		w.lines[uint16(line)] = true
	}
}

// Written visits ranges that include all writes below size since the last call, and forgets
// the writes. reached is the largest size that the memory had in this time.
func (w *written) Written(size, reached int, visit func(from, to int)) {
	// As bytes, the records can be searched many at a time.
	records := unsafe.Slice((*byte)(unsafe.Pointer(&w.lines)), min(reached>>lineBits+1, lineCount))
	for line := 0; ; {
		skip := bytes.IndexByte(records[line:], 1)
		if skip < 0 {
			return
		}
		first := line + skip
		for line = first; line < len(records) && records[line] != 0; line++ {
			records[line] = 0
		}
		for base := 0; base+first*lineSize < size; base += lineCount * lineSize {
			visit(base+first*lineSize, min(base+line*lineSize+overhang, size))
		}
	}
}
