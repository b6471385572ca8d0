package backupjob

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"

	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

// errByHand means that the operator's key cannot be used for connections.
var errByHand = errors.New("cannot connect to the nodes: they do not wait until a person has signed (operator.handOff). " +
	"Let a command sign (operator.command)")

// Files returns the source of a network's ledger files and snapshots: its running nodes. If no node
// runs, or if the operator's key cannot be used for connections, the files have to be on this machine.
func (r *Runner) Files(ctx context.Context, n model.Network) (nodefiles.Source, error) {
	if n.IsAttached() {
		return r.nodeFiles(n)
	}
	name := r.o.Key(n.ID)
	nodes, err := r.o.Driver.Nodes(ctx, name)
	if err != nil {
		return nil, err
	}
	runs := slices.ContainsFunc(nodes, func(n driver.Node) bool { return n.Alive })
	drv, local := r.o.Driver.(driver.Local)
	disks, enclosed := drv.(driver.Enclosed)
	switch {
	case runs && r.o.Operator.TLS() != nil:
		return r.nodeFiles(n)
	case enclosed && !runs:
		return drv.Files(name, withFiles(n, nodes)), disks.UnpackStopped(ctx, name)
	case local && !enclosed:
		return drv.Files(name, withFiles(n, nodes)), nil
	case runs:
		return nil, errByHand
	case n.Desired.RunningState == model.RunningPaused:
		return nil, &model.Error{Code: model.CodeNoNodeRuns, Message: "The network is paused, and only running nodes can send their files. Resume the network first."}
	}
	return nil, &model.Error{Code: model.CodeNoNodeRuns, Message: "No node of the network runs, and only running nodes can send their files. Retry when the network has recovered."}
}

// LedgerNow returns the same as Files. If the nodes are on this machine, the source also has the
// ledger file that the primary is still writing. Otherwise, it has the committed entries of this file.
func (r *Runner) LedgerNow(ctx context.Context, n model.Network) (nodefiles.Source, error) {
	src, err := r.Files(ctx, n)
	drv, local := r.o.Driver.(driver.Local)
	_, enclosed := drv.(driver.Enclosed)
	if nodes, ok := src.(*nodefiles.Nodes); ok && err == nil {
		if !local || enclosed || n.IsAttached() {
			return nodes.WithPrefix(), nil
		}
		src = nodes.Polled()
	}
	if err != nil || !local {
		return src, err
	}
	i := slices.IndexFunc(n.Status.Nodes, func(s model.NodeStatus) bool { return s.Role == model.RolePrimary })
	if i < 0 {
		return src, nil
	}
	dirs := drv.Files(r.o.Key(n.ID), []int{n.Status.Nodes[i].Ordinal})
	dirs.Unfinished = true
	return nodefiles.Join(src, dirs), nil
}

// AskNode reads a path of the network's node at an address, with the operator's certificate. For an attached network,
// it asks the node that serves the files, without a certificate.
func (r *Runner) AskNode(ctx context.Context, n model.Network, address, path string) ([]byte, error) {
	if n.IsAttached() {
		address = model.AddressOf(n.Desired.Attached.FilesURL)
	} else if r.o.Operator.TLS() == nil {
		return nil, errByHand
	}
	nodes, err := r.nodeFiles(n)
	if err != nil {
		return nil, err
	}
	return nodes.Ask(ctx, address, path)
}

// withFiles returns the nodes whose files on this machine have the network's data: those that take
// part in consensus, or all nodes if none is known to.
func withFiles(n model.Network, nodes []driver.Node) (ordinals []int) {
	for _, s := range n.Status.Nodes {
		here := slices.ContainsFunc(nodes, func(d driver.Node) bool { return d.Ordinal == s.Ordinal })
		if here && (s.Role == model.RolePrimary || s.Role == model.RoleBackup) {
			ordinals = append(ordinals, s.Ordinal)
		}
	}
	if len(ordinals) == 0 {
		for _, node := range nodes {
			ordinals = append(ordinals, node.Ordinal)
		}
	}
	return ordinals
}

// nodeFiles returns the source that reads from the running nodes of a network. It is kept, so that
// its connections are used again: each new one needs a signature of the operator.
func (r *Runner) nodeFiles(n model.Network) (*nodefiles.Nodes, error) {
	var member tls.Certificate
	switch {
	case !n.IsAttached():
		member = *r.o.Operator.TLS()
	case n.Desired.Attached.FilesURL == "":
		return nil, model.ErrNoFiles
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	known, pruned := r.files[n.ID.Key()], n.Status.Retention.OrZero().Pruned
	if known.nodes != nil && known.service == n.Status.ServiceCertificate {
		if pruned > known.pruned {
			known.nodes.Relist()
			r.files[n.ID.Key()] = connected{known.service, known.nodes, pruned}
		}
		return known.nodes, nil
	}
	nodes, err := nodefiles.NewNodes(nodefiles.NodesOptions{
		Service: n.Status.ServiceCertificate, Member: member, Scratch: r.o.Scratch,
		Addresses: func(ctx context.Context) ([]string, error) { return r.addresses(ctx, n.ID) },
	})
	if err != nil {
		return nil, err
	}
	if known.nodes != nil {
		known.nodes.Close()
	}
	r.files[n.ID.Key()] = connected{n.Status.ServiceCertificate, nodes, pruned}
	return nodes, nil
}

// connected is a source for the running nodes of one service.
type connected struct {
	service string // its certificate, PEM
	nodes   *nodefiles.Nodes
	pruned  uint64 // as in the status, when the source has last forgotten its list
}

// addresses returns the addresses of a network's nodes: the primary first, which has the newest files,
// then the followers, and unhealthy nodes last.
func (r *Runner) addresses(ctx context.Context, id model.NetworkID) ([]string, error) {
	n, _, err := r.o.Store.NetworkAndOperation(ctx, id)
	if err != nil {
		return nil, err
	}
	if n.IsAttached() {
		return []string{model.AddressOf(n.Desired.Attached.FilesURL)}, nil
	}
	rank := func(s model.NodeStatus) int {
		switch {
		case s.Health == model.HealthReplacement:
			return 3
		case s.Role == model.RolePrimary:
			return 0
		case s.Role == model.RoleBackup:
			return 1
		}
		return 2
	}
	nodes := slices.DeleteFunc(slices.Clone(n.Status.Nodes), func(s model.NodeStatus) bool { return s.Address == "" })
	slices.SortStableFunc(nodes, func(a, b model.NodeStatus) int { return cmp.Compare(rank(a), rank(b)) })
	all := make([]string, len(nodes))
	for i, s := range nodes {
		all[i] = s.Address
	}
	return all, nil
}
