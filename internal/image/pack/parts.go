package pack

import (
	_ "embed" // for parts.sha256
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/sha256hex"
	"synod/internal/base/textfile"
)

// pinned has the digests of the parts that tools/image/parts makes, as sha256sum prints them.
//
//go:embed parts.sha256
var pinned string

func readParts(dir string, own bool) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, name := range []string{KernelFile, FirmwareFile, StubFile} {
		path := filepath.Join(dir, name)
		content, err := textfile.ReadBytes(path, fileSizeMax)
		if err != nil {
			return nil, hint.Add(err, "the parts are in the image of a release, and make image-parts builds them from source")
		}
		if sum := sha256hex.Sum(content); !own && !isPinned(name, sum) {
			return nil, hint.Add(fmt.Errorf("%s has the SHA-256 %s, and is not the file that this version of Synod pins", path, sum),
				"use the image of this version's release as parts; for parts that you have made yourself, add --own-parts. "+
					"Firmware of your own must start nothing but the hashed kernel, and a stock AmdSev build of OVMF starts more: see tools/image/trim-firmware")
		}
		files[name] = content
	}
	return files, nil
}

func isPinned(name, sum string) bool {
	for line := range strings.Lines(pinned) {
		if slices.Equal(strings.Fields(line), []string{sum, name}) {
			return true
		}
	}
	return false
}
