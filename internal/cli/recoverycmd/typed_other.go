//go:build !unix

package recoverycmd

// isTyped is false where nothing tells a command that a person has typed from one in a script.
func isTyped() bool { return false }
