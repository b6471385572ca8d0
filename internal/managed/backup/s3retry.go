package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
)

const (
	// triesMax bounds the attempts without progress.
	triesMax = 4
	// triesPause is the time before the second attempt; it doubles for each further attempt.
	triesPause = 200 * time.Millisecond
	// stallMax is how long a download may receive no data before it is resumed on a new connection.
	stallMax = time.Minute
)

// again retries do while its error is temporary; do must be safe to repeat. The S3 client itself
// retries single requests that got 500, 503 (SlowDown) or no response. Two errors remain for again:
// a response that breaks off, and a multipart upload that the store has completed although its
// response was lost.
func again(ctx context.Context, do func() error) error {
	for try := 1; ; try++ {
		err := do()
		if err == nil || try == triesMax || !passes(err) || !rest(ctx, try) {
			return err
		}
	}
}

// passes reports whether an error may disappear with another attempt.
func passes(err error) bool {
	var response minio.ErrorResponse
	if errors.As(err, &response) {
		return response.Code == "NoSuchUpload"
	}
	return !errors.As(err, new(*url.Error))
}

// rest waits before the next attempt. It returns false if ctx has ended.
func rest(ctx context.Context, try int) bool {
	return ctxtime.Sleep(ctx, triesPause<<(try-1)) == nil
}

// s3Object is an object that is being read. If the connection breaks off or stalls, the download
// resumes on another one.
type s3Object struct {
	ctx     context.Context // of the whole download
	store   *s3Store
	key     string
	version string        // "" for the current one
	stall   time.Duration // 0 for stallMax

	body   io.ReadCloser // nil between two connections
	cancel context.CancelFunc
	etag   string
	at     int64 // bytes read
	failed int   // consecutive connections without data
	pace   progress.Pace
}

// open requests the bytes that have not been read yet.
func (o *s3Object) open() error {
	ctx, cancel := context.WithCancel(o.ctx)
	opts := minio.GetObjectOptions{VersionID: o.version}
	if o.at > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-", o.at))
		if o.etag != "" {
			opts.Set("If-Match", `"`+o.etag+`"`)
		}
	}
	core := minio.Core{Client: o.store.client}
	body, info, header, err := core.GetObject(ctx, o.store.cfg.Bucket, o.store.key(o.key), opts)
	if err != nil {
		cancel()
		return err
	}
	o.body, o.cancel, o.etag = body, cancel, info.ETag
	if o.at > 0 && header.Get("Content-Range") == "" { // the store ignored Range and sends the whole object
		if _, err := io.CopyN(io.Discard, body, o.at); err != nil {
			o.drop()
			return err
		}
	}
	return nil
}

func (o *s3Object) drop() {
	if o.body != nil {
		o.cancel()
		o.body.Close()
		o.body = nil
	}
}

// Read implements io.Reader.
func (o *s3Object) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	for {
		n, err := o.read(p)
		o.at += int64(n)
		if n > 0 {
			o.failed = 0
			if err := o.pace.Add(int64(n)); err != nil {
				return n, o.store.explain(o.key, err)
			}
		}
		if err == nil || errors.Is(err, io.EOF) && o.body != nil { // without a body, the connection ended before the response's header was complete
			return n, err
		}
		o.drop()
		if n > 0 {
			return n, nil
		}
		if o.failed++; o.failed >= triesMax || !passes(err) || !rest(o.ctx, o.failed) {
			return 0, o.store.explain(o.key, errors.Join(err, o.ctx.Err()))
		}
	}
}

func (o *s3Object) read(p []byte) (int, error) {
	if o.body == nil {
		if err := o.open(); err != nil {
			return 0, err
		}
	}
	stall := cmp.Or(o.stall, stallMax)
	watch := time.AfterFunc(stall, o.cancel)
	n, err := o.body.Read(p)
	if !watch.Stop() && err != nil && o.ctx.Err() == nil {
		err = fmt.Errorf("no data received for %v", stall)
	}
	return n, err
}

// Seek implements io.Seeker, for positions from the start.
func (o *s3Object) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekStart || offset < 0 {
		return o.at, errors.ErrUnsupported
	}
	o.drop()
	o.at = offset
	return offset, nil
}

// Close implements io.Closer.
func (o *s3Object) Close() error {
	o.drop()
	return nil
}
