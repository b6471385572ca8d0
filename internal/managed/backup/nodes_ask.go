package backup

import (
	"context"
	"fmt"
	"io"
	"net/http"
)

// askedMax bounds the response to Ask, in bytes.
const askedMax = 128 << 20

// Ask reads a path of the node at an address, as the member. Any status but 200 is an error.
func (s *Nodes) Ask(ctx context.Context, address, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, s.stall)
	defer cancel()
	resp, err := s.get(ctx, http.MethodGet, address, path, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, refusalOf(resp)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, askedMax+1))
	if len(body) > askedMax {
		return nil, fmt.Errorf("the response has more than %d bytes", askedMax)
	}
	return body, err
}
