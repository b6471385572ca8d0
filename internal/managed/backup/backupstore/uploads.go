package backupstore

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

// UnfinishedPut is the part of an object that a Put has stored so far: a temporary file, or the parts of an upload to a bucket. A
// server that is killed meanwhile leaves it. It has the ledger's data, costs money, and no list of objects shows it.
type UnfinishedPut struct {
	Key   string // of the object
	Idle  bool   // nobody seems to be writing it
	Abort func() error
}

// UploadsIn returns the uploads whose keys begin with prefix. It ignores a bucket's errors, because backups must also work
// with credentials that do not allow this. The manual advises a lifecycle rule for what stays.
func UploadsIn(ctx context.Context, st Store, prefix string) ([]UnfinishedPut, error) {
	switch st := st.(type) {
	case *dirStore:
		return st.uploads(ctx, prefix)
	case *Bucket:
		return st.uploads(ctx, prefix), nil
	case Opener:
		opened, err := st.Open()
		if err != nil {
			return nil, err
		}
		return UploadsIn(ctx, opened, prefix)
	}
	return nil, nil
}

func (s *Bucket) uploads(ctx context.Context, prefix string) (all []UnfinishedPut) {
	if !s.asOf.IsZero() {
		return nil
	}
	core := minio.Core{Client: s.client}
	found, err := core.ListMultipartUploads(ctx, s.cfg.Bucket, s.dir()+prefix, "", "", "", uploadsMax)
	if err != nil {
		return nil
	}
	for _, u := range found.Uploads {
		all = append(all, UnfinishedPut{
			Key: strings.TrimPrefix(u.Key, s.dir()), Idle: time.Since(u.Initiated) > uploadIdleAfter,
			Abort: func() error { return core.AbortMultipartUpload(ctx, s.cfg.Bucket, u.Key, u.UploadID) },
		})
	}
	return all
}

// AbortUploads removes the uploads whose keys begin with prefix, as far as the store allows. Package backup reports what stays.
func AbortUploads(ctx context.Context, st Store, prefix string) {
	found, _ := UploadsIn(ctx, st, prefix)
	for _, u := range found {
		err := u.Abort()
		if err != nil {
			return
		}
	}
}
