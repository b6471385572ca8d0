package entrycmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/ledgerapp/entries"
)

// pipePatience is the time after which the user is told that a pipe is still open.
const pipePatience = 2 * time.Second

// inputs opens the files and pipes of an import.
type inputs struct {
	env     *command.Env
	rejects string // the file for bad lines, if there is one
	opened  []*os.File
	spools  []func() // each removes one
}

func (in *inputs) close() {
	for _, f := range in.opened {
		_ = f.Close() // all that was needed has been read
	}
	for _, remove := range in.spools {
		remove()
	}
}

// interruptible waits for work that can block on a pipe, but not beyond the end of ctx. It calls slow,
// if the work takes long.
func interruptible[T any](ctx context.Context, work func() (T, error), slow func()) (none T, _ error) {
	var result T
	done := make(chan error, 1)
	// Goroutine: does the work. If ctx ends first, it ends with the pipe, or with the process.
	go func() {
		var err error
		result, err = work()
		done <- err
	}()
	late := time.After(pipePatience)
	for {
		select {
		case err := <-done:
			return result, err
		case <-late:
			slow()
		case <-ctx.Done():
			return none, fmt.Errorf("nothing was imported: %w", ctx.Err())
		}
	}
}

// open returns a regular file with its text, and anything else as pipe.
func (in *inputs) open(ctx context.Context, name string) (file entries.ImportFile, pipe io.Reader, _ error) {
	file.Name = command.InputName(name)
	if name == "-" {
		return file, in.env.Stdin, nil
	}
	f, err := interruptible(ctx, func() (*os.File, error) {
		return os.Open(name) //nolint:gosec // the user's own file
	}, func() { command.Note(in.env, "waiting for a program to open %s", name) })
	if err != nil {
		return file, nil, err
	}
	in.opened = append(in.opened, f)
	info, err := f.Stat()
	if err != nil {
		return file, nil, err
	}
	rejects, err := os.Stat(in.rejects)
	switch {
	case err == nil && os.SameFile(info, rejects):
		return file, nil, fmt.Errorf("%s is also the file of --rejects: keep that apart from the files to import", name)
	case info.IsDir():
		return file, nil, fmt.Errorf("%s is a directory: pass a file", name)
	case info.Mode().IsRegular():
		file.Text, file.Modified = io.NewSectionReader(f, 0, info.Size()), info.ModTime()
		return file, nil, nil
	}
	return file, f, nil
}

// pipe opens the input of --follow.
func (in *inputs) pipe(ctx context.Context, name string) (io.Reader, error) {
	file, pipe, err := in.open(ctx, name)
	if file.Text != nil {
		return nil, hint.Add(fmt.Errorf("--follow reads a pipe, but %s is a file", name), "tail -F "+hint.Quote(name)+" | synod entry import - --follow")
	}
	return pipe, err
}

// files opens all inputs before any is read, so that a rotation meanwhile does no harm.
func (in *inputs) files(ctx context.Context, names []string) ([]entries.ImportFile, error) {
	files := make([]entries.ImportFile, len(names))
	for i, name := range names {
		file, pipe, err := in.open(ctx, name)
		if err == nil && file.Text == nil {
			file.Text, err = in.spool(ctx, file.Name, pipe)
		}
		if err != nil {
			return nil, err
		}
		files[i] = file
	}
	return files, nil
}

// newSpool creates a temporary file. remove closes and deletes it.
func newSpool() (f *os.File, remove func(), err error) {
	f, err = os.CreateTemp("", "synod-import-")
	if err != nil {
		return nil, nil, err
	}
	refused := os.Remove(f.Name()) // at once, so that a kill leaves nothing; Windows refuses
	return f, func() {
		_ = f.Close() // all that was needed has been read
		if refused != nil {
			_ = os.Remove(f.Name()) // nothing more can be done
		}
	}, nil
}

// spool copies a pipe to a temporary file, which can be read again.
func (in *inputs) spool(ctx context.Context, name string, pipe io.Reader) (*io.SectionReader, error) {
	f, remove, err := newSpool()
	if err != nil {
		return nil, err
	}
	in.spools = append(in.spools, remove)
	size, err := interruptible(ctx, func() (int64, error) {
		return io.Copy(struct{ io.Writer }{f}, pipe) // without ReadFrom, which can hold f while it waits
	}, func() {
		command.Note(in.env, "%s is still open, and nothing is written before it ends. With --follow, lines are committed as they come", name)
	})
	return io.NewSectionReader(f, 0, size), err
}
