package main

import (
	"go/format"
	"regexp"
)

// speedUp changes guarded code so that it does the same to the heap in less time. Each step relies only
// on what wasm2go writes and on exported names, so it fits any release of the engine.
func speedUp(source []byte) ([]byte, error) {
	return format.Source(inlineFrees(source))
}

var freeValue = regexp.MustCompile(`(?m)^\t+m\.XJS_FreeValue(?:RT)?\(\w+, (\w+)\)$`)

// inlineFrees saves the call for most values without a reference count. In quickjs.h, values with one
// have negative tags; package js checks that at start.
func inlineFrees(source []byte) []byte {
	return freeValue.ReplaceAll(source, []byte("if $1 < 0 {\n$0\n\t}"))
}
