package ledgercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/hint"
	"synod/internal/cli/command"
	"synod/internal/node/nodewire"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
	"synod/internal/verify/ledgercheck"
)

// Pruned files lack the application's old writes. Without a snapshot from after them, a copy would verify, and
// still be of no use for a recovery. So the download brings one, and fails if it cannot.

const (
	snapshotsDir       = "snapshots"
	snapshotNameHeader = "x-ms-ccf-snapshot-name"
	// suffixUnverified marks a snapshot that the ledger has not proved yet, so that no node takes it.
	suffixUnverified = ".partial"
)

// baseSnapshot is the snapshot that a copy's pruned files need.
type baseSnapshot struct {
	prunedTo synod.SeqNo // 0 if the copy has no pruned file
	origin   synod.SeqNo // the first entry after the last recovery; 0 if it is not known
	name     ledger.SnapshotName
	path     string
	missing  error // why the service has not sent one
}

// oldest is the entry at or after which the snapshot must be. On hardware, a node refuses most from before the last recovery.
func (b *baseSnapshot) oldest() synod.SeqNo { return max(b.prunedTo, b.origin) }

func (b *baseSnapshot) isEnough() bool { return b.name.SeqNo >= b.oldest() }

// findOrigin asks where the service began. One that is not open yet has no snapshot of its own.
func (d *ledgerCopy) findOrigin(ctx context.Context) {
	var network nodewire.Network
	_, err := d.client.Get(ctx, "/node/network", &network)
	if err == nil && network.ServiceStatus == tables.ServiceOpen && network.CurrentServiceCreateTxID != nil {
		d.base.origin = network.CurrentServiceCreateTxID.SeqNo
	}
}

// findSnapshot takes the newest snapshot of the copy, or else fetches one.
func (d *ledgerCopy) findSnapshot(ctx context.Context) error {
	dir := filepath.Join(d.dir, snapshotsDir)
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, f := range files {
		name, ok := ledger.ParseSnapshotName(f.Name())
		if ok && name.Committed && name.SeqNo > d.base.name.SeqNo {
			d.base.name, d.base.path = name, filepath.Join(dir, f.Name())
		}
	}
	d.findOrigin(ctx)
	if d.base.isEnough() {
		return nil
	}
	// A node keeps the snapshot behind which it has pruned, while the newest one may go during a long transfer.
	paths := []string{"/node/snapshot"}
	var state nodewire.NodeState
	_, err = d.client.Get(ctx, "/node/state", &state)
	if err == nil && state.Retention != nil {
		name, ok := ledger.ParseSnapshotName(state.Retention.Snapshot)
		if ok {
			paths = []string{"/node/snapshot/" + name.String(), "/node/snapshot"}
		}
	}
	for _, path := range paths {
		d.base.missing = d.fetchSnapshot(ctx, path, dir)
		if d.base.missing == nil {
			break
		}
	}
	return ctx.Err()
}

func (d *ledgerCopy) fetchSnapshot(ctx context.Context, path, dir string) error {
	head, err := d.client.Do(ctx, client.Request{Path: path, Header: http.Header{"Range": {"bytes=0-1"}}})
	if err != nil {
		return err
	}
	name, ok := ledger.ParseSnapshotName(head.Header.Get(snapshotNameHeader))
	if !ok || !name.Committed || name.SeqNo < d.base.oldest() {
		return fmt.Errorf("the service offers %.100q", head.Header.Get(snapshotNameHeader))
	}
	_, length, _ := strings.Cut(head.Header.Get("content-range"), "/")
	size, err := strconv.ParseInt(length, 10, 64)
	if err != nil || size <= 0 {
		return fmt.Errorf("the content-range of %s is %.100q", name, head.Header.Get("content-range"))
	}
	partial := filepath.Join(dir, name.String()+suffixUnverified)
	err = prepareSnapshots(dir, partial)
	if err != nil {
		return err
	}
	// Some interfaces leave out the last byte of a range.
	from := remoteFile{path: path, name: name.String(), nameHeader: snapshotNameHeader, size: size, extra: 1}
	err = wholefile.InPlace(partial, os.O_RDWR, 0o600, func(f *os.File) error { return d.fillFrom(ctx, f, from) })
	if errors.As(err, new(*unsynced)) {
		err = errors.Join(err, os.Remove(partial))
	}
	if err == nil {
		d.base.name, d.base.path = name, partial
	}
	return err
}

// prepareSnapshots makes the directory, and removes what interrupted downloads have left of other snapshots.
func prepareSnapshots(dir, partial string) error {
	err := wholefile.MkdirAll(dir, 0o755)
	if err != nil {
		return err
	}
	files, err := os.ReadDir(dir)
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		whole, isPartial := strings.CutSuffix(f.Name(), suffixUnverified)
		_, isSnapshot := ledger.ParseSnapshotName(whole)
		if isPartial && isSnapshot && path != partial {
			err = errors.Join(err, os.Remove(path))
		}
	}
	return err
}

// keepSnapshot verifies the snapshot against the copy, whose ledger has these services, and gives it its name.
func (d *ledgerCopy) keepSnapshot(ctx context.Context, checker ledgercheck.Checker, services []check.Service) error {
	b := &d.base
	if !b.isEnough() {
		cause := cmp.Or(b.missing, errors.New("its horizon has moved past each snapshot during the download"))
		return hint.Add(
			fmt.Errorf("the files in %s are verified, but pruned up to entry %d, and the service has sent no snapshot with that state: %w", d.dir, b.prunedTo, cause),
			"the copy is enough for an audit, but not for a recovery. Download again, from an interface that serves snapshots")
	}
	var evidence []byte
	visit := func(e ledgercheck.Entry) error {
		evidence = e.Raw
		return nil
	}
	_, err := checker(ctx, ledgercheck.Options{Part: &ledgercheck.Part{First: b.name.Evidence, Last: b.name.Evidence}, Sparse: true, Visit: visit}, d.dir)
	if err != nil {
		return command.LedgerError(err)
	}
	if evidence == nil {
		return hint.Add(fmt.Errorf("the copy ends before entry %d, which proves the snapshot %s that its pruned files need", b.name.Evidence, b.name), "download again")
	}
	trust := snapshot.Trust{Name: b.name, Service: d.client.ServiceCertificate(), Evidence: func(synod.SeqNo) ([]byte, error) { return evidence, nil }}
	for _, s := range services {
		if s.Since.SeqNo <= b.name.SeqNo {
			trust.Service = []byte(s.Certificate)
		}
	}
	_, err = verifySnapshot(b.path, trust)
	final, isNew := strings.CutSuffix(b.path, suffixUnverified)
	switch {
	case err != nil && isNew:
		return snapshotError(errors.Join(fmt.Errorf("the service's snapshot %s: %w", b.name, err), os.Remove(b.path)), "download again, from another node")
	case err != nil:
		return snapshotError(fmt.Errorf("%s: %w", b.path, err), "move it out of the directory, and download again")
	case isNew:
		err = wholefile.Rename(b.path, final)
	}
	b.path = final
	return err
}
