//go:build e2e

package azure

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// s3Server is a SeaweedFS on the loopback interface.
type s3Server struct{ *minio.Client }

func startS3(t *testing.T) s3Server {
	t.Helper()
	weed, err := exec.LookPath("weed")
	if err != nil {
		weed = repo(".cache", "seaweedfs", "bin", "weed")
	}
	dir := t.TempDir()
	const identities = `{"identities":[{"name":"test","credentials":[{"accessKey":"test","secretKey":"test"}],"actions":["Admin"]}]}`
	must(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := strings.Fields(`server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false -master.volumeSizeLimitMB=50
		-volume.max=100 -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock`)
	var held []net.Listener
	for _, part := range []string{"s3", "master", "volume", "filer"} {
		for _, flag := range []string{"port", "port.grpc"} {
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
			must(t, err)
			_, port, err := net.SplitHostPort(l.Addr().String())
			must(t, err)
			held = append(held, l)
			args = append(args, fmt.Sprintf("-%s.%s=%s", part, flag, port))
		}
	}
	for _, l := range held {
		must(t, l.Close())
	}
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), weed, args...) //nolint:gosec // the test's own server
	cmd.Dir, cmd.Stderr = dir, &log
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run tools/seaweedfs", err)
	}
	t.Cleanup(func() {
		err := cmd.Wait()
		if t.Failed() {
			t.Logf("weed: %v\n%s", err, log.String()[max(log.Len()-2000, 0):])
		}
	})
	c, err := minio.New(held[0].Addr().String(), &minio.Options{Creds: credentials.NewStaticV4("test", "test", ""), Region: "us-east-1"})
	must(t, err)
	eventually(t, "the S3 server responds", func() bool {
		_, err := c.ListBuckets(t.Context())
		return err == nil
	})
	return s3Server{c}
}

// lockedBucket makes a bucket with Object Lock, and returns the address of a store in it. days is its default
// retention; 0 for none.
func (s s3Server) lockedBucket(t *testing.T, name string, days uint) string {
	t.Helper()
	must(t, s.MakeBucket(t.Context(), name, minio.MakeBucketOptions{ObjectLocking: true}))
	if days > 0 {
		must(t, s.SetObjectLockConfig(t.Context(), name, new(minio.Compliance), &days, new(minio.Days)))
	}
	return fmt.Sprintf("s3://test:test@%s/b?endpoint=%s&region=us-east-1", name, s.EndpointURL())
}

// keys returns the keys of the current objects that contain a text.
func (s s3Server) keys(t *testing.T, bucket, text string) (keys []string) {
	t.Helper()
	for o := range s.ListObjectsIter(t.Context(), bucket, minio.ListObjectsOptions{Recursive: true}) {
		must(t, o.Err)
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
	must(t, err)
}
