package process

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/nodefiles"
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
	own := filepath.Join(home, "ledger")
	err := takeover.ShareOpen(ctx, own, ledgerDir)
	if err == nil {
		err = takeover.Ledger(ctx, own, ledgerDir)
	}
	if err == nil && from.Backup == nil {
		err = d.mend(ctx, own, network, wasUnread(old))
	}
	if err != nil {
		return fmt.Errorf("take over the ledger: %w", err)
	}
	// Each opening adds a snapshot. The older ones go if the ledger can stand in for a damaged newest one.
	// A pruned ledger cannot.
	var oldest ledger.SnapshotName
	needed, err := snapshot.NeededIn(own)
	if err == nil && needed == 0 && nodefiles.First(own) == 1 {
		oldest, err = takeover.NewestSnapshot(snapshotDir)
	}
	if err == nil {
		err = takeover.Snapshots(ctx, filepath.Join(home, "snapshots"), snapshotDir, uint64(oldest.SeqNo))
	}
	if err == nil && from.Backup == nil {
		err = d.takeNewerSnapshot(ctx, home, network, from)
	}
	if err != nil {
		return fmt.Errorf("take over the snapshots: %w", err)
	}
	if !from.Sealed {
		return nil
	}
	return wholefile.CopyDir(ctx, filepath.Join(home, "previously_sealed"), filepath.Join(d.home(network, from.SealedBy), "sealed"))
}

// mend gives a new node's ledger the files that only other disks have, also those that an earlier restart has kept.
func (d *Driver) mend(ctx context.Context, dir, network string, suspect bool) error {
	all, err := d.ordinals(network)
	if err != nil {
		return err
	}
	var others []string
	for _, ordinal := range all {
		others = append(others, filepath.Join(d.home(network, ordinal), "ledger"))
	}
	unread := filepath.Join(filepath.Dir(d.kept(network)), unreadDir)
	homes, _ := os.ReadDir(unread) // usually there is no such directory
	for _, home := range homes {
		others = append(others, filepath.Join(unread, home.Name(), "ledger"))
	}
	return takeover.Mend(ctx, dir, append(others, d.kept(network)), suspect)
}

// takeNewerSnapshot adds the newest snapshot of the other stopped nodes. Only a primary writes snapshots, and the
// longest ledger is often a follower's, which would otherwise be read from the day on which that node joined.
func (d *Driver) takeNewerSnapshot(ctx context.Context, home, network string, from driver.Recover) error {
	nodes, err := d.Nodes(ctx, network)
	if err != nil {
		return err
	}
	var others []string
	for _, n := range nodes {
		if n.Kind == driver.KindRecover && n.Ordinal <= from.Node {
			others = nil // on hardware, a node refuses other snapshots from before the last resume
		}
		others = append(others, filepath.Join(d.home(network, n.Ordinal), "snapshots"))
	}
	return takeover.NewerSnapshot(ctx, filepath.Join(home, "snapshots"), filepath.Join(home, "ledger"), from.PreviousCertificate, others)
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
	files := committedFiles(homes.target)
	// Comparing the files delays the join. A node that replaces a single one rather fetches them afterwards.
	if free, _, ok := ledger.Space(home); !homes.restart && ok && free > 2*sizeOf(files) {
		return nil
	}
	path, ok := joinSnapshot(ctx, homes.target, spec.Join.ServiceCertificate)
	old := 0
	if ok && homes.restart {
		start, _ := ledger.ParseSnapshotName(filepath.Base(path))
		old = oldFiles(files, start.SeqNo)
	}
	if err := wholefile.Gather(ctx, filepath.Join(home, "ledger"), homes.unusedCopies(ctx, files, old)); err != nil {
		return fmt.Errorf("take over the ledger of a stopped node: %w", err)
	}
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
