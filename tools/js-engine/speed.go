package main

import (
	"bytes"
	"fmt"
	"go/format"
	"regexp"
)

// speedUp changes guarded code so that it does the same to the heap in less time. Each step relies only
// on what wasm2go writes and on exported names, so it fits any release of the engine.
func speedUp(source []byte) ([]byte, error) {
	const grow = "\t*mem = append(buf, "
	source, err := replaceOnce(source, grow, "buf = withRoom(buf, int(new<<16))\n"+grow)
	if err != nil {
		return nil, err
	}
	return format.Source(keepMemoryLocal(inlineFrees(source)))
}

var freeValue = regexp.MustCompile(`(?m)^\t+m\.XJS_FreeValue(?:RT)?\(\w+, (\w+)\)$`)

// inlineFrees saves the call for most values without a reference count. In quickjs.h, values with one
// have negative tags; package js checks that at start.
func inlineFrees(source []byte) []byte {
	return freeValue.ReplaceAll(source, []byte("if $1 < 0 {\n$0\n\t}"))
}

// keepsMemory matches the uses of the module that cannot make its memory grow.
var keepsMemory = regexp.MustCompile(`m\.(?:memory[,\[)]|g0|lines\[|low\.|lowered\(|poll\(|Mark\(|depth)`)

// keepMemoryLocal has functions use a variable for the memory, which they set again after each call.
// Else Go reads the slice again after every write, and repeats checks of its bounds.
func keepMemoryLocal(source []byte) []byte {
	return wholeMethod.ReplaceAllFunc(source, func(text []byte) []byte {
		head, body, _ := bytes.Cut(text, []byte("\n"))
		if !bytes.Contains(body, []byte("m.memory,")) && !bytes.Contains(body, []byte("m.memory[")) || bytes.Contains(body, []byte("&m.memory")) {
			return text
		}
		out := fmt.Appendf(nil, "%s\nmem := m.memory\n", head)
		for line := range bytes.Lines(body) {
			out = append(out, bytes.ReplaceAll(line, []byte("m.memory"), []byte("mem"))...)
			if bytes.Contains(keepsMemory.ReplaceAll(line, nil), []byte("m.")) {
				out = append(out, "mem = m.memory\n"...)
			}
		}
		return out
	})
}

var wholeMethod = regexp.MustCompile(`(?ms)^func \(m \*Module\) .*?^\}$`)
