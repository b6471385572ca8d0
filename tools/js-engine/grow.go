package main

import "bytes"

// addGrowHook makes the memory grow through withRoom, as engine/grow.go describes. It relies only on
// what wasm2go writes.
func addGrowHook(source []byte) ([]byte, error) {
	const memory, grow = "type wasmMemory struct {\n", "\t*mem = append(buf, "
	source = bytes.ReplaceAll(source, []byte("memory_grow(&m.memory, "), []byte("m.memory_grow(&m.memory, "))
	for _, change := range [][2]string{
		{memory, memory + "\tgrowHook\n"},
		{"func memory_grow(", "func (h *growHook) memory_grow("},
		{grow, "\tbuf = h.withRoom(buf, int(new<<16))\n" + grow},
	} {
		var err error
		source, err = replaceOnce(source, change[0], change[1])
		if err != nil {
			return nil, err
		}
	}
	return source, nil
}
