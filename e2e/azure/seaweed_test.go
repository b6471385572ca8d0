//go:build e2e

package azure

import (
	"fmt"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"synod/internal/lab/testkit"
)

// s3Server is a SeaweedFS on the loopback interface.
type s3Server struct{ *minio.Client }

// lockedBucket makes a bucket with Object Lock, and returns the address of a store in it. days is its default
// retention; 0 for none.
func (s s3Server) lockedBucket(t *testing.T, name string, days uint) string {
	t.Helper()
	testkit.NoError(t, s.MakeBucket(t.Context(), name, minio.MakeBucketOptions{ObjectLocking: true}))
	if days > 0 {
		testkit.NoError(t, s.SetObjectLockConfig(t.Context(), name, new(minio.Compliance), &days, new(minio.Days)))
	}
	return fmt.Sprintf("s3://test:test@%s/b?endpoint=%s&region=us-east-1", name, s.EndpointURL())
}

// keys returns the keys of the current objects that contain a text.
func (s s3Server) keys(t *testing.T, bucket, text string) (keys []string) {
	t.Helper()
	for o := range s.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Recursive: true}) {
		testkit.NoError(t, o.Err)
		if strings.Contains(o.Key, text) {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

func (s s3Server) overwrite(t *testing.T, bucket, key string) {
	t.Helper()
	text := strings.NewReader("overwritten")
	_, err := s.PutObject(t.Context(), bucket, key, text, text.Size(), minio.PutObjectOptions{SendContentMd5: true})
	testkit.NoError(t, err)
}
