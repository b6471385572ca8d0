package unpack

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
)

const (
	// An archive may unpack to expansionMax times its size, plus expansionFree bytes.
	expansionMax  = 200
	expansionFree = 64 << 20
	// membersMax bounds the files and directories of an archive, and depthMax the parts of their paths. A backup
	// can have 1 << 24 ledger files, and their lists.
	membersMax = 1 << 25
	depthMax   = 16

	blockSize = 512
)

// ErrRefused is wrapped by the errors about an archive that is damaged or misleading.
var ErrRefused = errors.New("the archive is refused")

// ErrNoArchive is wrapped by the error about a file of another kind.
var ErrNoArchive = errors.New("it is no tar archive")

var errTruncated = errors.New("it ends too early: download it again")

// extract writes the files of an archive below dir.
func extract(ctx context.Context, file, dir string) error {
	f, err := os.Open(file) //nolint:gosec // the user has named it
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	meter := progress.Begin(ctx, "unpacking the archive", info.Size())
	in, err := openTar(meter.Reader(ctxtime.Reader(ctx, f)))
	if err == nil {
		err = writeMembers(&counter{in: in, most: expansionFree + expansionMax*info.Size()}, dir)
	}
	switch {
	case err == nil, ctx.Err() != nil, errors.As(err, new(*fs.PathError)): // says nothing about the archive
		return err
	case errors.Is(err, ErrNoArchive):
		return fmt.Errorf("%s: %w", file, err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = errTruncated
	}
	return fmt.Errorf("%s: %w: %w", file, ErrRefused, err)
}

// openTar goes by the content, because browsers rename and decompress downloads.
func openTar(file io.Reader) (io.Reader, error) {
	in := bufio.NewReader(file)
	start, _ := in.Peek(2) // a shorter file is refused below
	if bytes.Equal(start, []byte{0x1f, 0x8b}) {
		plain, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = bufio.NewReader(plain)
	}
	const magic, magicAt = "ustar", 257
	start, err := in.Peek(magicAt + len(magic))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if err != nil || string(start[magicAt:]) != magic {
		return nil, ErrNoArchive
	}
	return in, nil
}

// counter counts and bounds the bytes of an archive.
type counter struct {
	in         io.Reader
	read, most int64
	dataEnd    int64 // the offset after the last byte that is not zero
}

func (c *counter) Read(b []byte) (int, error) {
	if c.read > c.most {
		return 0, fmt.Errorf("it unpacks to more than %d times its size. If you expect that, unpack it yourself", expansionMax)
	}
	n, err := c.in.Read(b)
	data := bytes.TrimRight(b[:n], "\x00")
	if len(data) > 0 {
		c.dataEnd = c.read + int64(len(data))
	}
	c.read += int64(n)
	return n, err
}

func writeMembers(in *counter, dir string) error {
	archive := tar.NewReader(in)
	for range membersMax {
		end := (in.read + blockSize - 1) / blockSize * blockSize
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return checkEnd(in, end)
		}
		if err != nil {
			return err
		}
		err = writeMember(h, archive, dir)
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("it has more than %d files", membersMax)
}

// checkEnd demands the two empty blocks after the last file, at end: package tar also accepts an archive that was cut
// between two files, or after an extended header. It reads the rest, which has the checksum of gzip, and could hide more files.
func checkEnd(in *counter, end int64) error {
	if in.read < end+2*blockSize || in.dataEnd > end {
		return errTruncated
	}
	_, err := io.Copy(io.Discard, in)
	if in.dataEnd > end {
		return errors.New("it has data after its end")
	}
	return err
}

func writeMember(h *tar.Header, content io.Reader, dir string) error {
	name := path.Clean(h.Name)
	switch {
	case h.Typeflag == tar.TypeXGlobalHeader:
		return nil
	case !isPlainPath(h.Name):
		return fmt.Errorf("the path %.200q leads outside it, or is too long", h.Name)
	case h.Typeflag == tar.TypeDir:
		return nil
	case h.Typeflag != tar.TypeReg || isSparse(h):
		return fmt.Errorf("%.200q is a link, or no plain file", h.Name)
	case isLitter(path.Base(name)):
		_, err := io.Copy(io.Discard, content)
		return err
	}
	err := create(filepath.Join(dir, filepath.FromSlash(name)), content)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("it has %.200q twice", name)
	}
	return err
}

func isPlainPath(name string) bool {
	const nameMax = 1024 // bytes
	parts := strings.Split(name, "/")
	return filepath.IsLocal(name) && len(name) <= nameMax && len(parts) <= depthMax &&
		!strings.Contains("/"+name+"/", "/../") && !strings.Contains(name, `\`)
}

// isSparse reports whether a file has holes, which take no room in the archive.
func isSparse(h *tar.Header) bool {
	for key := range h.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return false
}

// isLitter reports whether macOS has added a file or a directory.
func isLitter(name string) bool {
	return strings.HasPrefix(name, "._") || name == ".DS_Store" || name == "__MACOSX"
}

// create writes a file that must not exist.
func create(name string, content io.Reader) error {
	err := os.MkdirAll(filepath.Dir(name), 0o700)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // below the temporary directory, which has no links
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}
