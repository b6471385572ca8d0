package release

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"synod/internal/base/hint"
)

// Binary is an executable file for Linux in a release. Its SHA-256 is the host data of virtual nodes
// that run it.
type Binary struct {
	Name   string // path in the archive, or the file's name
	SHA256 string
}

// packedMax is the maximum size of an archive's unpacked content, in bytes.
const packedMax = 4 << 30

// errNoBinary means that a file has no binary that can run a node.
var errNoBinary = errors.New("no binary for Linux in this file")

const wantBinary = "pass an archive of a release for Linux (.tar.gz or .zip), or the binary itself, such as /usr/bin/synod-node"

// Binaries returns the binaries in a release's archive, or a binary itself. It does not check
// who made the file: Check does.
func Binaries(name string) ([]Binary, error) {
	f, err := os.Open(name) //nolint:gosec // the user names the file
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all, err := binaries(f, filepath.Base(name))
	if err == nil && len(all) == 0 {
		err = errNoBinary
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("%s: %w", name, err), wantBinary)
	}
	return all, nil
}

func binaries(f *os.File, name string) ([]Binary, error) {
	r := bufio.NewReader(f)
	begin, err := r.Peek(4)
	if err != nil {
		return nil, errNoBinary
	}
	switch {
	case bytes.HasPrefix(begin, []byte{0x1f, 0x8b}):
		return tarBinaries(r)
	case string(begin) == "PK\x03\x04":
		return zipBinaries(f)
	}
	return addBinary(nil, name, r)
}

// addBinary hashes a file if it is a binary for Linux.
func addBinary(all []Binary, name string, r io.Reader) ([]Binary, error) {
	begin := make([]byte, 4)
	if n, err := io.ReadFull(r, begin); err != nil {
		if n < len(begin) && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)) {
			return all, nil
		}
		return all, err
	}
	if string(begin) != "\x7fELF" {
		return all, nil
	}
	h := sha256.New()
	h.Write(begin)
	if _, err := io.Copy(h, r); err != nil {
		return all, err
	}
	return append(all, Binary{name, hex.EncodeToString(h.Sum(nil))}), nil
}

func tarBinaries(r io.Reader) (all []Binary, err error) {
	unpacked, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	files := tar.NewReader(io.LimitReader(unpacked, packedMax))
	for {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, fmt.Errorf("not an archive of a release: %w", err)
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}
		if all, err = addBinary(all, header.Name, files); err != nil {
			return nil, err
		}
	}
}

func zipBinaries(f *os.File) (all []Binary, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	files, err := zip.NewReader(f, info.Size())
	if err != nil {
		return nil, err
	}
	for _, file := range files.File {
		r, err := file.Open()
		if err != nil {
			return nil, err
		}
		all, err = addBinary(all, file.Name, io.LimitReader(r, packedMax))
		if err := errors.Join(err, r.Close()); err != nil {
			return nil, err
		}
	}
	return all, nil
}
