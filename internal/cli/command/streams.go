package command

import (
	"fmt"
	"io"
	"os"
	"runtime"

	"synod/internal/base/hint"
	"synod/internal/base/printable"
)

// EscapeStreams makes Stdout and Stderr name unsafe characters, because an escape sequence from a service, a server
// or a file could erase a warning or a fingerprint. From then on, each write must consist of whole characters.
//
// Call it after ShowProgress, whose line needs escape sequences, and before a command or a printer takes a stream.
func (e *Env) EscapeStreams() {
	e.Stdout = escaped{Writer: printable.Writer(e.Stdout), raw: e.Stdout}
	e.Stderr = escaped{Writer: printable.Writer(e.Stderr), raw: e.Stderr}
}

// Raw returns standard output for data, such as PEM, JSON or source code, whose bytes must stay exact.
func (e *Env) Raw() io.Writer { return unescaped(e.Stdout) }

// escaped is a stream of an Env after EscapeStreams.
type escaped struct {
	io.Writer
	raw io.Writer
}

func unescaped(stream io.Writer) io.Writer {
	if e, ok := stream.(escaped); ok {
		return e.raw
	}
	return stream
}

// Unwrapped returns the process's own stream, below the writers of EscapeStreams, WitnessOutput and ShowProgress. A check for a
// terminal needs it, and so does a child process that inherits the stream.
func Unwrapped(stream io.Writer) io.Writer {
	stream = unescaped(stream)
	if w, ok := stream.(*witnessed); ok {
		stream = w.out
	}
	if e, ok := stream.(erasing); ok {
		return e.out
	}
	return stream
}

// KeepOutputPrivate must precede the printing of a secret. After "> file", standard output is a file that all accounts
// of the machine can usually read. This leaves that right only to the file's owner.
func (e *Env) KeepOutputPrivate() error {
	file, ok := Unwrapped(e.Stdout).(*os.File)
	if !ok || runtime.GOOS == "windows" { // its files have no such mode
		return nil
	}
	info, err := file.Stat()
	if err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
		err = file.Chmod(info.Mode().Perm() &^ 0o077)
	}
	if err != nil {
		return hint.Add(fmt.Errorf("the output has a secret, but its file cannot be closed to other accounts: %w", err), "write the output to a file that you own")
	}
	return nil
}
