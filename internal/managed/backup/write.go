package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/base/reboot"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
)

// About has the properties that Append writes into a manifest.
type About struct {
	Network     string
	Service     string // PEM
	Region      string
	Release     string
	LedgerType  string
	AfterReboot reboot.Choice
	Continuous  bool
	Scheduled   bool
	Now         time.Time
	// Number returns Manifest.Number, just before the manifest is written. It may be nil.
	Number func() (uint32, error)
	// Through is an entry that must be in the backup, or Create fails. A source may fall back on a node that lags.
	// For Append, it is an entry that the open service has committed, or 0 if none is known.
	Through synod.SeqNo
	// Committed is a committed signature, or 0. Append copies the entries up to it even if their file is not complete,
	// provided that the source can send them.
	Committed synod.SeqNo
	// Horizon is that of the service, or 0. Erased is how far the source has erased its files, as known before they are listed.
	Horizon synod.SeqNo
	Erased  Erased
	// Origin is the first entry after the service's last recovery or resume, or 0 if it is not known.
	Origin synod.SeqNo
	// Opening tells Append that the service has never been open, so that its ledger has no recovery shares.
	Opening bool
	// Recovering tells Append that Service is not open yet, and so has signed none of the files. Append then begins no backup.
	Recovering bool
	// Series is for a Create that cannot share the files of its base: the result of Resume, or "" for a new series.
	Series string
	// Verification says how Create verifies the new backup.
	Verification Options
	// SaveUnfinished gets the progress of that verification, and Unfinished is the last that it got. Both may be nil.
	SaveUnfinished func(*Unfinished)
	Unfinished     *Unfinished
}

// ErrNothing means that a network has no committed ledger file yet, and no piece of one.
var ErrNothing = errors.New("no committed ledger file yet: trigger a ledger chunk first (trigger_ledger_chunk)")

// Append creates a backup that shares no file, or extends it. It copies the committed ledger files that
// the backup lacks, a piece of the next one, and the source's newest snapshot if one is due. It writes the manifest after
// all files were stored and read back. After an error, the backup is as before.
func Append(ctx context.Context, st backupstore.Store, name string, src nodefiles.Source, about About) (*Manifest, error) {
	m, err := Read(ctx, st, name)
	if errors.Is(err, backupstore.ErrNotFound) {
		m = &Manifest{Name: name, CreatedAt: about.Now.UTC()}
		err = unmark(ctx, st, name, []Finding{BadFile, BadLedger, BadOrigin, BadRecovery}) // of an earlier backup with this name
	}
	if err != nil {
		return nil, err
	}
	if m.Series != "" {
		return nil, fmt.Errorf("backup %s shares its files, and cannot be extended: delete it", name)
	}
	if about.Recovering && m.Service == "" { // its manifest would name a key that has signed none of its files
		return nil, ErrNothing
	}
	before := *m
	m.forgetPieces(about.Now)
	if m.Last > 0 {
		about.Erased = Erased{} // it keeps the files that it has
	}
	_, err = m.extend(ctx, st, src, about)
	if about.Recovering && errors.Is(err, errSnapshot) { // the previous service has signed it. The opening brings a new one
		return nil, ErrNothing
	}
	// The entry that has opened the service may be in a file that is not complete yet.
	hasOpening := about.Through > 0 && m.Last >= about.Through
	noShares := about.Opening || (m.NoRecoveryShares && !hasOpening)
	if about.Recovering {
		about.Service = m.Service
	}
	outdated := noShares != m.NoRecoveryShares || (hasOpening && m.Service != about.Service)
	outdated = outdated || (hasOpening && about.Now.Before(m.UpdatedAt)) // the clock was set back
	if err == nil && (outdated || m.Open != before.Open || !slices.Equal(m.Files, before.Files)) {
		m.NoRecoveryShares = noShares
		err = m.write(ctx, st, about)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// write stores the manifest.
func (m *Manifest) write(ctx context.Context, st backupstore.Store, about About) error {
	if about.Number != nil {
		next, err := about.Number()
		if err != nil {
			return err
		}
		// next is too low if the store has failed to send other manifests. Retention would then delete this backup first.
		m.Number = max(m.Number, next)
	}
	m.Format, m.UpdatedAt, m.Scheduled, m.LedgerType = wholeFormat, about.Now.UTC(), about.Scheduled, about.LedgerType
	if m.Pruned > 0 {
		m.Format = prunedFormat
	}
	m.AfterReboot = about.AfterReboot
	m.Network, m.Service, m.Region, m.Release, m.Continuous = about.Network, about.Service, about.Region, about.Release, about.Continuous
	b, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	return st.Put(ctx, m.Name+"/"+manifestName, bytes.NewReader(b), int64(len(b)))
}

// extend stores the new files of a source, and adds them to m, but not to the manifest in the store. It
// returns the size of those that it had to send, in bytes. After an error, m is unusable.
func (m *Manifest) extend(ctx context.Context, st backupstore.Store, src nodefiles.Source, about About) (added int64, err error) {
	erased := m.Erased
	news, err := m.plan(ctx, st, src, about)
	if err != nil || len(news) == 0 {
		return 0, err
	}
	c := copier{st: st}
	for _, f := range news {
		c.totalBytes += f.SizeBytes
	}
	c.meter = progress.Begin(ctx, "copying the files", c.totalBytes)
	chunks := slices.DeleteFunc(slices.Clone(m.Files), func(f File) bool { return isSnapshot(f) || m.isPiece(f) })
	pieces := m.pieces()
	snapshot, at := m.snapshot()
	known := len(chunks)
	for _, f := range news {
		sum, err := c.put(ctx, m.key(f.path), f)
		if errors.Is(err, errSnapshot) && at >= m.oldestSnapshot(about.Origin) { // the one that it has will do
			m.Erased = erased
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("copy %s: %w", f.path, err)
		}
		switch file := (File{Path: f.path, SizeBytes: f.SizeBytes, SHA256: sum}); {
		case isSnapshot(file):
			snapshot, at = file, snapshotAt(file.Path)
		case m.isPiece(file):
			pieces = append(pieces, file)
		default:
			chunks = append(chunks, file)
		}
	}
	if len(chunks) > known { // Lock looks for new lists only with new ledger files
		if chunks, err = m.fold(ctx, st, chunks); err != nil {
			return 0, err
		}
	}
	if m.Files = slices.Concat(chunks, pieces); at > 0 {
		m.Files = append(m.Files, snapshot)
	}
	return c.sentBytes, nil
}

// plan returns the files of a source that the backup needs. It changes m as if the backup had them, but does not list them.
func (m *Manifest) plan(ctx context.Context, st backupstore.Store, src nodefiles.Source, about About) (news []item, err error) {
	chunks, err := m.planChunks(ctx, src, about.Now)
	if err != nil {
		return nil, err
	}
	piece, err := m.planPiece(ctx, src, about.Committed, about.Now)
	if err != nil {
		return nil, fmt.Errorf("find the end of the open ledger file: %w", err)
	}
	if piece != nil {
		chunks = append(chunks, *piece)
	}
	if m.Last == 0 {
		return nil, ErrNothing
	}
	for _, f := range chunks {
		news = append(news, item{path: ledgerDir + "/" + f.Name, File: f})
	}

	erases := about.Erased.SeqNo > m.Erased.SeqNo
	if erases {
		erases, err = m.hasErased(ctx, st, chunks, about.Erased.SeqNo)
	}
	if err != nil {
		return nil, err
	}
	snapshot, isNewest, err := m.planSnapshot(ctx, src, about.Origin, erases)
	if err != nil {
		return nil, err
	}
	if erases && isNewest {
		m.Erased = about.Erased
	}
	if snapshot == nil {
		return news, nil
	}
	first := item{path: snapshotDir + "/" + snapshot.Name, File: *snapshot}
	if m.Pruned > 0 && m.Series == "" && !about.Verification.opaqueSnapshots { // Create verifies more
		first.check = checkSigned(ctx, *snapshot, about.Service)
	}
	m.GrownBytes = 0
	return slices.Insert(news, 0, first), nil // the nodes soon remove an old snapshot
}

// planChunks is plan for the complete ledger files.
func (m *Manifest) planChunks(ctx context.Context, src nodefiles.Source, now time.Time) ([]nodefiles.File, error) {
	next := cmp.Or(m.Open, m.Last+1)
	all, err := src.Ledger(ctx, next)
	if err != nil {
		return nil, fmt.Errorf("list the nodes' ledger files: %w", err)
	}
	chunks, missing := nodefiles.Follow(all, next)
	if missing != 0 {
		return nil, fmt.Errorf("transaction %d is missing in the nodes' committed ledger files: a backup needs every transaction, and a node that joined from a snapshot lacks the earlier ones", missing)
	}
	if len(chunks) == 0 {
		return nil, nil
	}
	last, _ := nodefiles.CommittedChunk(chunks[len(chunks)-1].Name)
	if last.End < m.Last {
		return nil, nil // the pieces have more
	}
	m.replacePieces(next, chunks, now)
	m.Last = last.End
	for _, f := range chunks {
		n, _ := nodefiles.CommittedChunk(f.Name)
		m.Pruned = max(m.Pruned, n.Pruned)
		m.GrownBytes += f.SizeBytes
	}
	return chunks, nil
}

// item is a file to copy.
type item struct {
	path string // as in File
	nodefiles.File
	check func(*os.File) error // gets the file before the store does; it may be nil
}

// put stores a file, reads it back and compares. It returns the SHA-256 in hex.
func (c *copier) put(ctx context.Context, key string, file item) (sum string, err error) {
	trips := &trips{meter: c.meter, size: file.SizeBytes}
	sum, has := c.alreadyHas(ctx, key, file, trips)
	if has {
		trips.ended(tripsPerFile)
		return sum, nil
	}
	f, sum, err := file.OpenWithDigest(ctx, trips)
	if err != nil {
		return "", err
	}
	defer f.Close()
	if file.check != nil {
		err = file.check(f)
	}
	if err != nil {
		return "", err
	}
	trips.ended(1)
	err = c.store(ctx, key, f, File{Path: file.path, SizeBytes: file.SizeBytes, SHA256: sum}, trips)
	if err != nil {
		return "", err
	}
	trips.ended(tripsPerFile)
	return sum, nil
}

// putChecked stores r, which has the size and digest of want, and reads it back. moved gets the bytes
// of both directions.
func putChecked(ctx context.Context, st backupstore.Store, key string, r io.ReaderAt, want File, moved io.Writer) error {
	if err := st.Put(ctx, key, teeReaderAt{r, moved}, want.SizeBytes); err != nil {
		return err
	}
	same, err := want.isIn(ctx, st, key, moved)
	if err == nil && !same {
		err = fmt.Errorf("%s returned different data than it was sent: check its disk and the connection", st)
	}
	return err
}

// isIn reports whether the object with a key is this file. moved gets its bytes.
func (f File) isIn(ctx context.Context, st backupstore.Store, key string, moved io.Writer) (bool, error) {
	r, err := st.Get(ctx, key)
	if err != nil {
		return false, err
	}
	defer r.Close()
	return f.matches(ctx, r, moved)
}
