package command

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"synod/client"
	"synod/internal/node/nodewire"
	"synod/internal/script/needs"
	"synod/internal/store/tables"
)

// addressTimeout bounds the wait for one address. Members often reach only a load balancer.
const addressTimeout = 3 * time.Second

// ServingNode has what a node says about itself, and zero values for what it does not say.
type ServingNode struct {
	Name     string
	ID       string
	Version  string
	IsBanned bool // the join policy would not admit it again; only ServingNodesWithBans asks for that
}

// String names the node and its version.
func (n ServingNode) String() string { return n.Name + " runs " + n.Version }

// NodesLacking describes the nodes that are known to lack one of an application's needs.
func NodesLacking(nodes []ServingNode, list needs.List) []string {
	var lacking []string
	for _, n := range nodes {
		if list.IsLackedBy(n.Version) {
			lacking = append(lacking, n.String())
		}
	}
	return lacking
}

// question asks the node at c.
type question func(ctx context.Context, c *client.Client) ServingNode

// ServingNodes returns the node at c and all other trusted nodes, which include read replicas. No
// table has their versions, so it asks each of them. The other nodes have patience to respond.
func ServingNodes(ctx context.Context, c *client.Client, patience time.Duration) []ServingNode {
	return askAll(ctx, c, patience, askVersion)
}

// ServingNodesWithBans is ServingNodes, and also asks each node for its metrics.
func ServingNodesWithBans(ctx context.Context, c *client.Client, patience time.Duration) []ServingNode {
	return askAll(ctx, c, patience, askVersionAndBan)
}

func askAll(ctx context.Context, c *client.Client, patience time.Duration, describe question) []ServingNode {
	first := describe(ctx, c)
	first.Name = "the node at " + c.URL()
	var listed nodewire.Nodes
	if _, err := c.Get(ctx, "/node/network/nodes", &listed); err != nil {
		return []ServingNode{first, {Name: "the other nodes"}}
	}
	others := slices.DeleteFunc(listed.Nodes, func(n nodewire.NodeInfo) bool {
		return n.Status != tables.NodeTrusted || n.NodeID == first.ID
	})
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	found := make([]ServingNode, len(others))
	var asking sync.WaitGroup
	for i, n := range others {
		// Goroutine: this function waits for it.
		asking.Go(func() {
			found[i] = describeListed(ctx, c.ServiceCertificate(), n, describe)
			found[i].Name = "node " + ShortID(n.NodeID)
		})
	}
	asking.Wait()
	return append(found, first)
}

// describeListed asks a node at its published addresses. If none responds, it returns the release that
// the managed service has recorded.
func describeListed(ctx context.Context, serviceCert []byte, n nodewire.NodeInfo, describe question) ServingNode {
	var node ServingNode
	found := AskNode(serviceCert, n, func(c *client.Client) (id string) {
		node = describe(ctx, c)
		return node.ID
	})
	if found {
		return node
	}
	var data struct{ Release string }
	_ = json.Unmarshal(n.NodeData, &data) // it may be anything
	return ServingNode{ID: n.NodeID, Version: data.Release}
}

// AskNode calls ask with each published address of a node, until ask returns that node's ID. It reports
// whether that has happened. Several nodes may publish one load balancer.
func AskNode(serviceCert []byte, n nodewire.NodeInfo, ask func(*client.Client) (id string)) bool {
	for _, name := range slices.Sorted(maps.Keys(n.RPCInterfaces)) {
		c, err := client.Dial("https://"+n.RPCInterfaces[name].PublishedAddress,
			client.WithServiceCertificate(serviceCert), client.WithTimeout(addressTimeout), client.WithRetries(0))
		if err != nil {
			continue
		}
		id := ask(c)
		c.Close()
		if id == n.NodeID {
			return true
		}
	}
	return false
}

func askVersion(ctx context.Context, c *client.Client) ServingNode {
	var about nodewire.Version
	_, err := c.Get(ctx, "/node/version", &about)
	if err != nil {
		return ServingNode{}
	}
	var self nodewire.NodeInfo
	_, err = c.Get(ctx, "/node/network/nodes/self", &self)
	if err != nil {
		return ServingNode{Version: about.CCFVersion}
	}
	return ServingNode{ID: self.NodeID, Version: about.CCFVersion}
}

func askVersionAndBan(ctx context.Context, c *client.Client) ServingNode {
	node := askVersion(ctx, c)
	if node.ID == "" {
		return node
	}
	var metrics nodewire.Metrics
	_, _ = c.Get(ctx, "/node/metrics", &metrics) //nolint:errcheck // an interface may close this path
	node.IsBanned = metrics.Synod.AllowedToJoin != nil && !*metrics.Synod.AllowedToJoin
	return node
}
