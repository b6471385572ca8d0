package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/crypto/identity"
	"synod/internal/store/check"
)

// rereadAfter is how long Create takes shared files of the right size for intact.
const rereadAfter = 30 * 24 * time.Hour

// Base is what Create has verified of a backup. The next backup builds on it, and on nothing that the store
// says. Nothing authenticates it, so it must not be kept in the store.
type Base struct {
	Manifest   *Manifest         `json:"manifest"`
	Checkpoint *check.Checkpoint `json:"checkpoint"`
	ReadAt     time.Time         `json:"read_at"` // when all files were last read from the store
	Locked     Locked            `json:"locked,omitzero"`
}

// Created is the result of Create.
type Created struct {
	Base
	Check      *Check
	AddedBytes int64 // size of the files that were copied
	Unshared   error // why the backup shares no file with its base; nil if it does, or has no base
}

// Create makes a backup and verifies it. It copies and verifies only what is new since base, which may be
// nil. If the files of base are gone or damaged, Create copies all again. The manifest is written last.
//
// After an error, [DropPartial] removes what was copied. Only one Create at a time may use a series, and base
// is its newest backup. scratch is a directory for a copy of the new ledger files.
func Create(ctx context.Context, st Store, name string, src Source, about About, base *Base, scratch string) (*Created, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	c, err := begin(ctx, st, name, src, about, base)
	if err != nil {
		return nil, err
	}
	m := c.Manifest
	m.Name, m.CreatedAt = name, about.Now.UTC()
	if c.AddedBytes, err = m.extend(ctx, st, src); err != nil {
		return nil, err
	}
	if err := c.verify(ctx, st, scratch); err != nil {
		return nil, fmt.Errorf("cannot verify the new backup: %w", err)
	}
	if err := m.ownsName(ctx, st, about.Network); err != nil {
		return nil, err
	}
	return c, m.write(ctx, st, about)
}

// ownsName returns an error if something else has used the name of a new backup. Networks of two servers or
// namespaces may have the same name, store and schedule.
func (m *Manifest) ownsName(ctx context.Context, st Store, network string) error {
	const advice = "give networks with the same name different directories in the store"
	switch other, err := Read(ctx, st, m.Name); {
	case err == nil && !strings.EqualFold(other.Network, network):
		return fmt.Errorf("another network has a backup %s: %s", m.Name, advice)
	case err != nil && !errors.Is(err, ErrNotFound):
		return err
	}
	r, err := st.Get(ctx, claim{m.Series, m.Name}.key())
	if errors.Is(err, ErrNotFound) {
		return fmt.Errorf("backup %s was deleted while it was being made: %s", m.Name, advice)
	}
	if err != nil {
		return err
	}
	return r.Close()
}

// begin claims the series of base, or a new one. It returns the backup without its new files.
func begin(ctx context.Context, st Store, name string, src Source, about About, base *Base) (*Created, error) {
	var c Created
	// A recovery may have dropped entries that the base has.
	if base != nil && base.Manifest.Network == about.Network && identity.SameKey(base.Manifest.Service, about.Service) {
		c.Base = *base
		c.Manifest = new(*base.Manifest)
		joined := claim{c.Manifest.Series, name}
		if err := joined.put(ctx, st); err != nil {
			return nil, err
		}
		err := c.continuesIn(ctx, src)
		if err == nil {
			err = c.inspect(ctx, st, about.Now)
		}
		switch {
		case err == nil:
			return &c, joined.dropStale(ctx, st)
		case !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrDamaged) && !errors.Is(err, errCut):
			return nil, err
		}
		c = Created{Unshared: errors.Join(err, joined.release(ctx, st))}
	}
	c.Manifest, c.ReadAt = &Manifest{Series: newSeries(about.Network)}, about.Now.UTC()
	return &c, claim{c.Manifest.Series, name}.put(ctx, st)
}

var errCut = errors.New("the nodes' ledger does not continue the previous backup")

// continuesIn returns errCut if a source has another file in place of the backup's last one, or ends before it.
// A sealed resume keeps the service's key, and may drop entries.
func (b *Base) continuesIn(ctx context.Context, src Source) error {
	chunks := slices.DeleteFunc(slices.Clone(b.Manifest.Files), isSnapshot)
	if len(chunks) == 0 {
		return errCut
	}
	f := chunks[len(chunks)-1]
	last, _ := committedChunk(path.Base(f.Path))
	files, err := src.Ledger(ctx, last.Start)
	if err != nil {
		return fmt.Errorf("list the nodes' ledger files: %w", err)
	}
	if len(files) == 0 {
		return errCut
	}
	// If the nodes have only later files, the verification compares them with the checkpoint.
	if first, _ := committedChunk(files[0].Name); first == last && files[0].SizeBytes == f.SizeBytes || first.Start > last.End {
		return nil
	}
	return errCut
}

// inspect returns an error if the store no longer has the backup. It compares the sizes of all files, and
// the digests of those that the next backup reads anyway. After rereadAfter, it compares all digests.
func (b *Base) inspect(ctx context.Context, st Store, now time.Time) error {
	m := b.Manifest
	stored, err := Read(ctx, st, m.Name)
	if err != nil {
		return err
	}
	if stored.Series != m.Series {
		return fmt.Errorf("backup %s was replaced: %w", m.Name, ErrNotFound)
	}
	files, _, err := m.contents(ctx, st, 1)
	if err != nil {
		return err
	}
	objects, err := st.List(ctx, seriesDir(m.Series))
	if err != nil {
		return err
	}
	there := make(map[Object]bool, len(objects))
	for _, o := range objects {
		there[o] = true
	}
	if i := slices.IndexFunc(files, func(f File) bool { return !there[Object{m.key(f.Path), f.SizeBytes}] }); i >= 0 {
		return fmt.Errorf("backup %s: %w: %s is missing, or has the wrong size", m.Name, ErrDamaged, files[i].Path)
	}
	if now.Sub(b.ReadAt) >= rereadAfter {
		b.ReadAt = now.UTC()
	} else if files, err = b.unverified(ctx, st); err != nil {
		return err
	}
	meter := progress.Begin(ctx, "reading the shared files", sizeOf(nil, files))
	for _, f := range files {
		if err := m.copyFile(ctx, st, f, metered{meter}); err != nil {
			return err
		}
	}
	return nil
}

// unverified returns the ledger files that a verification from the checkpoint reads.
func (b *Base) unverified(ctx context.Context, st Store) ([]File, error) {
	from := synod.SeqNo(1)
	if b.Checkpoint != nil {
		from = b.Checkpoint.After.SeqNo + 1
	}
	files, _, err := b.Manifest.contents(ctx, st, from)
	return slices.DeleteFunc(files, isSnapshot), err
}

// verify verifies the ledger from the checkpoint on, as the store has it. The digests in the manifest bind
// the earlier files to the checkpoint.
func (c *Created) verify(ctx context.Context, st Store, scratch string) (err error) {
	m := c.Manifest
	files, err := c.unverified(ctx, st)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(scratch, "synod-verify-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := beginDownload(dir, files); err != nil {
		return err
	}
	if err := m.download(ctx, st, files, dir); err != nil {
		return err
	}
	report, next, err := check.ContinueSparse(ctx, c.Checkpoint, filepath.Join(dir, ledgerDir))
	if err != nil {
		return m.ledgerError(ctx, err)
	}
	c.Checkpoint, c.Check = next, checkOf(m, countOf(m.Earlier, m.Files), report)
	return nil
}
