package browse

import (
	"context"
	"os"

	"synod/internal/managed/backup/nodefiles"
)

// fetcher opens ledger files. It can fetch one in the background, before it is needed.
type fetcher struct {
	name   string // of that file; "" if there is none
	cancel context.CancelFunc
	result chan fetched
}

type fetched struct {
	file *os.File
	err  error
}

// begin starts to fetch a file. The caller must call open or stop before it begins another one, and at the end.
func (f *fetcher) begin(ctx context.Context, file nodefiles.File) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan fetched, 1)
	*f = fetcher{name: file.Name, cancel: cancel, result: result}
	// Goroutine: fetches one file. open or stop waits for it.
	go func() {
		defer cancel()
		opened, err := file.Open(ctx)
		result <- fetched{opened, err}
	}()
}

// open opens a file, which the caller closes.
func (f *fetcher) open(ctx context.Context, file nodefiles.File) (*os.File, error) {
	if f.name != file.Name {
		f.stop()
		return file.Open(ctx)
	}
	f.name = ""
	got := <-f.result
	return got.file, got.err
}

// stop gives up the file that begin has asked for, if nobody has opened it.
func (f *fetcher) stop() {
	if f.name == "" {
		return
	}
	f.name = ""
	f.cancel()
	got := <-f.result
	if got.err == nil {
		_ = got.file.Close() // it was only read
	}
}
