package bundle

import (
	"fmt"
	"os"

	"synod/internal/base/textfile"
)

// Load builds the application in a directory, or reads a bundle.json. A bundle.json has no
// source maps.
func Load(name string) (*Result, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("find application: %w", err)
	}
	if info.IsDir() {
		return Build(name)
	}
	text, err := textfile.Read(name)
	if err != nil {
		return nil, fmt.Errorf("read bundle: %w", err)
	}
	b, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	warnings := append(unknownKeys(b.Metadata, "metadata"), feedWarnings(b.Metadata, "metadata")...)
	return &Result{Bundle: b, Warnings: warnings}, nil
}
