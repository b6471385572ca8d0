package core

import (
	"synod"
	"synod/app"
	"synod/internal/consensus"
)

// Locator finds the primary, and redirects clients to other nodes. Any goroutine may use it.
type Locator struct {
	self   synod.NodeID
	role   func() consensus.Role
	roster *Roster
}

// NewLocator returns the locator of the node self, whose replica reports its role.
func NewLocator(self synod.NodeID, role func() consensus.Role, roster *Roster) *Locator {
	return &Locator{self: self, role: role, roster: roster}
}

// Primary returns the current primary, if this node knows it.
func (l *Locator) Primary() (synod.NodeID, bool) {
	role := l.role()
	if role.Leading {
		return l.self, true
	}
	if role.Leader == 0 {
		return "", false
	}
	return l.roster.ByRaftID(role.Leader)
}

// RedirectToPrimary sends a client to the same interface of the primary.
func (l *Locator) RedirectToPrimary(c *app.Context, path string) error {
	primary, ok := l.Primary()
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError, "Primary unknown")
	}
	return l.RedirectToNode(c, primary, path, "Node is not primary; cannot handle write")
}

// Leads reports whether a node has the interface of a request, so that RedirectToNode can send the client there.
func (l *Locator) Leads(c *app.Context, id synod.NodeID) bool {
	info, _ := l.roster.Get(id)
	_, has := info.RPCInterfaces[c.Request.Interface]
	return has
}

// RedirectToNode sends a client to the same interface of another node. Later requests can
// lead to a different node.
func (l *Locator) RedirectToNode(c *app.Context, id synod.NodeID, path, reason string) error {
	info, ok := l.roster.Get(id)
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError, "Cannot find node info to produce redirect response for node %s", string(id))
	}
	itf, ok := info.RPCInterfaces[c.Request.Interface]
	if !ok {
		return synod.Errorf(500, synod.CodeInternalError,
			"Cannot redirect request. Received on RPC interface %s, which is not present on target node %s", c.Request.Interface, string(id))
	}
	c.SetHeader("location", "https://"+itf.PublishedAddress+path)
	return synod.Errorf(308, synod.CodeNodeCannotHandleRequest, "%s", reason)
}
