//go:build !(js && wasm)

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "this binary runs in browsers only: build it with make portal")
	os.Exit(2)
}
