package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strings"
	"time"

	"synod"
	"synod/internal/base/reboot"
	"synod/internal/base/textfile"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger"
)

const (
	manifestName  = backupstore.ManifestName
	manifestLimit = 64 << 20 // bytes; about 400,000 files
	ledgerDir     = "ledger"
	snapshotDir   = "snapshots"
	// wholeFormat is that of a backup without pruned files, which releases from 0.3.0 on read. They refuse prunedFormat.
	wholeFormat   = 2
	prunedFormat  = 3
	formatVersion = prunedFormat
)

// Manifest describes a backup and lists its files.
type Manifest struct {
	Format     int         `json:"format"` // 1 to 3
	Name       string      `json:"name"`
	Network    string      `json:"network"`
	CreatedAt  time.Time   `json:"created_at"`
	UpdatedAt  time.Time   `json:"updated_at"`
	Last       synod.SeqNo `json:"last"`                // last entry of the ledger files
	Service    string      `json:"service,omitempty"`   // certificate of the service at that time, PEM
	Region     string      `json:"region,omitempty"`    // where it may be restored; "" for anywhere
	Release    string      `json:"release,omitempty"`   // release of the nodes
	Continuous bool        `json:"continual,omitempty"` // a continuous backup, which grows with the ledger
	Scheduled  bool        `json:"scheduled,omitempty"` // made by the network's backup policy, which also deletes old ones
	Files      []File      `json:"files"`               // those that Earlier does not lead to

	// Format 1 has none of the following.

	// LedgerType is Private or Public if the nodes run synod-ledger.
	LedgerType string `json:"ledger_type,omitempty"`
	// AfterReboot is the choice of the network. Releases up to 0.3.0 do not record it.
	AfterReboot reboot.Choice `json:"after_reboot,omitempty"`
	// NoRecoveryShares: the ledger ends before the service has opened. Releases up to 0.3.0 do not record it.
	NoRecoveryShares bool `json:"no_recovery_shares,omitempty"`
	// Number is higher than in the manifests that the network has written before in this store. Unlike the times, it
	// does not depend on a clock. Releases up to 0.4.0 do not record it.
	Number uint32 `json:"number,omitempty"`

	Series  string   `json:"series,omitempty"` // has the files; "" if they are beside the manifest
	Earlier *Earlier `json:"earlier,omitempty"`
	// GrownBytes is the size of the ledger files that were added after the snapshot.
	GrownBytes int64 `json:"grown_bytes,omitempty"`

	// Open is the first entry of the ledger file that the nodes were still writing, or 0. The files from there on are
	// pieces of it. Releases up to 0.5.0 ignore this and Replaced, and take the pieces for whole files.
	Open     synod.SeqNo `json:"open,omitempty"`
	Replaced []Replaced  `json:"replaced,omitempty"`

	// Only format 3 has the following. See pruned.go.

	// Pruned is the highest entry up to which a ledger file is pruned. The snapshot is not before it.
	Pruned synod.SeqNo `json:"pruned,omitempty"`
	Erased Erased      `json:"erased,omitzero"`
}

// NewestFirst orders the backups of one network by when their manifests were written.
func NewestFirst(a, b *Manifest) int {
	return cmp.Or(cmp.Compare(b.Number, a.Number), b.UpdatedAt.Compare(a.UpdatedAt))
}

// File is one file of a backup.
type File struct {
	Path      string `json:"path"` // ledger/… or snapshots/…
	SizeBytes int64  `json:"size_bytes"`
	SHA256    string `json:"sha256"` // hex
}

// SizeBytes returns the total size of the files, in bytes. It includes those that other backups share.
func (m *Manifest) SizeBytes() int64 { return sizeOf(m.Earlier, m.Files) }

func sizeOf(earlier *Earlier, files []File) (n int64) {
	if earlier != nil {
		n = earlier.SizeBytes
	}
	for _, f := range files {
		n += f.SizeBytes
	}
	return n
}

// key returns where the store has a file of the backup.
func (m *Manifest) key(file string) string {
	if m.Series != "" {
		return seriesDir(m.Series) + file
	}
	return m.Name + "/" + file
}

// snapshot returns the newest snapshot of the backup and its sequence number, which is 0 if there is none.
func (m *Manifest) snapshot() (newest File, seqno synod.SeqNo) {
	for _, f := range m.Files {
		if at := snapshotAt(f.Path); at > seqno {
			newest, seqno = f, at
		}
	}
	return newest, seqno
}

// snapshotAt returns the sequence number in the path of a snapshot, or 0 for any other file.
func snapshotAt(file string) synod.SeqNo {
	if n, ok := ledger.ParseSnapshotName(path.Base(file)); ok {
		return n.SeqNo
	}
	return 0
}

func isSnapshot(f File) bool { return path.Dir(f.Path) == snapshotDir }

// SnapshotDue reports whether the next backup should have a newer snapshot: the ledger has grown by the
// size of this one. So all snapshots but the newest take no more space than the ledger's growth, and a
// recovery replays about as much as it loads.
func (m *Manifest) SnapshotDue() bool {
	f, _ := m.snapshot()
	return m.GrownBytes >= f.SizeBytes
}

var nameForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)

// CheckName returns an error if name is not a valid name for a backup.
func CheckName(name string) error {
	if !nameForm.MatchString(name) {
		return fmt.Errorf("invalid backup name %q: use up to 128 letters, digits, dots, hyphens and underscores, and begin with a letter or digit", name)
	}
	return nil
}

// ErrLaterFormat means that this release cannot read a manifest, which may well be intact.
var ErrLaterFormat = errors.New("use a later release")

// parseManifest decodes and checks a manifest, which may be hostile.
func parseManifest(b []byte, name string) (*Manifest, error) {
	var m Manifest
	if err := textfile.Unmarshal(b, &m); err != nil {
		return nil, fmt.Errorf("cannot read its manifest: %w", err)
	}
	if m.Format > formatVersion {
		return nil, fmt.Errorf("its manifest has format %d, but this release reads formats 1 to %d: %w", m.Format, formatVersion, ErrLaterFormat)
	}
	if m.Format < 1 {
		return nil, fmt.Errorf("its manifest has format %d, but this release reads formats 1 to %d", m.Format, formatVersion)
	}
	if m.Name != name {
		return nil, fmt.Errorf("its manifest belongs to backup %q", m.Name)
	}
	// The manifest's network decides who may download the backup.
	if m.Series != "" && (!seriesForm.MatchString(m.Series) || !strings.HasPrefix(m.Series, seriesPrefix(m.Network))) {
		return nil, fmt.Errorf("its manifest names the shared files %.100q, which are not those of its network", m.Series)
	}
	last, err := checkFiles(m.Earlier, m.Files)
	if err != nil {
		return nil, err
	}
	if m.Last != last {
		return nil, fmt.Errorf("its manifest names transaction %d as the last, but its ledger files end at %d", m.Last, last)
	}
	err = cmp.Or(m.checkPieces(), m.checkPruned(m.Files))
	if err != nil {
		return nil, err
	}
	return &m, nil
}

var digestForm = regexp.MustCompile(`^[0-9a-f]{64}$`)

// checkFiles checks the files of a manifest or a list, and returns their last entry. Each must be a
// committed ledger file or snapshot and be listed once. The ledger files must have no gaps.
func checkFiles(earlier *Earlier, files []File) (last synod.SeqNo, err error) {
	if earlier != nil {
		if !digestForm.MatchString(earlier.SHA256) {
			return 0, fmt.Errorf("its manifest names a list with the invalid digest %.100q", earlier.SHA256)
		}
		last = earlier.Last
	}
	seen := map[string]bool{}
	for _, f := range files {
		if seen[f.Path] || f.SizeBytes < 0 || len(f.SHA256) != 64 {
			return 0, fmt.Errorf("its manifest has an invalid or duplicate entry for %q", f.Path)
		}
		seen[f.Path] = true
		dir, base := path.Split(f.Path)
		switch dir {
		case ledgerDir + "/":
			n, ok := nodefiles.CommittedChunk(base)
			if !ok {
				return 0, fmt.Errorf("%q is not a committed ledger file", f.Path)
			}
			if n.Start != last+1 {
				return 0, fmt.Errorf("ledger file %q begins at transaction %d instead of %d", f.Path, n.Start, last+1)
			}
			last = n.End
		case snapshotDir + "/":
			n, ok := ledger.ParseSnapshotName(base)
			if !ok || !n.Committed {
				return 0, fmt.Errorf("%q is not a committed snapshot", f.Path)
			}
		default:
			return 0, fmt.Errorf("%q does not belong in a backup", f.Path)
		}
	}
	return last, nil
}

// Read returns the manifest of a backup. The error wraps ErrNotFound if the backup does not
// exist, and ErrDamaged if its manifest is invalid.
func Read(ctx context.Context, st backupstore.Store, name string) (*Manifest, error) {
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
