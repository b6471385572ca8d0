package backup

import (
	"context"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// multipartBytes is the size from which the S3 client uploads a file in parts.
	multipartBytes = 16 << 20
	// uploadsMax is the number of incomplete uploads that one request lists.
	uploadsMax = 1000
	// uploadIdleAfter is the age at which an upload to a bucket is taken for abandoned.
	uploadIdleAfter = time.Hour
)

// unfinishedPut is the part of an object that a Put has stored so far: a temporary file, or the parts of an upload to a bucket. A
// server that is killed meanwhile leaves it. It has the ledger's data, costs money, and no list of objects shows it.
type unfinishedPut struct {
	key   string // of the object
	idle  bool   // nobody seems to be writing it
	abort func() error
}

// uploadsIn returns the uploads whose keys begin with prefix. It ignores a bucket's errors, because backups must also work
// with credentials that do not allow this. The manual advises a lifecycle rule for what stays.
func uploadsIn(ctx context.Context, st Store, prefix string) ([]unfinishedPut, error) {
	switch st := st.(type) {
	case *dirStore:
		return st.uploads(ctx, prefix)
	case *s3Store:
		return st.uploads(ctx, prefix), nil
	case Opener:
		opened, err := st.Open()
		if err != nil {
			return nil, err
		}
		return uploadsIn(ctx, opened, prefix)
	}
	return nil, nil
}

func (s *s3Store) uploads(ctx context.Context, prefix string) (all []unfinishedPut) {
	if !s.asOf.IsZero() {
		return nil
	}
	core := minio.Core{Client: s.client}
	found, err := core.ListMultipartUploads(ctx, s.cfg.Bucket, s.dir()+prefix, "", "", "", uploadsMax)
	if err != nil {
		return nil
	}
	for _, u := range found.Uploads {
		all = append(all, unfinishedPut{
			key: strings.TrimPrefix(u.Key, s.dir()), idle: time.Since(u.Initiated) > uploadIdleAfter,
			abort: func() error { return core.AbortMultipartUpload(ctx, s.cfg.Bucket, u.Key, u.UploadID) },
		})
	}
	return all
}

// abortUploads removes the uploads whose keys begin with prefix, as far as the store allows. Erase reports what stays.
func abortUploads(ctx context.Context, st Store, prefix string) {
	found, _ := uploadsIn(ctx, st, prefix)
	for _, u := range found {
		err := u.abort()
		if err != nil {
			return
		}
	}
}
