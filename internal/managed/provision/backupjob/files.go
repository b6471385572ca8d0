package backupjob

import (
	"context"
	"crypto/tls"
	"time"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
)

// source is how the server gets the files and commits of one network: managedSource, or attachedSource.
type source interface {
	// files returns the complete ledger files and the snapshots, and ledgerNow also the end of the ledger.
	files(ctx context.Context) (nodefiles.Source, error)
	ledgerNow(ctx context.Context) (nodefiles.Source, error)
	// addresses returns those of the nodes that send files, the best one first.
	addresses() []string
	askNode(ctx context.Context, address, path string) ([]byte, error)
	// askService reads a resource of an open service, and reports whether it could.
	askService(ctx context.Context, path string, into any) bool
	// readCommit asks for the last commit. The network's status has it too, but does not say how old it is.
	readCommit(ctx context.Context) commitPoint
	// rotate returns a commit that the next call of create reaches, or zero. It waits snapshotWait for a new snapshot.
	rotate(ctx context.Context, snapshotWait time.Duration) (commitPoint, error)
	// create makes a verified backup. base may be nil.
	create(ctx context.Context, st backupstore.Store, name string, about backup.About, base *backup.Base, src nodefiles.Source) (*backup.Created, error)
}

func (r *Runner) sourceOf(n model.Network) source {
	if n.IsAttached() {
		return attachedSource{r, n}
	}
	return managedSource{r, n}
}

// Files returns the source of a network's ledger files and snapshots.
func (r *Runner) Files(ctx context.Context, n model.Network) (nodefiles.Source, error) {
	return r.sourceOf(n).files(ctx)
}

// LedgerNow is Files with the end of the ledger, which is in no complete file yet.
func (r *Runner) LedgerNow(ctx context.Context, n model.Network) (nodefiles.Source, error) {
	return r.sourceOf(n).ledgerNow(ctx)
}

// AskNode reads a path of the network's node at an address, with the operator's certificate. For an attached network,
// it asks the node that serves the files, without a certificate.
func (r *Runner) AskNode(ctx context.Context, n model.Network, address, path string) ([]byte, error) {
	return r.sourceOf(n).askNode(ctx, address, path)
}

// nodeFiles returns the source that reads from the running nodes of a network. It is kept, so that
// its connections are used again: each new one needs a signature of the operator.
func (r *Runner) nodeFiles(n model.Network, member tls.Certificate) (*nodefiles.Nodes, error) {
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

// addresses reads the network again, because a source outlives changes of its nodes.
func (r *Runner) addresses(ctx context.Context, id model.NetworkID) ([]string, error) {
	n, _, err := r.o.Store.NetworkAndOperation(ctx, id)
	if err != nil {
		return nil, err
	}
	return r.sourceOf(n).addresses(), nil
}
