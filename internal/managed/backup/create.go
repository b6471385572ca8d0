package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// rereadAfter is how long Create takes shared files with the same size and stamp for intact.
const rereadAfter = 30 * 24 * time.Hour

// Base is what Create has verified of a backup. The next backup builds on it, and on nothing that the store
// says. Whoever keeps it in the store must authenticate it.
type Base struct {
	Manifest *Manifest `json:"manifest"`
	Progress
	ReadAt time.Time `json:"read_at"` // when all files were last read from the store
	Locked Locked    `json:"locked,omitzero"`
	Stamps string    `json:"stamps,omitempty"` // digest of the files' stamps; "" if unknown
}

// Created is the result of Create.
type Created struct {
	Base
	Check       *Check
	AddedBytes  int64  // size of the files that were copied
	Unshared    error  // why the backup shares no file with its base; nil if it does, or has no base
	BadSnapshot string // why the nodes' snapshot was left out, or ""
}

// Create makes a backup and verifies it. It copies and verifies only what is new since base, which may be
// nil. If the files of base are gone or damaged, Create copies all again. The manifest is written last.
//
// After an error, [DropPartial] removes what was copied. Only one Create at a time may use a series. So base
// is of a service that the network itself has run, now or before a recovery. scratch is a directory for a copy of the new files.
func Create(ctx context.Context, st backupstore.Store, name string, src nodefiles.Source, about About, base *Base, scratch string) (*Created, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	c, err := begin(ctx, st, name, src, about, base)
	if err != nil {
		return nil, err
	}
	m, shared := c.Manifest, *c.Manifest
	m.Name, m.CreatedAt, m.Service = name, about.Now.UTC(), "" // write sets the certificate, which is the caller's own
	if m.Last > 0 && about.Horizon > m.Erased.SeqNo {
		c.AddedBytes, err = m.replacePruned(ctx, st, src, scratch)
	}
	if err != nil {
		return nil, err
	}
	if m.Pruned > shared.Pruned {
		c.Locked = Locked{} // it does not cover the new files among the earlier ones
	}
	if m.Pruned > shared.Pruned && c.Checkpoint != nil && c.Checkpoint.After.SeqNo < m.Pruned {
		c.Progress = Progress{} // only a count from the first entry on can prove a pruned file
	}
	added, err := m.extend(ctx, st, src, About{Erased: about.Erased, Origin: about.Origin})
	if err != nil {
		return nil, err
	}
	c.AddedBytes += added
	if m.Last < about.Through {
		return nil, fmt.Errorf("the nodes that respond have complete ledger files only up to transaction %d, but %d is committed: back up again", m.Last, about.Through)
	}
	objects, err := st.List(ctx, seriesDir(m.Series))
	if err != nil {
		return nil, err
	}
	if shared.Last == 0 || shared.stamps(objects) == c.Stamps {
		c.Stamps = m.stamps(objects)
	} else {
		c.Stamps = "" // a file has changed since inspect: the next backup reads all
	}
	copyBytes := max(m.SizeBytes()-shared.SizeBytes(), c.AddedBytes) // a pruned backup may be smaller than its base
	err = inScratch(scratch, func(dir string) error {
		return outlast(ctx, copyBytes, func() error { return c.verify(ctx, st, dir, about, copyBytes) })
	})
	if err != nil {
		return nil, fmt.Errorf("cannot verify the new backup: %w", err)
	}
	if err := m.ownsName(ctx, st, about.Network); err != nil {
		return nil, err
	}
	err = m.write(ctx, st, about)
	if err != nil {
		return c, err
	}
	// A repeated operation replaces its own backup, which a check may have marked in between.
	return c, unmark(ctx, st, name, []Finding{BadFile, BadLedger, BadOrigin, BadRecovery})
}

// ownsName returns an error if something else has used the name of a new backup. Networks of two servers or
// namespaces may have the same name, store and schedule.
func (m *Manifest) ownsName(ctx context.Context, st backupstore.Store, network string) error {
	const advice = "give networks with the same name different directories in the store"
	switch other, err := Read(ctx, st, m.Name); {
	case err == nil && !strings.EqualFold(other.Network, network):
		return fmt.Errorf("another network has a backup %s: %s", m.Name, advice)
	case err != nil && !errors.Is(err, backupstore.ErrNotFound):
		return err
	}
	r, err := st.Get(ctx, claim{m.Series, m.Name}.key())
	if errors.Is(err, backupstore.ErrNotFound) {
		return fmt.Errorf("backup %s was deleted while it was being made: %s", m.Name, advice)
	}
	if err != nil {
		return err
	}
	return r.Close()
}

// begin claims the series of base, or a new one. It returns the backup without its new files.
func begin(ctx context.Context, st backupstore.Store, name string, src nodefiles.Source, about About, base *Base) (*Created, error) {
	var c Created
	if base != nil && base.Manifest.Network == about.Network {
		c.Base = *base
		c.Manifest = new(*base.Manifest)
		joined := claim{c.Manifest.Series, name}
		if err := joined.put(ctx, st); err != nil {
			return nil, err
		}
		err := c.Manifest.ContinuesIn(ctx, st, src, about.Service)
		var objects []backupstore.Object
		if err == nil {
			objects, err = c.inspect(ctx, st, about.Now)
		}
		if err == nil {
			err = c.Manifest.laterOnesContinueIn(ctx, st, src, about.Service, objects)
		}
		switch {
		case err == nil:
			return &c, joined.dropStale(ctx, st)
		case !errors.Is(err, backupstore.ErrNotFound) && !errors.Is(err, ErrDamaged) && !errors.Is(err, backupstore.ErrArchived) && !errors.Is(err, ErrCut) && !errors.Is(err, ErrBehind):
			return nil, err
		}
		if errors.As(err, new(*fileError)) {
			err = errors.Join(err, RecordCheck(ctx, st, base.Manifest.Name, err))
		}
		c = Created{Unshared: errors.Join(err, joined.release(ctx, st))}
	}
	c.Manifest, c.ReadAt = &Manifest{Series: cmp.Or(about.Series, newSeries(about.Network))}, about.Now.UTC()
	return &c, claim{c.Manifest.Series, name}.put(ctx, st)
}

// inspect returns an error if the store no longer has the backup. It compares the sizes of all files, and
// the digests of those that the next backup reads anyway. It compares all digests if a stamp has changed, and
// after rereadAfter. It returns the objects of the series.
func (b *Base) inspect(ctx context.Context, st backupstore.Store, now time.Time) ([]backupstore.Object, error) {
	m := b.Manifest
	stored, err := Read(ctx, st, m.Name)
	if err != nil {
		return nil, err
	}
	if stored.Series != m.Series {
		return nil, fmt.Errorf("backup %s was replaced: %w", m.Name, backupstore.ErrNotFound)
	}
	files, _, err := m.contents(ctx, st, 1)
	if err != nil {
		return nil, err
	}
	objects, err := st.List(ctx, seriesDir(m.Series))
	if err != nil {
		return nil, err
	}
	sizes := make(map[string]int64, len(objects))
	for _, o := range objects {
		sizes[o.Key] = o.SizeBytes
	}
	if _, marked := sizes[m.key(unsharedName)]; marked {
		return nil, fmt.Errorf("backup %s: %w: a backup with its files has failed a verification or a test", m.Name, ErrDamaged)
	}
	if i := slices.IndexFunc(files, func(f File) bool { return sizes[m.key(f.Path)] != f.SizeBytes }); i >= 0 {
		return nil, m.damagedFile(files[i], fmt.Errorf("%s is missing, or has the wrong size", files[i].Path))
	}
	if stamps := m.stamps(objects); stamps != b.Stamps || now.Sub(b.ReadAt).Abs() >= rereadAfter {
		b.ReadAt, b.Stamps = now.UTC(), stamps
	} else if files, err = b.unverified(ctx, st); err != nil {
		return nil, err
	}
	meter := progress.Begin(ctx, "reading the shared files", sizeOf(nil, files))
	for _, f := range files {
		if err := m.copyFile(ctx, st, f, metered{meter}); err != nil {
			return nil, err
		}
	}
	return objects, nil
}

// stamps returns a digest of the stamps of the backup's ledger files and snapshot. objects are those of its series.
func (m *Manifest) stamps(objects []backupstore.Object) string {
	snapshot, _ := m.snapshot()
	h := sha256.New()
	for _, o := range objects {
		n, isChunk := nodefiles.CommittedChunk(path.Base(o.Key))
		// Other backups of the series may have the same entries in files that are pruned more, or less.
		isOwn := isChunk && n.End <= m.Last && n.Pruned <= m.Pruned && isErased(n, m.Erased.SeqNo)
		if isOwn || o.Key == m.key(snapshot.Path) {
			h.Write(fmt.Appendf(nil, "%q %q\n", o.Key, o.Stamp))
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// unverified returns the ledger files that a verification from the checkpoint reads.
func (b *Base) unverified(ctx context.Context, st backupstore.Store) ([]File, error) {
	from := synod.SeqNo(1)
	if b.Checkpoint != nil {
		from = b.Checkpoint.After.SeqNo + 1
	}
	files, _, err := b.Manifest.contents(ctx, st, from)
	return slices.DeleteFunc(files, isSnapshot), err
}

// verify verifies the backup from the checkpoint on, as the store has it. The digests in the manifest bind
// the earlier files to the checkpoint.
func (c *Created) verify(ctx context.Context, st backupstore.Store, dir string, about About, copyBytes int64) error {
	m := c.Manifest
	files, err := c.unverified(ctx, st)
	if err != nil {
		return err
	}
	done := c.Progress // a further attempt must find that of the base
	files, o := done.resume(files, about, copyBytes)
	c.Check, err = m.verifyIn(ctx, st, dir, files, &done, o)
	if errors.Is(err, errSnapshot) && m.Pruned > 0 {
		return fmt.Errorf("the ledger is pruned up to transaction %d, so a restore needs a snapshot: %w", m.Pruned, err)
	}
	if errors.Is(err, errSnapshot) {
		// A node's bad snapshot must not prevent the backup of its ledger, which has all data.
		c.BadSnapshot = reasonOf(m.Name, err)
		m.Files = slices.DeleteFunc(slices.Clone(m.Files), isSnapshot)
		c.Check, err = m.verifyIn(ctx, st, dir, files, &done, o)
	}
	if err != nil {
		return err
	}
	snapshot, _ := m.snapshot()
	if m.Pruned > 0 && done.Snapshot != snapshot && !o.opaqueSnapshots {
		return fmt.Errorf("the ledger is pruned up to transaction %d, and does not record %s, which a restore needs: back up again while the network serves", m.Pruned, snapshot.Path)
	}
	c.Progress = done
	m.NoRecoveryShares = c.Check.noRecoveryShares()
	return nil
}
