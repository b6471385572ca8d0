package backupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/internal/managed/backup/copying"
	"synod/internal/net/download"
)

// stallMax is how long a download may receive no data before it is resumed on a new connection.
const stallMax = time.Minute

// again retries do while its error is temporary; do must be safe to repeat. The S3 client itself
// retries single requests that got 500, 503 (SlowDown) or no response. Two errors remain for again:
// a response that breaks off, and a multipart upload that the store has completed although its
// response was lost.
func again(ctx context.Context, do func() error) error {
	for try := 1; ; try++ {
		err := do()
		if err == nil || try == copying.TriesMax || !passes(err) || !copying.Rest(ctx, try) {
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
	return !errors.As(err, new(*url.Error)) && !errors.Is(err, errNoKeys)
}

// s3Object is an object that is being read. If the connection breaks off or stalls, the download
// resumes on another one.
type s3Object struct {
	*download.Reader
	ctx       context.Context // of the whole download
	store     *Bucket
	key       string
	versionID string // "" for the current one
}

func (s *Bucket) object(ctx context.Context, key, versionID string) *s3Object {
	o := &s3Object{ctx: ctx, store: s, key: key, versionID: versionID}
	o.Reader = download.NewReader(ctx, download.File{
		Get: o.get, Stall: stallMax, VersionHeader: "ETag",
		Retry: func(err error, failures int) bool {
			return failures < copying.TriesMax && passes(err) && copying.Rest(ctx, failures)
		},
	}, 0)
	return o
}

// get requests the object from a byte on.
func (o *s3Object) get(ctx context.Context, at int64) (*http.Response, error) {
	opts := minio.GetObjectOptions{VersionID: o.versionID}
	if at > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-", at))
		if etag := strings.Trim(o.Version, `"`); etag != "" {
			opts.Set("If-Match", `"`+etag+`"`)
		}
	}
	core := minio.Core{Client: o.store.client}
	body, info, header, err := core.GetObject(ctx, o.store.cfg.Bucket, o.store.key(o.key), opts)
	if err != nil {
		return nil, err
	}
	// The S3 client hides the status. Some stores ignore Range, and send the whole object.
	status := http.StatusOK
	if at > 0 && header.Get("Content-Range") != "" {
		status = http.StatusPartialContent
	}
	return &http.Response{StatusCode: status, Header: header, ContentLength: info.Size, Body: body}, nil
}

// Read implements io.Reader.
func (o *s3Object) Read(p []byte) (int, error) {
	n, err := o.Reader.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // only this very value is the end of the object
		err = o.store.explain(o.key, err)
	}
	return n, err
}

// Seek implements io.Seeker, for positions from the start.
func (o *s3Object) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekStart || offset < 0 {
		return 0, errors.ErrUnsupported
	}
	err := o.Close()
	o.Reader = download.NewReader(o.ctx, o.File, offset)
	return offset, err
}
