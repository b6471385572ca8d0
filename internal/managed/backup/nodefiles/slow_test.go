package nodefiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
)

// slowBytes take ten minutes at the least rate.
const slowBytes = 600 * progress.RateMin

// slowSender responds to each request with slowBytes, at this many bytes a second.
type slowSender int64

func (rate slowSender) RoundTrip(r *http.Request) (*http.Response, error) {
	var at int64
	status, header := http.StatusOK, http.Header{"Last-Modified": {time.Now().UTC().Format(http.TimeFormat)}}
	if span := r.Header.Get("Range"); span != "" {
		if _, err := fmt.Sscanf(span, "bytes=%d-", &at); err != nil {
			return nil, err
		}
		status = http.StatusPartialContent
		header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", at, slowBytes-1, slowBytes))
	}
	return &http.Response{
		StatusCode: status, ContentLength: slowBytes - at, Header: header,
		Body: io.NopCloser(io.LimitReader(slowBody{r.Context(), int(rate)}, slowBytes-at)),
	}, nil
}

type slowBody struct {
	ctx  context.Context
	rate int
}

func (b slowBody) Read(p []byte) (int, error) {
	n := min(len(p), b.rate)
	time.Sleep(time.Duration(n) * time.Second / time.Duration(b.rate))
	return n, b.ctx.Err()
}

func slowNodes(t *testing.T, rate slowSender) *Nodes {
	return &Nodes{web: &http.Client{Transport: rate}, stall: nodeStallMax, o: NodesOptions{
		Scratch: t.TempDir(), Addresses: func(context.Context) ([]string, error) { return []string{"node.invalid"}, nil },
	}}
}

func TestDownloadsEndOnlyBelowTheLeastRate(t *testing.T) {
	for rate, want := range map[slowSender]error{progress.RateMin: nil, progress.RateMin / 10: progress.ErrSlow} {
		synctest.Test(t, func(t *testing.T) {
			if _, err := slowNodes(t, rate).Ask(t.Context(), "node.invalid", "/"); !errors.Is(err, want) {
				t.Errorf("a node at %d bytes a second: got %v, want %v", rate, err, want)
			}
			st, err := backupstore.OpenS3(backupstore.S3{Endpoint: "store.invalid", Bucket: "bucket", Region: "here", Transport: rate})
			if err != nil {
				t.Fatal(err)
			}
			r, err := st.Get(t.Context(), "file")
			if err != nil {
				t.Fatal(err)
			}
			_, err = io.Copy(io.Discard, r)
			if err = errors.Join(err, r.Close()); !errors.Is(err, want) {
				t.Errorf("a store at %d bytes a second: got %v, want %v", rate, err, want)
			}
		})
	}
}

func TestTrickleIsNotResumedForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := slowNodes(t, 100).file("/", "file", slowBytes), time.Now()
		if _, err := f.Open(t.Context()); !errors.Is(err, progress.ErrSlow) || time.Since(began) > time.Hour {
			t.Errorf("got %v after %v, want ErrSlow within an hour", err, time.Since(began))
		}
	})
}
