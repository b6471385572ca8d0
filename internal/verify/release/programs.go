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

// Program is a program for Linux in a release. Its SHA-256 is the host data of virtual nodes
// that run it.
type Program struct {
	Name   string // path in the archive, or the file's name
	SHA256 string
}

// packedMax is the maximum size of an archive's unpacked content, in bytes.
const packedMax = 4 << 30

// errNoProgram means that a file has no program that can run a node.
var errNoProgram = errors.New("no program for Linux in this file")

const wantProgram = "pass an archive of a release for Linux (.tar.gz or .zip), or the program itself, such as /usr/bin/synod-node"

// Programs returns the programs in a release's archive, or a program itself. It does not check
// who made the file: Check does.
func Programs(name string) ([]Program, error) {
	f, err := os.Open(name) //nolint:gosec // the user names the file
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all, err := programs(f, filepath.Base(name))
	if err == nil && len(all) == 0 {
		err = errNoProgram
	}
	if err != nil {
		return nil, hint.Add(fmt.Errorf("%s: %w", name, err), wantProgram)
	}
	return all, nil
}

func programs(f *os.File, name string) ([]Program, error) {
	r := bufio.NewReader(f)
	begin, err := r.Peek(4)
	if err != nil {
		return nil, errNoProgram
	}
	switch {
	case bytes.HasPrefix(begin, []byte{0x1f, 0x8b}):
		return tarPrograms(r)
	case string(begin) == "PK\x03\x04":
		return zipPrograms(f)
	}
	return addProgram(nil, name, r)
}

// addProgram hashes a file if it is a program for Linux.
func addProgram(all []Program, name string, r io.Reader) ([]Program, error) {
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
	return append(all, Program{name, hex.EncodeToString(h.Sum(nil))}), nil
}

func tarPrograms(r io.Reader) (all []Program, err error) {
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
		if all, err = addProgram(all, header.Name, files); err != nil {
			return nil, err
		}
	}
}

func zipPrograms(f *os.File) (all []Program, err error) {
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
		all, err = addProgram(all, file.Name, io.LimitReader(r, packedMax))
		if err := errors.Join(err, r.Close()); err != nil {
			return nil, err
		}
	}
	return all, nil
}
