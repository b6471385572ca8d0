package pack

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"strconv"

	"synod/internal/base/textfile"
)

const (
	modeDirectory = 0o040755
	modeProgram   = 0o100555
	modeDevice    = 0o020600
	nodeName      = "synod-node"
)

// archive returns the root file system in the format "newc" of cpio, with owner and time 0
// (Linux, Documentation/driver-api/early-userspace/buffer-format.rst), and where the node begins.
func archive(init, node []byte) (b []byte, nodeOffset int) {
	inode := 0
	add := func(name string, mode, major, minor int, content []byte) int {
		inode++
		b = append(b, "070701"...)
		for _, field := range []int{inode, mode, 0, 0, 1, 0, len(content), 0, 0, major, minor, len(name) + 1, 0} {
			b = fmt.Appendf(b, "%08x", field)
		}
		b = pad(append(b, name+"\x00"...), 4)
		offset := len(b)
		b = pad(append(b, content...), 4)
		return offset
	}
	for _, dir := range []string{"data", "dev", "proc", "run", "sys"} {
		add(dir, modeDirectory, 0, 0, nil)
	}
	add("dev/console", modeDevice, 5, 1, nil) // the kernel opens it before the init mounts /dev
	add("init", modeProgram, 0, 0, init)
	nodeOffset = add(nodeName, modeProgram, 0, 0, node)
	add("TRAILER!!!", 0, 0, 0, nil)
	return b, nodeOffset
}

func makeInitrd(init, node []byte) ([]byte, error) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	content, _ := archive(init, node)
	_, err := w.Write(content)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}

// nodeOf returns the node of an initrd that has this init and nothing else. It compares the
// unpacked bytes, since another version of Go may compress them differently.
func nodeOf(initrd, init []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(initrd))
	if err != nil {
		return nil, err
	}
	content, err := textfile.ReadAll(r, fileSizeMax)
	if err != nil {
		return nil, err
	}
	_, offset := archive(init, nil)
	if offset <= len(content) {
		const headerSize, sizeField = 110, 6 + 6*8
		header := content[offset-roundUp(headerSize+len(nodeName)+1, 4):]
		size, err := strconv.ParseInt(string(header[sizeField:][:8]), 16, 32)
		if err == nil && size >= 0 && int(size) <= len(content)-offset {
			node := content[offset:][:size]
			if want, _ := archive(init, node); bytes.Equal(want, content) {
				return node, nil
			}
		}
	}
	return nil, fmt.Errorf("it has other contents than %s and a node", InitFile)
}

func roundUp[T int | int64](n, unit T) T { return (n + unit - 1) / unit * unit }

// pad appends zeros up to a multiple of unit.
func pad(b []byte, unit int) []byte { return append(b, make([]byte, roundUp(len(b), unit)-len(b))...) }
