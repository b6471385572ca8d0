package observe

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// isStarting reports whether a row may belong to a node that the driver has just started, and whose
// ID it does not know yet.
func isStarting(o *plan.Observed, row nodeRow) bool {
	return slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.Alive && n.NodeID == "" && n.Ordinal == row.Data.Ordinal })
}

// claimsUsedOrdinal reports whether a node claims the ordinal of another node. Nodes choose the
// data in their rows, so it cannot be trusted.
func claimsUsedOrdinal(o *plan.Observed, row nodeRow) bool {
	return slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.NodeID != "" && n.Ordinal == row.Data.Ordinal })
}

// nodeRow is a node, with the data that this server gives its own nodes.
type nodeRow struct {
	nodewire.NodeInfo
	Data struct {
		Network string `json:"network"`
		Ordinal int    `json:"ordinal"`
		Zone    string `json:"zone"`
		Release string `json:"release"`
	} `json:"node_data"`
}

// address returns the first address that the node publishes for clients.
func (r *nodeRow) address() string {
	for _, name := range slices.Sorted(maps.Keys(r.RPCInterfaces)) {
		return r.RPCInterfaces[name].PublishedAddress
	}
	return ""
}

// readNodeRows reads the rows of nodes. The data of foreign nodes may have any form.
func readNodeRows(ctx context.Context, c *client.Client, path string) ([]nodeRow, error) {
	var out struct {
		Nodes []json.RawMessage `json:"nodes"`
	}
	if _, err := c.Get(ctx, path, &out); err != nil {
		return nil, err
	}
	all := make([]nodeRow, 0, len(out.Nodes))
	for _, text := range out.Nodes {
		var row nodeRow
		if err := json.Unmarshal(text, &row); err != nil {
			row.Data.Network = ""
		}
		all = append(all, row)
	}
	return all, nil
}

// readNetwork reads the state of the service and of its nodes.
func (w *Watcher) readNetwork(ctx context.Context, c *client.Client, o *plan.Observed) error {
	var network nodewire.Network
	if _, err := c.Get(ctx, "/node/network", &network); err != nil {
		return fmt.Errorf("network: %w", err)
	}
	var previous nodewire.PreviousIdentity
	if s := tables.ServiceStatus(network.ServiceStatus); s == tables.ServiceRecovering || s == tables.ServiceWaitingForRecoveryShares {
		if _, err := c.Get(ctx, "/node/service/previous_identity", &previous); err != nil {
			return err
		}
	}
	all, err := readNodeRows(ctx, c, "/node/network/nodes")
	if err != nil {
		return err
	}
	removable, err := readNodeRows(ctx, c, "/node/network/removable_nodes")
	if err != nil {
		return err
	}
	cert, err := identity.ParseCertPEM([]byte(network.ServiceCertificate))
	if err != nil {
		return fmt.Errorf("service %w", err)
	}
	o.Service.Key = model.ServiceKey(network.ServiceCertificate)
	o.Service.Known, o.Service.Status, o.Service.Certificate = true, tables.ServiceStatus(network.ServiceStatus), network.ServiceCertificate
	o.Service.NotBefore, o.Service.NotAfter = cert.NotBefore, cert.NotAfter
	if first := network.CurrentServiceCreateTxID; first != nil {
		o.Service.Origin = uint64(first.SeqNo)
	}
	o.Service.Recovers = previous.PreviousServiceIdentity
	matchNodes(o, w.network, all, removable)
	for i, f := range o.Foreign {
		o.Foreign[i].Kept = w.kept[f.ID]
	}
	return nil
}

// matchNodes adds the network's data to the driver's nodes. Rows without such a node become Lost if
// they belong to this server, and Foreign otherwise. A node can write anything into its own row, so
// only the driver's IDs prove that a node belongs to this server.
func matchNodes(o *plan.Observed, network string, all, removable []nodeRow) {
	for _, row := range all {
		gone := slices.ContainsFunc(removable, func(r nodeRow) bool { return r.NodeID == row.NodeID })
		i := slices.IndexFunc(o.Nodes, func(n plan.NodeView) bool { return n.NodeID == row.NodeID })
		ours, retired := strings.EqualFold(row.Data.Network, network), row.Status == tables.NodeRetired
		switch {
		case i >= 0:
			o.Nodes[i].Status, o.Nodes[i].Removable = row.Status, gone
			o.Nodes[i].Reader = o.Nodes[i].Reader || row.ReadReplica
		case ours && !retired && isStarting(o, row):
			// It may have joined after the driver was asked. The next observation shows it.
		case ours && (retired || !claimsUsedOrdinal(o, row)):
			o.Lost = append(o.Lost, plan.NodeView{
				Node:   driver.Node{Ordinal: row.Data.Ordinal, NodeID: row.NodeID, Zone: row.Data.Zone, Release: row.Data.Release, Reader: row.ReadReplica, Why: "nothing is left of it"},
				Status: row.Status, Removable: gone,
			})
		case !retired:
			o.Foreign = append(o.Foreign, plan.ForeignNode{ID: row.NodeID, Status: row.Status, Address: row.address()})
		}
	}
}

// KeepForeign records that only members can remove a foreign node.
func (w *Watcher) KeepForeign(id string) { w.kept[id] = true }
