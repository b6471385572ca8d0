package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/internal/store/ledger"
)

const (
	manifestName  = "manifest.json"
	manifestLimit = 64 << 20 // bytes; about 400,000 files
	ledgerDir     = "ledger"
	snapshotDir   = "snapshots"
	formatVersion = 1
)

// Manifest describes a backup and lists its files.
type Manifest struct {
	Format    int         `json:"format"` // 1
	Name      string      `json:"name"`
	Network   string      `json:"network"`
	CreatedAt time.Time   `json:"created_at"`
	UpdatedAt time.Time   `json:"updated_at"`
	Last      synod.SeqNo `json:"last"`                // last entry of the ledger files
	Service   string      `json:"service,omitempty"`   // certificate of the service at that time, PEM
	Region    string      `json:"region,omitempty"`    // where it may be restored; "" for anywhere
	Release   string      `json:"release,omitempty"`   // release of the nodes
	Continual bool        `json:"continual,omitempty"` // a continuous backup, which grows with the ledger
	Scheduled bool        `json:"scheduled,omitempty"` // made by the network's backup policy, which also deletes old ones
	Files     []File      `json:"files"`
}

// File is one file of a backup.
type File struct {
	Path      string `json:"path"` // ledger/… or snapshots/…
	SizeBytes int64  `json:"size_bytes"`
	SHA256    string `json:"sha256"` // hex
}

// SizeBytes returns the total size of the files, in bytes.
func (m *Manifest) SizeBytes() (n int64) {
	for _, f := range m.Files {
		n += f.SizeBytes
	}
	return n
}

var nameForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)

// CheckName returns an error if name is not a valid name for a backup.
func CheckName(name string) error {
	if !nameForm.MatchString(name) {
		return fmt.Errorf("invalid backup name %q: use up to 128 letters, digits, dots, hyphens and underscores, and begin with a letter or digit", name)
	}
	return nil
}

// parseManifest decodes and checks a manifest, which may be hostile. Each file must be a
// committed ledger file or snapshot and be listed once. The ledger files must have no gaps.
func parseManifest(b []byte, name string) (*Manifest, error) {
	var m Manifest
	if err := json.Unmarshal(b, &m); err != nil {
		return nil, fmt.Errorf("cannot read its manifest: %w", err)
	}
	if m.Format != formatVersion {
		return nil, fmt.Errorf("its manifest has format %d, but this release reads format %d", m.Format, formatVersion)
	}
	if m.Name != name {
		return nil, fmt.Errorf("its manifest belongs to backup %q", m.Name)
	}
	next := synod.SeqNo(1)
	seen := map[string]bool{}
	for _, f := range m.Files {
		if seen[f.Path] || f.SizeBytes < 0 || len(f.SHA256) != 64 {
			return nil, fmt.Errorf("its manifest has an invalid or duplicate entry for %q", f.Path)
		}
		seen[f.Path] = true
		dir, base := path.Split(f.Path)
		switch dir {
		case ledgerDir + "/":
			n, ok := committedChunk(base)
			if !ok {
				return nil, fmt.Errorf("%q is not a committed ledger file", f.Path)
			}
			if n.Start != next {
				return nil, fmt.Errorf("ledger file %q begins at entry %d instead of %d", f.Path, n.Start, next)
			}
			next = n.End + 1
		case snapshotDir + "/":
			n, ok := ledger.ParseSnapshotName(base)
			if !ok || !n.Committed {
				return nil, fmt.Errorf("%q is not a committed snapshot", f.Path)
			}
		default:
			return nil, fmt.Errorf("%q does not belong in a backup", f.Path)
		}
	}
	if m.Last != next-1 {
		return nil, fmt.Errorf("its manifest names entry %d as the last, but its ledger files end at %d", m.Last, next-1)
	}
	return &m, nil
}

// Read returns the manifest of a backup. The error wraps ErrNotFound if the backup does not
// exist, and ErrDamaged if its manifest is invalid.
func Read(ctx context.Context, st Store, name string) (*Manifest, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	r, err := st.Get(ctx, name+"/"+manifestName)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	b, err := io.ReadAll(io.LimitReader(r, manifestLimit+1))
	if err != nil {
		return nil, err
	}
	if len(b) > manifestLimit {
		return nil, fmt.Errorf("backup %s: the manifest is larger than %d bytes", name, manifestLimit)
	}
	m, err := parseManifest(b, name)
	if err != nil {
		return nil, fmt.Errorf("backup %s: %w: %w", name, ErrDamaged, err)
	}
	return m, nil
}

// List returns the manifests of all backups in a store, newest first. broken has an error for
// each backup whose manifest cannot be read.
func List(ctx context.Context, st Store) (backups []*Manifest, broken []error, err error) {
	objects, err := st.List(ctx, "")
	if err != nil {
		return nil, nil, err
	}
	for _, o := range objects {
		name, rest, _ := strings.Cut(o.Key, "/")
		if rest != manifestName {
			continue
		}
		m, err := Read(ctx, st, name)
		switch {
		case errors.Is(err, ErrNotFound): // deleted meanwhile
		case err != nil:
			broken = append(broken, err)
		default:
			backups = append(backups, m)
		}
	}
	slices.SortStableFunc(backups, func(a, b *Manifest) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return backups, broken, nil
}

// Delete removes a backup. It removes the manifest first, so that an interrupted Delete leaves
// no backup that looks complete.
func Delete(ctx context.Context, st Store, name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	objects, err := st.List(ctx, name+"/")
	if err != nil {
		return err
	}
	if len(objects) == 0 {
		return fmt.Errorf("backup %s: %w", name, ErrNotFound)
	}
	if err := st.Delete(ctx, name+"/"+manifestName); err != nil {
		return err
	}
	for _, o := range objects {
		if err := st.Delete(ctx, o.Key); err != nil {
			return err
		}
	}
	return nil
}
