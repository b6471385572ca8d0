//go:build e2e && linux

package year

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"sync"
	"testing"

	"github.com/minio/minio-go/v7"

	"synod/internal/lab/testkit"
)

// store is a bucket, with Object Lock unless the plan erases. All seeds share the S3 server, so each reaches it through a proxy that can hang.
type store struct {
	*minio.Client
	bucket string
	proxy  *httptest.Server
	gate   sync.RWMutex // locked while the store hangs
	hangs  bool
}

func newStore(t *testing.T, s3 *minio.Client, bucket string, locked bool) *store {
	testkit.NoError(t, s3.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{ObjectLocking: locked}))
	if locked {
		testkit.NoError(t, s3.SetObjectLockConfig(t.Context(), bucket, new(minio.Compliance), new(uint(1)), new(minio.Days)))
	}
	s := &store{Client: s3, bucket: bucket}
	forward := httputil.NewSingleHostReverseProxy(s3.EndpointURL())
	forward.ErrorLog = log.New(io.Discard, "", 0) // each power cut breaks requests off
	s.proxy = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.gate.RLock()
		defer s.gate.RUnlock()
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(s.proxy.Close)
	t.Cleanup(s.resume)
	return s
}

func (s *store) address() string {
	return fmt.Sprintf("s3://test:test@%s?endpoint=%s&region=us-east-1", s.bucket, s.proxy.URL)
}

func (s *store) directURL() string { return s.EndpointURL().JoinPath(s.bucket).String() }

func (s *store) hang() {
	if !s.hangs {
		s.gate.Lock()
	}
	s.hangs = true
}

func (s *store) resume() {
	if s.hangs {
		s.gate.Unlock()
	}
	s.hangs = false
}
