// Package constitutioncmd has synod constitution. Other commands that take a constitution read it
// with the functions of files.go, so that all accept the same arguments.
//
// The package starts no goroutine.
package constitutioncmd
