package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// SizeMax is the maximum size of a text, in bytes.
const SizeMax = 64 << 20

// ErrTooLong is the error for an input above its limit. No part of the input is used.
var ErrTooLong = errors.New("too long")

// Opener opens the files that its methods read. Nodes use that of package hostfile.
type Opener func(name string) (*os.File, error)

// Read returns the text of a file; see Decode. The file can be a pipe. The error has the
// name of the file.
func Read(name string) ([]byte, error) { return Opener(os.Open).Read(name) }

// ReadPEM returns the PEM blocks of a file; see PEM. The error has the name of the file.
func ReadPEM(name string) ([]byte, error) { return Opener(os.Open).ReadPEM(name) }

// Read is like the function Read.
func (open Opener) Read(name string) ([]byte, error) { return open.read(name, Decode) }

// ReadPEM is like the function ReadPEM.
func (open Opener) ReadPEM(name string) ([]byte, error) { return open.read(name, PEM) }

func (open Opener) read(name string, decode func([]byte) ([]byte, error)) ([]byte, error) {
	b, err := open.ReadBytes(name, SizeMax)
	if err != nil {
		return nil, err
	}
	text, err := decode(b)
	return text, Named(name, err)
}

// ReadBytes returns the content of a file that may be binary, unchanged. If the file has
// more than most bytes, it is not read, and the error wraps ErrTooLong. The error has the
// name of the file.
func ReadBytes(name string, most int64) ([]byte, error) { return Opener(os.Open).ReadBytes(name, most) }

// ReadBytes is like the function ReadBytes.
func (open Opener) ReadBytes(name string, most int64) ([]byte, error) {
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Mode().IsRegular() && info.Size() > most {
		return nil, fmt.Errorf("%s: %w: %d bytes; the maximum is %d", name, ErrTooLong, info.Size(), most)
	}
	b, err := ReadAll(f, most)
	if errors.Is(err, ErrTooLong) {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return b, err
}

// ReadAll does the same as io.ReadAll, up to a size of most bytes. For a longer input the error
// wraps ErrTooLong, and no data is returned.
func ReadAll(r io.Reader, most int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, most+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > most {
		return nil, fmt.Errorf("%w: more than %d bytes", ErrTooLong, most)
	}
	return b, nil
}
