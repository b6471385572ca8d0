//go:build e2e

package azure

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// s3Server is a SeaweedFS on the loopback interface.
type s3Server struct{ *minio.Client }

func startS3(t *testing.T) s3Server {
	t.Helper()
	weed, err := exec.LookPath("weed")
	if err != nil {
		weed = testkit.Repo(".cache", "seaweedfs", "bin", "weed")
	}
	dir := t.TempDir()
	const identities = `{"identities":[{"name":"test","credentials":[{"accessKey":"test","secretKey":"test"}],"actions":["Admin"]}]}`
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := strings.Fields(`server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false -master.volumeSizeLimitMB=50
		-volume.max=100 -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock`)
	var addresses []string
	for _, part := range []string{"s3", "master", "volume", "filer"} {
		for _, flag := range []string{"port", "port.grpc"} {
			address := harness.FreeAddress(t, addresses...)
			addresses = append(addresses, address)
			_, port, _ := strings.Cut(address, ":")
			args = append(args, fmt.Sprintf("-%s.%s=%s", part, flag, port))
		}
	}
	harness.In(dir).Start(t, os.Kill, weed, args...)
	c, err := minio.New(addresses[0], &minio.Options{Creds: credentials.NewStaticV4("test", "test", ""), Region: "us-east-1"})
	testkit.NoError(t, err)
	await(t, "the S3 server responds", func() bool {
		_, err := c.ListBuckets(t.Context())
		return err == nil
	})
	return s3Server{c}
}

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
