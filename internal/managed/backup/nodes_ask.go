package backup

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"
)

// askedMax bounds the response to Ask, in bytes.
const askedMax = 128 << 20

// Ask reads a path of the node at an address, as the member. Any status but 200 is an error.
func (s *Nodes) Ask(ctx context.Context, address, path string) ([]byte, error) {
	return s.read(ctx, address, path, askedMax)
}

// read returns a response of at most limit bytes. It takes as long as they arrive.
func (s *Nodes) read(ctx context.Context, address, path string, limit int64) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	waiting := time.AfterFunc(s.stall, cancel)
	resp, err := s.get(ctx, http.MethodGet, address, path, nil)
	if !waiting.Stop() && err != nil {
		return nil, errSilent
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	resp.Body = io.NopCloser(&stallReader{r: resp.Body, most: s.stall, cancel: cancel})
	if resp.StatusCode != http.StatusOK {
		return nil, refusalOf(resp)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if int64(len(body)) > limit {
		return nil, fmt.Errorf("the response has more than %d bytes", limit)
	}
	return body, err
}
