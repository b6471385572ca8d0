//go:build !unix

package command

// isTyped is false where nothing tells a command that a person has typed from one in a script.
func isTyped() bool { return false }
