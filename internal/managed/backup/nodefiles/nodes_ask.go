package nodefiles

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"synod/internal/net/download"
)

// askedMax bounds the response to Ask, in bytes.
const askedMax = 128 << 20

// Ask reads a path of the node at an address, as the member. Any status but 200 is an error.
func (s *Nodes) Ask(ctx context.Context, address, path string) ([]byte, error) {
	return s.read(ctx, address, path, askedMax)
}

// read returns a response of at most limit bytes. It takes as long as they arrive.
func (s *Nodes) read(ctx context.Context, address, path string, limit int64) ([]byte, error) {
	get := func(ctx context.Context, _ int64) (*http.Response, error) {
		resp, err := s.get(ctx, http.MethodGet, address, path, nil)
		if err == nil && resp.StatusCode != http.StatusOK {
			return nil, download.Refusal(resp)
		}
		return resp, err
	}
	response := download.NewReader(ctx, download.File{Get: get, Wait: s.stall, Stall: s.stall}, 0)
	defer func() { _ = response.Close() }()
	body, err := io.ReadAll(io.LimitReader(response, limit+1))
	if int64(len(body)) > limit {
		return nil, fmt.Errorf("the response has more than %d bytes", limit)
	}
	return body, err
}
