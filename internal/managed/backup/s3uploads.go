package backup

import (
	"context"

	"github.com/minio/minio-go/v7"
)

const (
	// multipartBytes is the size from which the S3 client uploads a file in parts.
	multipartBytes = 16 << 20
	// uploadsMax is the number of incomplete uploads that one request lists.
	uploadsMax = 1000
)

// abortUploads removes the parts of incomplete uploads whose keys begin with prefix. A server that is killed
// during an upload leaves them. They cost money, and no list of objects shows them. An upload that is still
// running begins again.
//
// It ignores errors, because backups must also work with credentials that do not allow this. The manual
// advises a lifecycle rule for what stays.
func abortUploads(ctx context.Context, st Store, prefix string) {
	bucket, err := bucketOf(st)
	if err != nil || bucket == nil || !bucket.asOf.IsZero() {
		return
	}
	core := minio.Core{Client: bucket.client}
	found, err := core.ListMultipartUploads(ctx, bucket.cfg.Bucket, bucket.dir()+prefix, "", "", "", uploadsMax)
	if err != nil {
		return
	}
	for _, upload := range found.Uploads {
		if err := core.AbortMultipartUpload(ctx, bucket.cfg.Bucket, upload.Key, upload.UploadID); err != nil {
			return
		}
	}
}
