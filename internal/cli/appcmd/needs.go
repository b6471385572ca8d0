package appcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/base/printable"
	"synod/internal/cli/command"
	"synod/internal/node/nodewire"
	"synod/internal/script/bundle"
	"synod/internal/script/needs"
	"synod/internal/store/tables"
)

// versionTimeout bounds the wait for one address. Members often reach only a load balancer.
const versionTimeout = 3 * time.Second

// needsOf does not check the bundle, because a rollback must stay possible.
func needsOf(bundleJSON []byte) (needs.List, bundle.Subtle, error) {
	var b bundle.Bundle
	if err := json.Unmarshal(bundleJSON, &b); err != nil {
		return nil, bundle.NoSubtle, err
	}
	list, err := b.Needs()
	return list, b.Subtle(), err
}

// noteNeeds says what an application needs, for commands that ask no node.
func noteNeeds(w io.Writer, bundleJSON []byte) error {
	list, subtle, err := needsOf(bundleJSON)
	if len(list) > 0 {
		fmt.Fprintf(w, "note: %s. CCF and older nodes cannot run it\n", list)
	}
	noteSubtle(w, subtle)
	return err
}

// checkNeeds returns an error while a node serves that cannot run an application. A node whose
// version is unknown gives a warning, and so does one on which crypto.subtle is weaker.
func checkNeeds(ctx context.Context, warn io.Writer, c *client.Client, bundleJSON []byte) error {
	list, subtle, err := needsOf(bundleJSON)
	if err != nil || len(list) == 0 && subtle == bundle.NoSubtle {
		return err
	}
	var old, unknown []string
	for _, n := range servingNodes(ctx, c) {
		switch {
		case needs.Lacking(n.version):
			old = append(old, n.name+" runs "+n.version)
		case !needs.Known(n.version):
			unknown = append(unknown, n.name)
		}
	}
	if len(list) > 0 && len(old) > 0 {
		return hint.Add(fmt.Errorf("%s. But %s; nothing was proposed", list, printable.Escape(strings.Join(old, ", "))),
			"upgrade or retire these nodes, then deploy again")
	}
	if len(list) > 0 && len(unknown) > 0 {
		fmt.Fprintf(warn, "warning: %s. Cannot learn the version of %s: ask the operator. An older node would respond with 500\n",
			list, printable.Escape(strings.Join(unknown, ", ")))
	}
	warnOfSubtle(warn, subtle, old, unknown)
	return ctx.Err()
}

// servingNode has the version "" if that is unknown.
type servingNode struct{ name, version string }

// servingNodes returns the node at c and all other trusted nodes, which include read replicas. No
// table has their versions, so it asks each of them.
func servingNodes(ctx context.Context, c *client.Client) []servingNode {
	id, version := identify(ctx, c)
	first := servingNode{"the node at " + c.URL(), version}
	var listed nodewire.Nodes
	if _, err := c.Get(ctx, "/node/network/nodes", &listed); err != nil {
		return []servingNode{first, {name: "the other nodes"}}
	}
	others := slices.DeleteFunc(listed.Nodes, func(n nodewire.NodeInfo) bool {
		return n.Status != tables.NodeTrusted || n.NodeID == id
	})
	found := make([]servingNode, len(others))
	var asking sync.WaitGroup
	for i, n := range others {
		// Goroutine: this function waits for it.
		asking.Go(func() {
			found[i] = servingNode{"node " + command.ShortID(n.NodeID), versionOf(ctx, c.ServiceCertificate(), n)}
		})
	}
	asking.Wait()
	return append(found, first)
}

// versionOf asks a node at its published addresses. If none responds, it returns the release that
// the managed service has recorded, or "".
func versionOf(ctx context.Context, serviceCert []byte, n nodewire.NodeInfo) string {
	for _, name := range slices.Sorted(maps.Keys(n.RPCInterfaces)) {
		c, err := client.Dial("https://"+n.RPCInterfaces[name].PublishedAddress,
			client.WithServiceCertificate(serviceCert), client.WithTimeout(versionTimeout), client.WithRetries(0))
		if err != nil {
			continue
		}
		id, version := identify(ctx, c)
		c.Close()
		if id == n.NodeID { // several nodes may publish one load balancer
			return version
		}
	}
	var data struct{ Release string }
	_ = json.Unmarshal(n.NodeData, &data) // it may be anything
	return data.Release
}

// identify returns the ID and the version of the node at c, or "" for what it does not tell.
func identify(ctx context.Context, c *client.Client) (id, version string) {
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
