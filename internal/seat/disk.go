package seat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"synod"
	"synod/client"
	"synod/internal/store/ledger"
	snapshots "synod/internal/store/snapshot"
	"synod/internal/store/takeover"
)

// home is the directory of one node. Its number grows with each node.
type home struct {
	number int
	dir    string
}

func (d home) path(name string) string { return filepath.Join(d.dir, name) }

// certificate returns a certificate file with its key's fingerprint, or nothing if it cannot be read.
func (d home) certificate(name string) (text []byte, key string) {
	text, err := readOwn(d.path(name))
	if err != nil {
		return nil, ""
	}
	key, err = client.ServiceIDOf(text)
	if err != nil {
		return nil, ""
	}
	return text, key
}

// homes lists the nodes' directories, oldest first.
func (h *host) homes() ([]home, error) {
	entries, err := os.ReadDir(filepath.Join(h.Dir, nodesDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var all []home
	for _, e := range entries {
		number, err := strconv.Atoi(e.Name())
		if err == nil && e.IsDir() {
			all = append(all, home{number, filepath.Join(h.Dir, nodesDir, e.Name())})
		}
	}
	slices.SortFunc(all, func(a, b home) int { return cmp.Compare(a.number, b.number) })
	return all, nil
}

// stopped is the directory of a node that has ended, with the end of its ledger.
type stopped struct {
	home
	last    synod.TxID // of the last signature
	signer  string     // the key that it names
	current bool       // that is the trusted key, or one that this host's recoveries have made from it
}

// disk is what the stopped nodes have left.
type disk struct {
	homes []home
	// best has the newest ledger; nil if no ledger has a signature.
	best *stopped
	// recovered has the key that each recovery has read a ledger of, by the key that it has made.
	recovered map[string]string
}

// readDisk must not be called while a node runs.
func (h *host) readDisk() (*disk, error) {
	homes, err := h.homes()
	if err != nil {
		return nil, err
	}
	d := &disk{homes: homes, recovered: map[string]string{}}
	for _, dir := range homes {
		_, made := dir.certificate(ServiceCertificateFile)
		_, previous := dir.certificate(previousCertificateFile)
		if made != "" && previous != "" {
			d.recovered[made] = previous
		}
	}
	for _, dir := range homes {
		s := &stopped{home: dir}
		s.last, s.signer = takeover.LastSignature(dir.path(LedgerDir))
		s.current = slices.Contains(d.ancestry(s.signer), h.state.Service)
		// A recovery begins a later view. But if the host has since joined the trusted service again, it was abandoned.
		hasRejoined := s.signer == h.state.Service && d.best != nil && d.best.signer != s.signer
		if s.signer != "" && (hasRejoined || s.isNewerThan(d.best)) {
			d.best = s
		}
	}
	return d, nil
}

// isNewerThan compares as an election does. Transaction IDs alone would not do: after a restore from a backup, the
// history that members have dropped has the higher ones. Of two equal ledgers the older one stays, because a copy
// may have been interrupted.
func (s *stopped) isNewerThan(other *stopped) bool {
	if other == nil || s.current != other.current {
		return other == nil || s.current
	}
	return s.last.Compare(other.last) > 0
}

// ancestry returns a key, and those from which this host's recoveries have made it.
func (d *disk) ancestry(key string) []string {
	var keys []string
	for key != "" && !slices.Contains(keys, key) {
		keys = append(keys, key)
		key = d.recovered[key]
	}
	return keys
}

// certificateOf finds the certificate of a service key in the nodes' directories, or returns nil.
func (d *disk) certificateOf(key string) []byte {
	for _, dir := range slices.Backward(d.homes) {
		for _, name := range []string{ServiceCertificateFile, previousCertificateFile} {
			text, has := dir.certificate(name)
			if has == key {
				return text
			}
		}
	}
	return nil
}

// ledgerFiles returns those of the newest ledger, and those of other ledgers that fill its gaps.
func (d *disk) ledgerFiles() ([]ledger.Chunk, error) {
	if d.best == nil {
		return nil, nil
	}
	all, _, err := ledger.List(d.best.path(LedgerDir))
	if err != nil {
		return nil, err
	}
	others, err := takeover.Substitutes(d.best.path(LedgerDir), d.dirs(LedgerDir), false)
	for _, other := range others {
		all = append(all, other.Chunk)
	}
	slices.SortFunc(all, func(a, b ledger.Chunk) int { return cmp.Compare(a.First, b.First) })
	return all, err
}

// dirs returns a directory of each node.
func (d *disk) dirs(name string) []string {
	var dirs []string
	for _, dir := range d.homes {
		dirs = append(dirs, dir.path(name))
	}
	return dirs
}

// takeLedger gives a directory the newest ledger to recover from.
func (d *disk) takeLedger(ctx context.Context, dir home) error {
	to, from := dir.path(LedgerDir), d.best.path(LedgerDir)
	err := takeover.ShareOpen(ctx, to, from)
	if err == nil {
		err = takeover.Chunks(ctx, to, from)
	}
	if err != nil {
		return err
	}
	return takeover.Mend(ctx, to, d.dirs(LedgerDir), len(d.homes) > 1)
}

// takeSnapshot gives a directory with a copy of the newest ledger the snapshot to recover from. For a pruned ledger, that
// of its own node comes first: on hardware, a second recovery refuses even a newer one from before the first.
func (d *disk) takeSnapshot(ctx context.Context, dir home, certificate string) error {
	needed, err := snapshots.NeededIn(dir.path(LedgerDir))
	if err == nil && needed > 0 {
		err = takeover.NewerSnapshot(ctx, dir.path(SnapshotsDir), dir.path(LedgerDir), certificate, []string{d.best.path(SnapshotsDir)})
	}
	if err != nil {
		return err
	}
	return takeover.NewerSnapshot(ctx, dir.path(SnapshotsDir), dir.path(LedgerDir), certificate, d.dirs(SnapshotsDir))
}

// isNeeded reports whether a later node may need a directory. The newest one may have fetched a snapshot.
func (d *disk) isNeeded(dir home) bool {
	if dir == d.homes[len(d.homes)-1] {
		return true
	}
	if d.best == nil {
		return false
	}
	_, key := dir.certificate(ServiceCertificateFile)
	madeSigner := d.recovered[key] != "" && slices.Contains(d.ancestry(d.best.signer), key)
	return dir == d.best.home || madeSigner
}

// homeAfter returns the name that follows those of the nodes' directories.
func (h *host) homeAfter(homes []home) home {
	next := home{number: 1}
	if len(homes) > 0 {
		next.number = homes[len(homes)-1].number + 1
	}
	next.dir = filepath.Join(h.Dir, nodesDir, strconv.Itoa(next.number))
	return next
}

// newHome makes the directory of the next node, and lets fill put files of earlier nodes into it. It then removes
// the directories of failed attempts, or a node that cannot start would fill the disk. A ledger with history of its
// own stays until setAside has compared it with the service.
func (h *host) newHome(d *disk, fill func(home) error) (home, error) {
	next := h.homeAfter(d.homes)
	for _, name := range []string{LedgerDir, SnapshotsDir} {
		err := h.makeDir(next, name)
		if err != nil {
			return home{}, fmt.Errorf("make the node's directory: %w", err)
		}
	}
	err := fill(next)
	if err != nil {
		return home{}, errors.Join(err, h.removeHome(next))
	}
	ledgers := readFormer(d.homes)
	for _, l := range ledgers {
		if !d.isNeeded(l.home) && (l.isCovered(ledgers) || !l.MayHaveHistory()) {
			err = errors.Join(err, h.removeHome(l.home))
		}
	}
	// The node syncs only its own directories, and its ledger must be found after a power cut.
	files := ledger.Disk()
	return next, errors.Join(err, files.SyncDir(next.dir), files.SyncDir(filepath.Dir(next.dir)), files.SyncDir(h.Dir))
}

// removeOtherHomes frees the files of all nodes but the one that runs. setAside must have succeeded.
func (h *host) removeOtherHomes() error {
	homes, err := h.homes()
	for _, dir := range homes {
		if dir != h.node.home {
			err = errors.Join(err, h.removeHome(dir))
		}
	}
	return err
}

// hasRun reports whether one of the directories is that of a node.
func (d *disk) hasRun(id synod.NodeID) bool {
	return slices.ContainsFunc(d.homes, func(dir home) bool { return dir.nodeID() == id })
}
