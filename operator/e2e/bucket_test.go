//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"synod/internal/lab/testkit"
)

// gateway is the S3 server of these tests, as a Go module. Its first build takes about two minutes of
// CPU time.
const gateway = "github.com/versity/versitygw/cmd/versitygw@v1.8.0"

// Keys of the S3 server.
const (
	accessKey = "backup"
	secretKey = "the/secret+of backup=" // with characters that have a meaning in addresses
)

// bucket is an S3 server in the cluster's network. It has one bucket, which is called networks.
type bucket struct {
	fixture
	endpoint string // http://host:port
	dir      string // with a directory for each bucket
}

func (s fixture) bucket() bucket {
	s.t.Helper()
	binary := testkit.Repo(".cache/s3/versitygw")
	if _, err := os.Stat(binary); err != nil {
		install := exec.CommandContext(s.t.Context(), "go", "install", gateway)
		install.Env = append(os.Environ(), "GOBIN="+filepath.Dir(binary), "GOFLAGS=-trimpath")
		if out, err := install.CombinedOutput(); err != nil {
			s.t.Fatalf("%v\n%s", err, out)
		}
	}
	b := bucket{fixture: s, dir: s.t.TempDir()}
	if err := os.Mkdir(filepath.Join(b.dir, "networks"), 0o755); err != nil { //nolint:gosec // the test's own directory
		s.t.Fatal(err)
	}
	free, err := s.Listen()
	if err != nil {
		s.t.Fatal(err)
	}
	address := free.Addr().String()
	if err := free.Close(); err != nil {
		s.t.Fatal(err)
	}
	b.endpoint = "http://" + address
	server := s.Command(context.Background(), binary, "--port", address, "--health", "/health", "--access-log", "stdout", "posix", b.dir)
	server.Env = append(server.Env, "ROOT_ACCESS_KEY="+accessKey, "ROOT_SECRET_KEY="+secretKey)
	var log strings.Builder
	server.Stdout, server.Stderr = &log, &log
	if err := server.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGTERM)
		_ = server.Wait()
		if s.t.Failed() {
			text := log.String()
			s.t.Logf("S3 server:\n%s", text[max(0, len(text)-5000):])
		}
	})
	client := &http.Client{Transport: &http.Transport{DialContext: s.Dial, DisableKeepAlives: true}}
	s.wait("the S3 server responds", func() error {
		response, err := client.Get(b.endpoint + "/health")
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	return b
}

// address is the address of a directory in a bucket.
func (b bucket) address(path string) string {
	return fmt.Sprintf("s3://%s?endpoint=%s&region=us-east-1", path, b.endpoint)
}

// secret creates a Secret with keys in a namespace.
func (b bucket) secret(namespace, name, access, secret string) {
	b.t.Helper()
	b.kubectl("create", "secret", "generic", name, "--namespace", namespace, "--from-literal=access-key="+access, "--from-literal=secret-key="+secret)
}

// plugin runs kubectl synod in the test's namespace, and returns all that it prints.
func (s fixture) plugin(args ...string) (string, error) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), testkit.Repo("bin/kubectl-synod"), append(args, "--namespace", s.namespace)...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.Kubeconfig())
	out, err := cmd.CombinedOutput()
	return string(out), err
}
