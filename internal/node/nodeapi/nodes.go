package nodeapi

import (
	"errors"

	"synod"
	"synod/app"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func (n *API) nodeRoutes(a *app.App) {
	get(a, "/network/nodes", n.nodes, text{
		summary:     "All nodes of the service",
		description: "`nodes`: a list with ID, status, interfaces and data. `reader` is true for a read replica.",
		query: []parameter{
			{"status", "Pending, Trusted or Retired"},
			{"host", "host of a published address"},
			{"port", "port of a published address"},
		},
	}).ReadOnly()
	local(get(a, "/network/nodes/self", n.selfNode, text{summary: "This node"}))
	get(a, "/network/nodes/primary", n.primaryNode, text{summary: "The primary node"}).ReadOnly()
	get(a, "/network/nodes/{node_id}", n.node, text{summary: "One node"}).ReadOnly()
	route(a, "DELETE", "/network/nodes/{node_id}", n.deleteNode, text{summary: "Delete the record of a node whose retirement is committed"})
	get(a, "/network/removable_nodes", n.removableNodes, text{summary: "Nodes whose retirement is committed: operators can stop them"}).ReadOnly()
}

// nodeInfo describes the node of a row.
func (n *API) nodeInfo(tx app.Tx, id string, row tables.NodeInfo) nodewire.NodeInfo {
	written, _ := tx.VersionOfPreviousWrite(tables.Nodes, []byte(id))
	primary, known := n.Locator.Primary()
	return nodewire.NodeInfo{
		NodeID: id, Status: row.Status, RPCInterfaces: row.RPCInterfaces, NodeData: row.NodeData, LastWritten: written,
		Primary: known && string(primary) == id, ReadReplica: tx.Has(tables.NodeReaders, []byte(id)),
	}
}

func (n *API) nodes(c *app.Context) (*nodewire.Nodes, error) {
	status, byStatus := c.Query("status")
	if byStatus && status != string(tables.NodePending) && status != string(tables.NodeTrusted) && status != string(tables.NodeRetired) {
		return nil, synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Query parameter '%s' is not a valid node status", status)
	}
	host, byHost := c.Query("host")
	port, byPort := c.Query("port")
	nodes := []nodewire.NodeInfo{}
	err := tables.EachJSON(c.Tx(), tables.Nodes, func(id string, info tables.NodeInfo) bool {
		if byStatus && string(info.Status) != status {
			return true
		}
		if (byHost || byPort) && !listensAt(info, host, byHost, port, byPort) {
			return true
		}
		nodes = append(nodes, n.nodeInfo(c.Tx(), id, info))
		return true
	})
	if err != nil {
		return nil, err
	}
	return &nodewire.Nodes{Nodes: nodes}, nil
}

func listensAt(info tables.NodeInfo, host string, byHost bool, port string, byPort bool) bool {
	for _, itf := range info.RPCInterfaces {
		h, p := tables.SplitAddress(itf.PublishedAddress)
		if (!byHost || h == host) && (!byPort || p == port) {
			return true
		}
	}
	return false
}

func (n *API) node(c *app.Context) (*nodewire.NodeInfo, error) {
	return n.nodeByID(c, c.Path("node_id"))
}

func (n *API) nodeByID(c *app.Context, id string) (*nodewire.NodeInfo, error) {
	info, ok, err := tables.GetJSON[tables.NodeInfo](c.Tx(), tables.Nodes, []byte(id))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "Node not found")
	}
	return new(n.nodeInfo(c.Tx(), id, info)), nil
}

func (n *API) selfNode(c *app.Context) (*nodewire.NodeInfo, error) {
	if c.Tx().Has(tables.Nodes, []byte(n.ID.Node)) {
		return n.nodeByID(c, string(n.ID.Node))
	}
	info, err := n.Listeners.NodeInfo(n.ID, n.Platform)
	if err != nil {
		return nil, err
	}
	return &nodewire.NodeInfo{
		NodeID: string(n.ID.Node), Status: tables.NodePending, RPCInterfaces: info.RPCInterfaces, NodeData: info.NodeData, ReadReplica: n.ReadReplica,
	}, nil
}

func (n *API) primaryNode(c *app.Context) (*nodewire.NodeInfo, error) {
	primary, ok := n.Locator.Primary()
	if !ok {
		return nil, synod.Errorf(500, synod.CodeInternalError, "Primary unknown")
	}
	return n.nodeByID(c, string(primary))
}

// deleteNode removes the record of a node whose retirement is complete, as
// the committed state says. It reads the newest state, too: what is deleted twice
// makes a ledger that CCF's tools refuse.
func (n *API) deleteNode(c *app.Context) (bool, error) {
	id := c.Path("node_id")
	if !c.Tx().Has(tables.Nodes, []byte(id)) {
		return false, synod.Errorf(404, synod.CodeResourceNotFound, "No such node")
	}
	committed := n.Store.BeginCompacted()
	defer committed.Release()
	info, _, err := tables.GetJSON[tables.NodeInfo](committed, tables.Nodes, []byte(id))
	if err != nil {
		return false, err
	}
	if !n.isRemovable(committed, id, &info) {
		return false, synod.Errorf(400, synod.CodeNodeNotRetiredCommitted, "Node is not completely retired")
	}
	c.Tx().Delete(tables.Nodes, []byte(id))
	c.Tx().Delete(tables.NodeEndorsedCertificates, []byte(id))
	c.Tx().Delete(tables.NodeStarts, []byte(id))
	if c.Tx().Has(tables.NodeReaders, []byte(id)) {
		c.Tx().Delete(tables.NodeReaders, []byte(id))
	}
	return true, nil
}

// isRemovable reports whether a node's retirement is complete. On hardware, that includes its rekey.
func (n *API) isRemovable(committed *kv.Tx, id string, info *tables.NodeInfo) bool {
	return info.Status == tables.NodeRetired && info.RetiredCommitted && !n.Custody.RekeysAfter(committed, synod.NodeID(id))
}

// removableNodes lists the nodes that may be stopped and removed. Only what is
// committed counts: any primary from here on then knows that it must not count
// on them.
func (n *API) removableNodes(c *app.Context) (*nodewire.Nodes, error) {
	committed := n.Store.BeginCompacted()
	defer committed.Release()
	nodes := []nodewire.NodeInfo{}
	var failure error
	err := tables.EachJSON(c.Tx(), tables.Nodes, func(id string, _ tables.NodeInfo) bool {
		var info tables.NodeInfo
		if info, _, failure = tables.GetJSON[tables.NodeInfo](committed, tables.Nodes, []byte(id)); failure != nil {
			return false
		}
		if n.isRemovable(committed, id, &info) {
			nodes = append(nodes, n.nodeInfo(committed, id, info))
		}
		return true
	})
	if err := errors.Join(err, failure); err != nil {
		return nil, err
	}
	return &nodewire.Nodes{Nodes: nodes}, nil
}
