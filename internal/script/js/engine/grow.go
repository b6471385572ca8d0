package engine

// withRoom prepares a memory to grow to a size. A large one doubles: append would add a quarter, and
// so copy each byte five times while a large module is compiled.
func withRoom(mem []byte, size int) []byte {
	const from, most = 8 << 20, 64 << 20
	if size <= cap(mem) || size < from {
		return mem
	}
	return append(make([]byte, 0, max(size, len(mem)+min(len(mem), most))), mem...)
}
