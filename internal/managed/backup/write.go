package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"path"
	"slices"
	"time"

	"synod"
	"synod/internal/store/ledger"
)

// About has the properties that Append writes into a manifest.
type About struct {
	Network   string
	Service   string // PEM
	Region    string
	Release   string
	Continual bool
	Scheduled bool
	Now       time.Time
}

// Progress receives the number of copied bytes, and their total.
type Progress func(done, total int64)

// ErrNothing means that a network has no committed ledger file yet. Append does not copy an
// open file, because its last entries can still be undone.
var ErrNothing = errors.New("no committed ledger file yet: trigger a ledger chunk first (trigger_ledger_chunk)")

// Append creates a backup or extends it. It copies the committed ledger files and the newest
// committed snapshot of the source, except files that the backup already has. It writes the
// manifest after all files were stored and read back. After an error, the backup is as before.
func Append(ctx context.Context, st Store, name string, src Source, about About, progress Progress) (*Manifest, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	m, err := Read(ctx, st, name)
	if errors.Is(err, ErrNotFound) {
		m, err = &Manifest{Format: formatVersion, Name: name, CreatedAt: about.Now.UTC()}, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := src.Ledger(ctx, m.Last+1)
	if err != nil {
		return nil, fmt.Errorf("list the nodes' ledger files: %w", err)
	}
	chunks, missing := follow(all, m.Last+1)
	switch {
	case missing != 0:
		return nil, fmt.Errorf("entry %d is missing in the nodes' committed ledger files: a backup needs every entry, and a node that joined from a snapshot lacks the earlier ones", missing)
	case m.Last == 0 && len(chunks) == 0:
		return nil, ErrNothing
	}
	snapshot, err := src.Snapshot(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the newest snapshot: %w", err)
	}
	files := make([]item, 0, len(chunks)+1)
	last := m.Last
	for _, f := range chunks {
		files = append(files, item{ledgerDir + "/" + f.Name, f})
		n, _ := ledger.ParseName(f.Name)
		last = n.End
	}
	if snapshot != nil && seqnoOf(snapshot) <= last && !slices.ContainsFunc(m.Files, func(f File) bool { return f.Path == snapshotDir+"/"+snapshot.Name }) {
		files = append(files, item{snapshotDir + "/" + snapshot.Name, *snapshot})
	}
	if len(files) == 0 {
		return m, nil
	}
	if err := copyAll(ctx, st, m, files, progress); err != nil {
		return nil, err
	}
	m.Last, m.UpdatedAt = last, about.Now.UTC()
	m.Network, m.Service, m.Region, m.Release, m.Continual = about.Network, about.Service, about.Region, about.Release, about.Continual
	m.Scheduled = about.Scheduled
	b, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, err
	}
	if err := st.Put(ctx, name+"/"+manifestName, bytes.NewReader(b), int64(len(b))); err != nil {
		return nil, err
	}
	return m, nil
}

// item is a file to copy.
type item struct {
	key string // relative to the backup
	SourceFile
}

// seqnoOf returns the sequence number of a snapshot, or 0 for nil.
func seqnoOf(snapshot *SourceFile) synod.SeqNo {
	if snapshot == nil {
		return 0
	}
	n, _ := ledger.ParseSnapshotName(snapshot.Name)
	return n.SeqNo
}

// committedChunk parses a file name. It returns false if this is not a committed ledger file.
func committedChunk(name string) (ledger.Name, bool) {
	n, ok := ledger.ParseName(name)
	return n, ok && n.Committed && !n.Recovery && !n.Ignored
}

// copyAll stores the files and adds them to the manifest. After an error, the manifest is
// unchanged.
func copyAll(ctx context.Context, st Store, m *Manifest, files []item, progress Progress) error {
	var done, total int64
	for _, f := range files {
		total += f.SizeBytes
	}
	added := make([]File, 0, len(files))
	for _, f := range files {
		sum, err := put(ctx, st, path.Join(m.Name, f.key), f.SourceFile)
		if err != nil {
			return fmt.Errorf("copy %s: %w", f.key, err)
		}
		added = append(added, File{Path: f.key, SizeBytes: f.SizeBytes, SHA256: sum})
		done += f.SizeBytes
		if progress != nil {
			progress(done, total)
		}
	}
	m.Files = slices.Concat(m.Files, added)
	return nil
}

// put stores a file, reads it back and compares. It returns the SHA-256 in hex.
func put(ctx context.Context, st Store, key string, file SourceFile) (sum string, err error) {
	f, err := file.Open(ctx)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sent := sha256.New()
	if _, err := io.Copy(sent, &contextReader{ctx, io.NewSectionReader(f, 0, file.SizeBytes)}); err != nil {
		return "", err
	}
	if err := st.Put(ctx, key, f, file.SizeBytes); err != nil {
		return "", err
	}
	back, n, err := hashOf(ctx, st, key)
	if err != nil {
		return "", err
	}
	if n != file.SizeBytes || !bytes.Equal(back.Sum(nil), sent.Sum(nil)) {
		return "", fmt.Errorf("%s returned different data than it was sent: check its disk and the connection", st)
	}
	return hex.EncodeToString(sent.Sum(nil)), nil
}

func hashOf(ctx context.Context, st Store, key string) (hash.Hash, int64, error) {
	r, err := st.Get(ctx, key)
	if err != nil {
		return nil, 0, err
	}
	defer r.Close()
	h := sha256.New()
	n, err := io.Copy(h, &contextReader{ctx, r})
	return h, n, err
}

// LedgerReaches reports whether a committed ledger file of a source has the entry seqno.
func LedgerReaches(ctx context.Context, src Source, seqno synod.SeqNo) (bool, error) {
	files, err := src.Ledger(ctx, seqno)
	return slices.ContainsFunc(files, func(f SourceFile) bool {
		n, ok := committedChunk(f.Name)
		return ok && n.End >= seqno
	}), err
}

// SnapshotReaches reports whether a source has a committed snapshot of the state after the entry
// seqno, or of a later one.
func SnapshotReaches(ctx context.Context, src Source, seqno synod.SeqNo) (bool, error) {
	f, err := src.Snapshot(ctx)
	return seqnoOf(f) >= seqno, err
}
