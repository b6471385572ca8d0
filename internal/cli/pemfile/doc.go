// Package pemfile reads the certificates and keys that the flags of a command name. Of a file that
// is to be sent, it returns only the public part.
//
// The package starts no goroutine.
package pemfile
