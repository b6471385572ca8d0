package sandbox

import (
	"io"
	"os"
)

// isBinary reports whether a file is a binary for Linux: a node with a native application.
func isBinary(name string) bool {
	const magic = "\x7fELF"
	f, err := os.Open(name) //nolint:gosec // the user names the file
	if err != nil {
		return false
	}
	defer f.Close()
	begin := make([]byte, len(magic))
	_, err = io.ReadFull(f, begin)
	return err == nil && string(begin) == magic
}
