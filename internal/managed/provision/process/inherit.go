package process

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/provision/driver"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/takeover"
	"synod/internal/store/wholefile"
)

// After a restart all nodes are new, and the files of the stopped ones stay until the service is open. The disk
// may have no room for both. So each new node gets hard links to the committed files of a stopped one.

// takeOver gives a node the files to recover from.
func (d *Driver) takeOver(ctx context.Context, home, network string, from driver.Recover) error {
	old := d.home(network, from.Node)
	ledgerDir, snapshotDir := filepath.Join(old, "ledger"), filepath.Join(old, "snapshots")
	if from.Backup != nil {
		ledgerDir, snapshotDir = from.Backup.Ledger, from.Backup.Snapshots
	}
	if err := takeover.Ledger(ctx, filepath.Join(home, "ledger"), ledgerDir); err != nil {
		return fmt.Errorf("take over the ledger: %w", err)
	}
	// Each opening adds a snapshot. The older ones go if the ledger can stand in for a damaged newest one.
	var oldest ledger.SnapshotName
	var err error
	if backup.First(ledgerDir) == 1 {
		oldest, err = takeover.NewestSnapshot(snapshotDir)
	}
	if err == nil {
		err = takeover.Snapshots(ctx, filepath.Join(home, "snapshots"), snapshotDir, uint64(oldest.SeqNo))
	}
	if err != nil {
		return fmt.Errorf("take over the snapshots: %w", err)
	}
	if !from.Sealed {
		return nil
	}
	return wholefile.CopyDir(ctx, filepath.Join(home, "previously_sealed"), filepath.Join(d.home(network, from.SealedBy), "sealed"))
}

// prepareJoin gives a joining node the files that it need not fetch.
func (d *Driver) prepareJoin(ctx context.Context, home string, config object, spec driver.NodeSpec) error {
	if spec.Join.History != nil {
		return d.lend(ctx, home, spec.Network, *spec.Join.History)
	}
	if d.o.Launcher != nil {
		return nil // nobody can read the disk of the node that it joins
	}
	homes, err := d.homesAround(ctx, home, spec)
	if err != nil || homes.target == "" || len(homes.stopped) == 0 {
		return err
	}
	names, size := committedFiles(homes.target)
	// Comparing the files delays the join. A node that replaces a single one rather fetches them afterwards.
	if free, _, ok := ledger.Space(home); !homes.restart && ok && free > 2*size {
		return nil
	}
	if err := wholefile.Gather(ctx, filepath.Join(home, "ledger"), homes.unusedCopies(ctx, names, size)); err != nil {
		return fmt.Errorf("take over the ledger of a stopped node: %w", err)
	}
	path, ok := joinSnapshot(ctx, homes.target, spec.Join.ServiceCertificate)
	if !ok {
		return ctx.Err() // a node that has not got all its files must not start
	}
	join := spec.Join.Config()
	join["fetch_recent_snapshot"] = false
	if command, ok := config["command"].(object); ok {
		command["join"] = join
	}
	return wholefile.Gather(ctx, filepath.Join(home, "snapshots"), []wholefile.Source{{Path: path, Immutable: true}})
}

// otherHomes are the directories of the nodes beside one that joins.
type otherHomes struct {
	target           string // of the node that it joins; "" if that has ended
	running, stopped []string
	restart          bool // the target has recovered the service, and nodes from before still have their files
}

func (d *Driver) homesAround(ctx context.Context, own string, spec driver.NodeSpec) (otherHomes, error) {
	var homes otherHomes
	nodes, err := d.Nodes(ctx, spec.Network)
	for _, n := range nodes {
		home := d.home(spec.Network, n.Ordinal)
		switch {
		case n.Alive:
			homes.running = append(homes.running, home)
			if cmp.Or(n.JoinAddress, n.Address) == spec.Join.Target {
				homes.target = home
				homes.restart = n.Kind == driver.KindRecover && len(homes.stopped) > 0
			}
		case home != own && !wasUnread(home): // users may try to repair the files that could not be read
			homes.stopped = append(homes.stopped, home)
		}
	}
	return homes, err
}

// committedFiles lists a node's committed ledger files from the oldest on, up to the first gap. It returns
// their paths in the node's directory, and their size. A joining node fetches what cannot be listed.
func committedFiles(home string) (paths []string, size int64) {
	entries, err := os.ReadDir(filepath.Join(home, "ledger"))
	if err != nil {
		return nil, 0
	}
	var names []ledger.Name
	for _, e := range entries {
		if n, ok := ledger.ParseName(e.Name()); ok && n.Committed && !n.Recovery && !n.Ignored {
			names = append(names, n)
		}
	}
	slices.SortFunc(names, func(a, b ledger.Name) int { return cmp.Compare(a.Start, b.Start) })
	for i, n := range names {
		path := filepath.Join("ledger", n.String())
		info, err := os.Stat(filepath.Join(home, path))
		if err != nil || (i > 0 && n.Start != names[i-1].End+1) {
			break
		}
		paths = append(paths, path)
		size += info.Size()
	}
	return paths, size
}

// unusedCopies finds for each of the target's files a stopped node's copy that no running node has, so that
// every replica keeps a copy of its own. The content must be the target's: the stopped node's may be damaged, or
// from before a recovery. The result ends at the first file without such a copy, because a node cannot join
// with a gap after its snapshot.
func (h otherHomes) unusedCopies(ctx context.Context, names []string, size int64) (files []wholefile.Source) {
	meter := progress.Begin(ctx, "comparing ledger files", size)
	for _, name := range names {
		i := slices.IndexFunc(h.stopped, func(home string) bool {
			return h.unused(home, name) && sameContent(filepath.Join(home, name), filepath.Join(h.target, name), meter)
		})
		if i < 0 || ctx.Err() != nil {
			break
		}
		files = append(files, wholefile.Source{Path: filepath.Join(h.stopped[i], name), Immutable: true})
	}
	return files
}

// unused reports whether a stopped node has a file that it shares with no running node.
func (h otherHomes) unused(stopped, name string) bool {
	info, err := os.Lstat(filepath.Join(stopped, name))
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	return !slices.ContainsFunc(h.running, func(home string) bool {
		other, err := os.Stat(filepath.Join(home, name))
		return err == nil && os.SameFile(info, other)
	})
}

// sameContent reports whether two files can be read, and are equal.
func sameContent(a, b string, meter *progress.Meter) bool {
	first, err := os.Open(filepath.Clean(a))
	if err != nil {
		return false
	}
	defer first.Close() //nolint:errcheck // only read
	second, err := os.Open(filepath.Clean(b))
	if err != nil {
		return false
	}
	defer second.Close() //nolint:errcheck // only read
	const step = 256 << 10
	x, y := make([]byte, step), make([]byte, step)
	for at := int64(0); ; at += step {
		n, errX := first.ReadAt(x, at)
		m, errY := second.ReadAt(y, at)
		meter.Add(int64(n))
		if !bytes.Equal(x[:n], y[:m]) {
			return false
		}
		if errX != nil || errY != nil {
			return errors.Is(errX, io.EOF) && errors.Is(errY, io.EOF)
		}
	}
}

// joinSnapshot returns the file that a joining node would fetch from the node in the directory target. Nodes can
// share it, because each has the ledger too. ok is false unless it is valid: a node that finds only a damaged
// snapshot in its directory does not start.
func joinSnapshot(ctx context.Context, target, service string) (path string, ok bool) {
	name, err := takeover.NewestSnapshot(filepath.Join(target, "snapshots"))
	if err != nil || !name.Committed {
		return "", false
	}
	path = filepath.Join(target, "snapshots", name.String())
	f, err := os.Open(filepath.Clean(path))
	if err != nil {
		return "", false
	}
	defer f.Close() //nolint:errcheck // only read
	info, err := f.Stat()
	if err != nil {
		return "", false
	}
	signedBy := func(certificate []byte) bool {
		file := progress.Begin(ctx, "verifying the snapshot", info.Size()).ReaderAt(f)
		_, err := snapshot.Verify(file, info.Size(), snapshot.Trust{Service: certificate, Name: name})
		return err == nil
	}
	previous, recovered := (&look{}).read(filepath.Join(target, "previous_cert.pem"))
	return path, signedBy([]byte(service)) || (recovered && signedBy(previous))
}
