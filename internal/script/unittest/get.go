package unittest

import (
	"context"
	"fmt"
	"net/http"

	"synod/internal/script/bundle"
	"synod/internal/script/js"
)

// Get calls one endpoint of an application without a caller, on an empty store. It returns an
// error unless the status is 200.
func Get(ctx context.Context, b *bundle.Bundle, path string) (header map[string]string, body []byte, err error) {
	engine, err := js.NewEngine(js.Config{})
	if err != nil {
		return nil, nil, err
	}
	defer engine.Close()
	var s *service
	if s, err = newService(ctx, js.NewApp(engine, host{&s}, nil), b); err != nil {
		return nil, nil, err
	}
	defer s.close()
	c, _ := s.serve(s.tx, &request{Method: http.MethodGet, Path: path})
	resp := responseOf(c.Response())
	if resp.Status != http.StatusOK {
		return nil, nil, fmt.Errorf("GET %s: status %d: %.300s", path, resp.Status, bytesOf(resp.Body))
	}
	return resp.Headers, bytesOf(resp.Body), nil
}
