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
	"synod/internal/store/tables"
)

// addressTimeout bounds the wait for one address. Members often reach only a load balancer.
const addressTimeout = 3 * time.Second

// ServingNode has the version "" if that is unknown.
type ServingNode struct{ Name, Version string }

// ServingNodes returns the node at c and all other trusted nodes, which include read replicas. No
// table has their versions, so it asks each of them. The other nodes have patience to respond.
func ServingNodes(ctx context.Context, c *client.Client, patience time.Duration) []ServingNode {
	id, version := askVersion(ctx, c)
	first := ServingNode{"the node at " + c.URL(), version}
	var listed nodewire.Nodes
	if _, err := c.Get(ctx, "/node/network/nodes", &listed); err != nil {
		return []ServingNode{first, {Name: "the other nodes"}}
	}
	others := slices.DeleteFunc(listed.Nodes, func(n nodewire.NodeInfo) bool {
		return n.Status != tables.NodeTrusted || n.NodeID == id
	})
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	found := make([]ServingNode, len(others))
	var asking sync.WaitGroup
	for i, n := range others {
		// Goroutine: this function waits for it.
		asking.Go(func() {
			found[i] = ServingNode{"node " + ShortID(n.NodeID), versionOf(ctx, c.ServiceCertificate(), n)}
		})
	}
	asking.Wait()
	return append(found, first)
}

// versionOf asks a node at its published addresses. If none responds, it returns the release that
// the managed service has recorded, or "".
func versionOf(ctx context.Context, serviceCert []byte, n nodewire.NodeInfo) string {
	var version string
	found := AskNode(serviceCert, n, func(c *client.Client) (id string) {
		id, version = askVersion(ctx, c)
		return id
	})
	if found {
		return version
	}
	var data struct{ Release string }
	_ = json.Unmarshal(n.NodeData, &data) // it may be anything
	return data.Release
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

// askVersion returns the ID and the version of the node at c, or "" for what it does not tell.
func askVersion(ctx context.Context, c *client.Client) (id, version string) {
	var about nodewire.Version
	if _, err := c.Get(ctx, "/node/version", &about); err != nil {
		return "", ""
	}
	var self nodewire.NodeInfo
	if _, err := c.Get(ctx, "/node/network/nodes/self", &self); err != nil {
		return "", about.CCFVersion
	}
	return self.NodeID, about.CCFVersion
}
