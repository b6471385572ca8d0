package engine

// growHook lets the host bound the memory of all modules together.
type growHook struct {
	// BeforeGrow, if set, gets the bytes that the module is about to allocate in the place of its
	// present memory. It refuses by a panic, which no script can catch.
	BeforeGrow func(capacity int)
}

// withRoom prepares a memory to grow to a size. A small one gets a quarter more. A large one doubles,
// or each byte would be copied five times while a large module is compiled.
func (h *growHook) withRoom(mem []byte, size int) []byte {
	const from, most = 8 << 20, 64 << 20
	if size <= cap(mem) {
		return mem
	}
	more := len(mem) / 4
	if size >= from {
		more = min(len(mem), most)
	}
	capacity := max(size, len(mem)+more)
	if h.BeforeGrow != nil {
		h.BeforeGrow(capacity)
	}
	return append(make([]byte, 0, capacity), mem...)
}
