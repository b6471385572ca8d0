package frontend

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"synod/app"
)

// endpointCalls are the responses of one endpoint since the node's start (CCF 4:
// include/ccf/endpoint_metrics.h).
type endpointCalls struct {
	Calls    int    `json:"calls"`
	Errors   int    `json:"errors"`   // 4xx
	Failures int    `json:"failures"` // 5xx
	Method   string `json:"method"`
	Path     string `json:"path"`    // the template, without prefix and first slash
	Retries  int    `json:"retries"` // after conflicts
}

type callsResponse struct {
	Metrics []endpointCalls `json:"metrics"`
}

// calls counts the responses of governance, for /api/metrics of its classic API. It has at most
// one entry for each declared endpoint.
type calls struct {
	mu sync.Mutex
	of map[string]endpointCalls
}

func (c *calls) add(e *app.Endpoint, status, attempts int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := e.Path + " " + e.Method
	n := c.of[key]
	n.Method, n.Path = e.Method, strings.TrimPrefix(e.Path, "/")
	n.Calls++
	n.Retries += max(attempts-1, 0)
	switch status / 100 {
	case 4:
		n.Errors++
	case 5:
		n.Failures++
	}
	if c.of == nil {
		c.of = map[string]endpointCalls{}
	}
	c.of[key] = n
}

func (c *calls) serve(ctx *app.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := []endpointCalls{}
	for _, key := range slices.Sorted(maps.Keys(c.of)) {
		list = append(list, c.of[key])
	}
	return ctx.JSON(callsResponse{list})
}
