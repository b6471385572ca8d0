package download

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"synod/internal/base/progress"
)

// File describes a download. Only Get is required.
type File struct {
	// Get requests the file from a byte on. The response may have only a part of the rest, or the whole file.
	Get func(ctx context.Context, at int64) (*http.Response, error)
	// Retry decides whether to go on after an error, and pauses first. failures counts from 1 since the
	// last byte. It is not asked about a MismatchError or progress.ErrSlow.
	Retry func(err error, failures int) bool
	// Wait limits the time until a response begins, and Stall the time without a byte of its body.
	Wait, Stall time.Duration

	// All responses must agree on the Size, and have Version in the header VersionHeader. What the
	// caller does not know, the first response sets.
	Size                   int64
	Version, VersionHeader string
	// SizeMax limits the size that the server may announce. LimitName names that limit in the error.
	SizeMax   int64
	LimitName string
}

// Reader reads a File. The caller must close it.
type Reader struct {
	File
	ctx      context.Context
	at       int64 // position of the next byte to return
	failures int
	pace     progress.Pace // of all responses together: a few bytes in each are no progress
	farthest int64         // position that any response has reached
	err      error         // has ended the download

	body   io.ReadCloser // nil between two responses
	cancel context.CancelFunc
	asked  int64 // position that was requested
	next   int64 // position of the body's next byte: before at, if the server has ignored the range
	end    int64 // position that the body must not pass
}

// NewReader returns a reader from the byte at on. It sends no request yet.
func NewReader(ctx context.Context, f File, at int64) *Reader {
	return &Reader{File: f, ctx: ctx, at: at}
}

// Open sends one request, for a caller that needs Size or Version before it reads.
func (r *Reader) Open() error {
	ctx, cancel := context.WithCancel(r.ctx)
	r.cancel = cancel
	err := r.within(r.Wait, func() error {
		resp, err := r.Get(ctx, r.at)
		if err != nil {
			return err
		}
		if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusPartialContent {
			return Refusal(resp)
		}
		r.body = resp.Body
		return r.accept(resp)
	})
	if err != nil {
		cancel()
		_ = r.Close()
	}
	return err
}

// accept checks that a response continues the file.
func (r *Reader) accept(resp *http.Response) error {
	start, end, size, err := extent(resp)
	if size < 0 {
		size, end = r.Size, cmp.Or(r.Size, r.SizeMax, math.MaxInt64)
	}
	version := resp.Header.Get(r.VersionHeader)
	switch {
	case err != nil:
		return err
	case resp.StatusCode == http.StatusPartialContent && start != r.at:
		return mismatch("content-range begins at byte %d, not at the requested byte %d", start, r.at)
	case r.SizeMax > 0 && size > r.SizeMax:
		return mismatch("content-range announces %d bytes, and %s allows %d", size, r.LimitName, r.SizeMax)
	case r.Size > 0 && size != r.Size:
		return mismatch("the file has changed: it has %d bytes, not %d", size, r.Size)
	case r.Version != "" && version != r.Version:
		return mismatch("the file has changed: its %s is %.100q, not %.100q", r.VersionHeader, version, r.Version)
	}
	r.Size, r.Version = size, version
	r.asked, r.next, r.end = r.at, start, end
	return nil
}

// within ends the request if step takes longer than limit; 0 is no limit.
func (r *Reader) within(limit time.Duration, step func() error) error {
	timer := time.AfterFunc(cmp.Or(limit, math.MaxInt64), r.cancel)
	err := step()
	late := !timer.Stop()
	if late && err != nil {
		return fmt.Errorf("no data received for %v", limit)
	}
	return err
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 && r.err == nil {
		switch {
		case r.body != nil:
			n, err = r.readBody(p)
		case r.Size > 0 && r.at >= r.Size:
			return 0, io.EOF
		default:
			err = r.Open()
		}
		if err != nil {
			r.fail(err)
		}
	}
	return n, r.err
}

// fail drops the response, and ends the download unless another request may succeed.
func (r *Reader) fail(err error) {
	_ = r.Close()
	r.failures++
	final := errors.As(err, new(MismatchError)) || errors.Is(err, progress.ErrSlow) || r.Retry == nil
	if final || !r.Retry(err, r.failures) {
		r.err = fmt.Errorf("%w", cmp.Or(r.ctx.Err(), err)) // wrapped: io.EOF from Get is not the end of the file
	}
}

// readBody reads once from the response, and closes it at its end.
func (r *Reader) readBody(p []byte) (n int, err error) {
	err = r.within(r.Stall, func() (err error) {
		n, err = r.body.Read(p)
		return err
	})
	if int64(n) > r.end-r.next {
		return 0, mismatch("the response is longer than its content-range or the file")
	}
	known := min(r.at-r.next, int64(n))
	r.next += int64(n)
	// Each byte counts once, or a server that ignores ranges could keep up the rate with repetitions.
	fresh := min(max(r.next-r.farthest, 0), int64(n))
	r.farthest = max(r.farthest, r.next)
	if err := r.pace.Add(fresh); err != nil {
		return 0, err
	}
	n = copy(p, p[known:n])
	if n > 0 {
		r.at += int64(n)
		r.failures = 0
	}
	switch {
	case err != io.EOF: //nolint:errorlint // readers return this very value
		return n, err
	case r.Size == 0: // the file is empty, or only the end of the response shows its size
		r.err = io.EOF
	case r.at == r.asked: // asking again would never end
		return 0, mismatch("the response has nothing from byte %d on", r.at)
	}
	return n, r.Close()
}

// Close implements io.Closer. It never fails.
func (r *Reader) Close() error {
	if r.body != nil {
		r.cancel()
		_ = r.body.Close() // it was only read
		r.body = nil
	}
	return nil
}
