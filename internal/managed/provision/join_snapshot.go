package provision

import (
	"context"
	"crypto/tls"
	"io"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/provision/release"
	"synod/internal/store/wholefile"
)

// A node of 0.6.0 asks for a snapshot before it is trusted, and newer nodes refuse that. A virtual node catches up later,
// but a node on hardware cannot. So the server fetches the snapshot for it, with the operator's certificate. The server
// gains nothing by that: the node verifies the file, as it does any other that its host provides.

// needsSnapshotFromServer reports whether the nodes of a release may be unable to fetch their own snapshot.
func needsSnapshotFromServer(rel release.Release) bool {
	onHardware := len(rel.Allow) > 0 || rel.Machine != nil && rel.Machine.Confidential
	return onHardware && (rel.Version == "" || strings.HasPrefix(rel.Version, "synod-0.6."))
}

// snapshotFetcher returns the value of driver.Join.FetchSnapshot.
func (w *worker) snapshotFetcher(rel release.Release) func(context.Context, string) {
	operator := w.m.o.Operator.TLS()
	if operator == nil || !needsSnapshotFromServer(rel) {
		return nil
	}
	primary, service := w.seen.PrimaryAddress(), w.seen.Service.Certificate
	return func(ctx context.Context, dir string) {
		err := fetchSnapshot(ctx, dir, primary, service, *operator)
		if err != nil { // the node may need none, and else says so itself
			w.logError(ctx, "failed to fetch a snapshot for a new node", err)
		}
	}
}

// fetchSnapshot saves the primary's newest snapshot, if it has one.
func fetchSnapshot(ctx context.Context, dir, primary, service string, operator tls.Certificate) error {
	err := wholefile.MkdirAll(dir, 0o700)
	if err != nil {
		return err
	}
	nodes, err := nodefiles.NewNodes(nodefiles.NodesOptions{
		Service: service, Member: operator, Scratch: dir,
		Addresses: func(context.Context) ([]string, error) { return []string{primary}, nil },
	})
	if err != nil {
		return err
	}
	defer nodes.Close()
	newest, err := nodes.Snapshot(ctx)
	if err != nil || newest == nil {
		return err
	}
	fetched, err := newest.Open(ctx)
	if err != nil {
		return err
	}
	defer fetched.Close()
	return wholefile.WriteFunc(filepath.Join(dir, newest.Name), 0o600, func(f *os.File) error {
		_, err := io.Copy(f, io.NewSectionReader(fetched, 0, newest.SizeBytes))
		return err
	})
}
