package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
)

// StartS3 runs SeaweedFS on the loopback interface until the test ends, and returns a client. Its access key and
// its secret are both "test". Anybody may read the buckets whose names begin with "public-".
func StartS3(t testing.TB) *minio.Client {
	t.Helper()
	weed, err := exec.LookPath("weed")
	if err != nil {
		weed = testkit.Repo(".cache", "seaweedfs", "bin", "weed")
	}
	dir := t.TempDir()
	const identities = `{"identities":[{"name":"test","credentials":[{"accessKey":"test","secretKey":"test"}],"actions":["Admin"]},
		{"name":"anonymous","actions":["Read:public-*","List:public-*"]}]}`
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600))
	args := strings.Fields(`-logdir=. -alsologtostderr=false server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false -master.volumeSizeLimitMB=50
		-volume.max=1000 -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock`)
	var addresses []string
	for _, part := range []string{"s3", "master", "volume", "filer"} {
		for _, flag := range []string{"port", "port.grpc"} {
			address := ports.Address(t)
			addresses = append(addresses, address)
			_, port, _ := strings.Cut(address, ":")
			args = append(args, fmt.Sprintf("-%s.%s=%s", part, flag, port))
		}
	}
	server := In(dir).Start(t, os.Kill, weed, args...)
	c, err := minio.New(addresses[0], &minio.Options{Creds: credentials.NewStaticV4("test", "test", ""), Region: "us-east-1"})
	testkit.NoError(t, err)
	server.Await(t, func() error {
		_, err := c.ListBuckets(t.Context())
		return err
	})
	return c
}
