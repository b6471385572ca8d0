package nodefiles

import (
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"

	"synod/internal/net/download"
	"synod/internal/store/ledger"
)

// Excerpt yields some entries of a ledger file, without a copy of the file, and without those that are pruned. It compares no digest, so it is only for
// what is shown as unverified. An error ends it.
func (f *File) Excerpt(ctx context.Context, x ledger.Excerpt) iter.Seq2[ledger.Placed, error] {
	if f.excerpt != nil {
		return f.excerpt(ctx, x)
	}
	return func(yield func(ledger.Placed, error) bool) {
		file, err := f.Open(ctx)
		if err != nil {
			yield(ledger.Placed{}, err)
			return
		}
		defer file.Close() //nolint:errcheck // only read
		// A node may have written to the file since it was listed, and may have completed it.
		info, err := file.Stat()
		if err != nil {
			yield(ledger.Placed{}, err)
			return
		}
		name, _ := ledger.ParseName(f.Name)
		x.ReadByName(file, info.Size(), name)(yield)
	}
}

// remoteFile reads parts of a file that never changes, each from any node.
type remoteFile struct {
	ctx   context.Context
	nodes *Nodes
	path  string
	size  int64
}

// ReadAt implements io.ReaderAt.
func (r remoteFile) ReadAt(b []byte, at int64) (int, error) {
	if at >= r.size {
		return 0, io.EOF
	}
	part := b[:min(int64(len(b)), r.size-at)]
	err := r.nodes.each(r.ctx, func(address string, _ bool) (bool, error) {
		err := r.from(address, part, at)
		return err == nil, err
	})
	if err != nil {
		return 0, err
	}
	if len(part) < len(b) {
		return len(part), io.EOF
	}
	return len(part), nil
}

func (r remoteFile) from(address string, b []byte, at int64) error {
	ctx, cancel := context.WithTimeout(r.ctx, responseMax(r.size))
	defer cancel()
	span := fmt.Sprintf("%d-%d", at, at+int64(len(b))-1)
	resp, err := r.nodes.get(ctx, http.MethodGet, address, r.path, http.Header{"Range": {"bytes=" + span}})
	if err != nil {
		return err
	}
	defer resp.Body.Close() //nolint:errcheck // only read
	if resp.StatusCode >= http.StatusBadRequest {
		return download.Refusal(resp)
	}
	got, want := resp.Header.Get("content-range"), fmt.Sprintf("bytes %s/%d", span, r.size)
	if got != want {
		return fmt.Errorf("%s: status %d with the range %.100q, want %q", r.path, resp.StatusCode, got, want)
	}
	_, err = io.ReadFull(resp.Body, b)
	if err != nil {
		return fmt.Errorf("%s: the response ends early: %s", r.path, err.Error()) // not wrapped: io.EOF would mean the end of the file
	}
	return nil
}
