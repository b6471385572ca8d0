package engine

// These are the usual cases of the functions that scripts spend most time in. The WebAssembly file
// is built for size, and each of them is a chain of small calls there. Each leaves the heap byte for byte
// as the original does, and calls the original (full…) for all other cases.

const (
	// firstPointer is the lowest JSValue that has a count of references.
	firstPointer = 0xfffffff7 << 32
	references   = 4 // the count lies so far before the pointer

	contextRuntime = 8

	runtimeBlocks     = 20  // how many are in use
	runtimeBytes      = 24  // and their size, with headers
	runtimeLimit      = 28  // for runtimeBytes
	runtimeFreeArenas = 288 // for each size class, a list of arenas that are not full

	// An arena has blocks of one size class. A block's header has its number, or that of the next
	// free block, and then the class.
	arenaUsed      = 18
	arenaBlocks    = 20
	arenaFirstFree = 22
	arenaHeader    = 24
	blockHeader    = 8
	largestBlock   = 512
	noArena        = 0xffff  // in place of a block's number
	classSizes     = 1085936 // address of the table of block sizes
)

func (m *Module) word(at int32) int32 { return int32(load32(m.memory, uint32(at))) }

// mark records a write of at most 8 bytes.
func (m *Module) mark(at uint64) { m.lines[uint16(at>>lineBits)] = true }

// address makes a pointer wide, so that adding an offset cannot wrap.
func address(p int32) uint64 { return uint64(uint32(p)) }

// Xjs_malloc is js_malloc.
func (m *Module) Xjs_malloc(ctx, size int32) int32 {
	if p := m.takeBlock(m.word(ctx+contextRuntime), size); p != 0 {
		return p
	}
	return m.fullXjs_malloc(ctx, size)
}

// Xjs_malloc_rt is js_malloc_rt.
func (m *Module) Xjs_malloc_rt(rt, size int32) int32 {
	if p := m.takeBlock(rt, size); p != 0 {
		return p
	}
	return m.fullXjs_malloc_rt(rt, size)
}

// takeBlock allocates from an arena that has room for more, or returns 0 and changes nothing.
func (m *Module) takeBlock(runtime, size int32) int32 {
	mem, rt := m.memory, address(runtime)
	used := load32(mem, rt+runtimeBytes)
	if uint32(size-1) >= largestBlock-blockHeader || used+uint32(size) > load32(mem, rt+runtimeLimit)-1 {
		return 0
	}
	var class, block uint64
	switch total := address(size+7)&^7 + blockHeader; {
	case total <= 128:
		class, block = total/8-2, total
	case total <= 256:
		class, block = (total+15)/16+6, (total+15)&^15
	default:
		class, block = (total+31)/32+14, (total+31)&^31
	}
	list := rt + runtimeFreeArenas + 8*class
	arena := uint64(load32(mem, list+4))
	if arena == list {
		return 0
	}
	number, taken := load16(mem, arena+arenaFirstFree), load16(mem, arena+arenaUsed)+1
	if taken == load16(mem, arena+arenaBlocks) {
		return 0
	}
	header := arena + arenaHeader + block*uint64(number)
	m.mark(arena + arenaUsed)
	store16(mem, arena+arenaUsed, taken)
	store16(mem, arena+arenaFirstFree, load16(mem, header))
	m.mark(header)
	store16(mem, header, number)
	m.mark(rt + runtimeBlocks)
	store32(mem, rt+runtimeBlocks, load32(mem, rt+runtimeBlocks)+1)
	store32(mem, rt+runtimeBytes, used+uint32(block))
	return int32(header + blockHeader)
}

// Xjs_free_rt is js_free_rt.
func (m *Module) Xjs_free_rt(runtime, p int32) {
	if p == 0 {
		return
	}
	mem, rt, header := m.memory, address(runtime), address(p-blockHeader)
	if number := load16(mem, header); number != noArena {
		block := uint32(load16(mem, classSizes+2*uint64(mem[header+2])))
		arena := uint64(uint32(header) - block*uint32(number) - arenaHeader)
		used, taken := load32(mem, rt+runtimeBytes), load16(mem, arena+arenaUsed)
		if taken > 1 && taken != load16(mem, arena+arenaBlocks) && used >= block {
			m.mark(header)
			store16(mem, header, load16(mem, arena+arenaFirstFree))
			m.mark(arena + arenaUsed)
			store16(mem, arena+arenaUsed, taken-1)
			store16(mem, arena+arenaFirstFree, number)
			m.mark(rt + runtimeBlocks)
			store32(mem, rt+runtimeBlocks, load32(mem, rt+runtimeBlocks)-1)
			store32(mem, rt+runtimeBytes, used-block)
			return
		}
	}
	m.fullXjs_free_rt(runtime, p)
}

// XJS_FreeValue is JS_FreeValue.
func (m *Module) XJS_FreeValue(ctx int32, v int64) {
	if uint64(v) < firstPointer {
		return
	}
	mem, at := m.memory, address(int32(v)-references)
	if n := load32(mem, at); int32(n) > 1 {
		m.mark(at)
		store32(mem, at, n-1)
		return
	}
	m.fullXJS_FreeValueRT(m.word(ctx+contextRuntime), v)
}

// XJS_FreeValueRT is JS_FreeValueRT.
func (m *Module) XJS_FreeValueRT(rt int32, v int64) {
	if uint64(v) < firstPointer {
		return
	}
	mem, at := m.memory, address(int32(v)-references)
	if n := load32(mem, at); int32(n) > 1 {
		m.mark(at)
		store32(mem, at, n-1)
		return
	}
	m.fullXJS_FreeValueRT(rt, v)
}

// withRoom prepares a memory to grow to a size. A large one doubles: append would add a quarter, and
// so copy each byte five times while a large module is compiled.
func withRoom(mem []byte, size int) []byte {
	const from, most = 8 << 20, 64 << 20
	if size <= cap(mem) || size < from {
		return mem
	}
	return append(make([]byte, 0, max(size, len(mem)+min(len(mem), most))), mem...)
}
