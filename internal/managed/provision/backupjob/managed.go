package backupjob

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/client"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/node/nodewire"
)

// managedSource is the source of a network whose nodes the server runs. It acts as the operator member.
type managedSource struct {
	r *Runner
	n model.Network
}

// errByHand means that the operator's key cannot be used for connections.
var errByHand = errors.New("cannot connect to the nodes: they do not wait until a person has signed (operator.handOff). " +
	"Let a command sign (operator.command)")

func (s managedSource) nodeFiles() (*nodefiles.Nodes, error) {
	member := s.r.o.Operator.TLS()
	if member == nil {
		return nil, errByHand
	}
	return s.r.nodeFiles(s.n, *member)
}

// files returns the running nodes. If no node runs, or if the operator's key cannot be used for connections, the files
// have to be on this machine.
func (s managedSource) files(ctx context.Context) (nodefiles.Source, error) {
	name := s.r.o.Key(s.n.ID)
	nodes, err := s.r.o.Driver.Nodes(ctx, name)
	if err != nil {
		return nil, err
	}
	runs := slices.ContainsFunc(nodes, func(node driver.Node) bool { return node.Alive })
	drv, local := s.r.o.Driver.(driver.Local)
	disks, enclosed := drv.(driver.Enclosed)
	switch {
	case runs && s.r.o.Operator.TLS() != nil:
		return s.nodeFiles()
	case enclosed && !runs:
		return drv.Files(name, withFiles(s.n, nodes)), disks.UnpackStopped(ctx, name)
	case local && !enclosed:
		return drv.Files(name, withFiles(s.n, nodes)), nil
	case runs:
		return nil, errByHand
	case s.n.Desired.RunningState == model.RunningPaused:
		return nil, &model.Error{Code: model.CodeNoNodeRuns, Message: "The network is paused, and only running nodes can send their files. Resume the network first."}
	}
	return nil, &model.Error{Code: model.CodeNoNodeRuns, Message: "No node of the network runs, and only running nodes can send their files. Retry when the network has recovered."}
}

// ledgerNow has the ledger file that the primary is still writing, if the nodes are on this machine. Otherwise, it has the
// committed entries of this file.
func (s managedSource) ledgerNow(ctx context.Context) (nodefiles.Source, error) {
	src, err := s.files(ctx)
	drv, local := s.r.o.Driver.(driver.Local)
	_, enclosed := drv.(driver.Enclosed)
	if nodes, ok := src.(*nodefiles.Nodes); ok && err == nil {
		if !local || enclosed {
			return nodes.WithPrefix(), nil
		}
		src = nodes.Polled()
	}
	if err != nil || !local {
		return src, err
	}
	i := slices.IndexFunc(s.n.Status.Nodes, func(node model.NodeStatus) bool { return node.Role == model.RolePrimary })
	if i < 0 {
		return src, nil
	}
	dirs := drv.Files(s.r.o.Key(s.n.ID), []int{s.n.Status.Nodes[i].Ordinal})
	dirs.Unfinished = true
	return nodefiles.Join(src, dirs), nil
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

// addresses has the primary first, which has the newest files, then the followers, and unhealthy nodes last.
func (s managedSource) addresses() []string {
	rank := func(node model.NodeStatus) int {
		switch {
		case node.Health == model.HealthReplacement:
			return 3
		case node.Role == model.RolePrimary:
			return 0
		case node.Role == model.RoleBackup:
			return 1
		}
		return 2
	}
	nodes := slices.DeleteFunc(slices.Clone(s.n.Status.Nodes), func(node model.NodeStatus) bool { return node.Address == "" })
	slices.SortStableFunc(nodes, func(a, b model.NodeStatus) int { return cmp.Compare(rank(a), rank(b)) })
	all := make([]string, len(nodes))
	for i, node := range nodes {
		all[i] = node.Address
	}
	return all
}

func (s managedSource) askNode(ctx context.Context, address, path string) ([]byte, error) {
	nodes, err := s.nodeFiles()
	if err != nil {
		return nil, err
	}
	return nodes.Ask(ctx, address, path)
}

func (s managedSource) askService(ctx context.Context, path string, into any) bool {
	primary, ok := primaryOf(s.n)
	if !ok || !isOpen(s.n) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c, err := s.r.o.Operator.Dial(primary.Address, s.n.Status.ServiceCertificate)
	if err != nil {
		return false
	}
	defer c.Close()
	_, err = c.Get(ctx, path, into)
	return err == nil
}

func (s managedSource) readCommit(ctx context.Context) commitPoint {
	primary, ok := primaryOf(s.n)
	if !ok {
		return commitPoint{}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	at := s.r.o.Now()
	c, err := s.r.o.Operator.Dial(primary.Address, s.n.Status.ServiceCertificate)
	if err != nil {
		return commitPoint{}
	}
	defer c.Close()
	commit, err := nodewire.ReadCommit(ctx, c.Get)
	if err != nil {
		return commitPoint{}
	}
	return commitPoint{uint64(commit.SeqNo), at}
}

// rotate makes a running network end its ledger file, waits until the file is committed, and returns the commit that it
// reaches. Unless snapshotWait is zero, it first asks for a snapshot, and waits that long for it. It does nothing for
// a network without a primary, or one that is recovering.
func (s managedSource) rotate(ctx context.Context, snapshotWait time.Duration) (commitPoint, error) {
	primary, ok := primaryOf(s.n)
	if !ok || isRecovering(s.n) {
		return commitPoint{}, nil
	}
	c, err := s.r.o.Operator.Dial(primary.Address, s.n.Status.ServiceCertificate)
	if err != nil {
		return commitPoint{}, err
	}
	defer c.Close()
	src, err := s.files(ctx)
	if err != nil {
		return commitPoint{}, err
	}
	trigger := func(action string, wait time.Duration, reaches func(context.Context, nodefiles.Source, synod.SeqNo) (bool, error)) (commitPoint, error) {
		acting, cancel := context.WithTimeout(ctx, rotateTimeout)
		defer cancel()
		at := s.r.o.Now()
		tx, err := s.r.o.Operator.ActAndReport(acting, c, client.Action{Name: action})
		if err != nil {
			return commitPoint{}, err
		}
		// The list of a long ledger may take longer to arrive, so it has ctx.
		return commitPoint{uint64(tx.SeqNo), at}, await(acting, wait, func() (bool, error) { return reaches(ctx, src, tx.SeqNo) })
	}
	if snapshotWait > 0 {
		// A large state takes longer. The ledger has all data, so a snapshot only shortens a restore.
		_, err := trigger("trigger_snapshot", snapshotWait, nodefiles.SnapshotReaches)
		if errors.Is(err, errNotReady) && ctx.Err() == nil {
			s.r.o.Log.InfoContext(ctx, "the snapshot is not ready; the backup continues without it", "network", s.n.ID.Name, "err", err.Error())
		} else if err != nil {
			return commitPoint{}, err
		}
	}
	return trigger("trigger_ledger_chunk", rotateTimeout, nodefiles.LedgerReaches)
}

func (s managedSource) create(ctx context.Context, st backupstore.Store, name string, about backup.About, base *backup.Base, src nodefiles.Source) (made *backup.Created, err error) {
	about.Series, err = backup.Resume(ctx, st, name, about.Network)
	if err != nil {
		return nil, err
	}
	about.Unfinished = s.r.loadUnfinished(ctx, s.n.ID, st)
	about.SaveUnfinished = func(u *backup.Unfinished) { s.r.saveUnfinished(ctx, s.n.ID, st, u) }
	return backup.Create(ctx, st, name, src, about, base, s.r.o.Scratch)
}
