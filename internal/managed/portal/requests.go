package portal

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"synod/internal/managed/model"
)

// requestsWait is how long the list of requests waits for a node.
const requestsWait = 5 * time.Second

// nodeRequests is the response of one node to GET /node/requests, or why there is none.
type nodeRequests struct {
	Ordinal int             `json:"ordinal"`
	Answer  json.RawMessage `json:"answer,omitempty"`
	Error   string          `json:"error,omitempty"`
}

type requestLists struct {
	Nodes []nodeRequests `json:"nodes"`
}

// requests responds with the last requests of all nodes, for those who may read logs. The server keeps
// none of them.
func (p *Portal) requests(_ http.ResponseWriter, r *http.Request, n model.Network) (*requestLists, error) {
	if err := p.allowRead(r.Context(), model.NetworkType+"/logs/read", n.ID.ResourceID()); err != nil {
		return nil, err
	}
	if p.c.AskNode == nil || n.IsAttached() {
		return nil, errNoSuchPage
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestsWait)
	defer cancel()
	nodes := make([]nodeRequests, len(n.Status.Nodes))
	var all sync.WaitGroup
	for i, s := range n.Status.Nodes {
		// Goroutines: one request to each node, with a timeout. The caller waits.
		all.Go(func() {
			nodes[i].Ordinal = s.Ordinal
			body, err := p.askNode(ctx, n, s.Address, "/node/requests")
			if err == nil {
				err = json.Unmarshal(body, &nodes[i].Answer)
			}
			if err != nil {
				nodes[i].Error = err.Error()
			}
		})
	}
	all.Wait()
	return &requestLists{nodes}, nil
}

// askNode reads what a node tells only to members. The path must never come from a request.
func (p *Portal) askNode(ctx context.Context, n model.Network, address, path string) ([]byte, error) {
	if address == "" {
		return nil, errors.New("the node does not run")
	}
	body, err := p.c.AskNode(ctx, n, address, path)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, errors.New("the node does not respond")
	}
	if err != nil && strings.Contains(err.Error(), "Unknown path") {
		return nil, errors.New("the node's release is too old for this: upgrade the network")
	}
	return body, err
}
