// Package ask asks a running service who can read its private data, how its proposals have ended, and whether its
// release is too old. It uses only what a node serves to everybody. It is separate from package readers, which
// also runs as WebAssembly without HTTP.
//
// The package starts no goroutine, and is safe for concurrent use.
package ask
