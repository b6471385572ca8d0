package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/verify/ledgercheck"
)

// Scrubbing looks for damage in a backup that nobody reads. The larger a backup is, the less often its files are
// listed and read, so that the load on the store does not grow with it.

const (
	// listPausePerFile is the time between two listings of a backup, for each of its files.
	listPausePerFile = 100 * time.Millisecond
	// scrubStepBytes is how much one step reads. It finishes the file that it has begun.
	scrubStepBytes = 16 << 20
	// requestBytes is what a file counts at least in a step, which so reads at most 256 files.
	requestBytes = 64 << 10
	// rereadPerSecond is the mean rate in bytes at which unchanged files are read again, but see rereadAfter. A
	// failing disk changes neither a size nor a stamp.
	rereadPerSecond = 4 << 10
)

// Intact has the files of a store that were read and had their digest, and the time when each is to be read again.
// The scrubbers of backups that share files use the same one, one at a time.
type Intact map[fileVersion]time.Time

// fileVersion is a digest of a file's object in the store and of its entry in the manifest.
type fileVersion [sha256.Size]byte

// Scrubber checks one backup in steps of bounded cost.
type Scrubber struct {
	Intact Intact
	// Verification, if set, also verifies the ledger and the snapshot, in a directory below Scratch. Without it, a
	// store that changes a file together with the manifest goes unnoticed.
	Verification *Options
	Scratch      string

	scrubbed
}

// scrubbed is how far a Scrubber has come with a backup.
type scrubbed struct {
	name     string
	created  time.Time
	listAt   time.Time // when the next listing is due
	rereadIn time.Duration
	unread   []listedFile

	listed   *Manifest // the backup at the last listing, until it is verified
	listedAt time.Time
	files    []File // its ledger files
	complete int    // how many of these are no pieces
	verified int    // how many of these are verified
	progress Progress
	stops    []stop // after the last complete file that is verified, and after later pieces
	settled  []File // the files of the manifest that was last verified
}

// stop is a point to which a verification can go back when pieces are replaced.
type stop struct {
	verified   int
	checkpoint *ledgercheck.Checkpoint
}

type listedFile struct {
	File
	version fileVersion
}

// Idle reports whether the scrubber has read its backup, and may list it, or another one, again.
func (s *Scrubber) Idle(now time.Time) bool { return len(s.unread) == 0 && !now.Before(s.listAt) }

// Step continues the check of a backup, or begins it if m is another backup than in the last call. The first step
// finds each file that is missing or has the wrong size. Step marks all backups that damage affects, and returns
// the reason. It does so with an error too, if the store refuses a mark.
func (s *Scrubber) Step(ctx context.Context, st backupstore.Store, m *Manifest, now time.Time) (damage string, err error) {
	if s.name != m.Name || !s.created.Equal(m.CreatedAt) {
		s.scrubbed = scrubbed{name: m.Name, created: m.CreatedAt}
	}
	found := s.step(ctx, st, m, now)
	if errors.Is(found, backupstore.ErrArchived) { // no restore can read it, so it needs a replacement too
		s.scrubbed = scrubbed{}
		return reasonOf(m.Name, found), m.Mark(ctx, st, BadFile, found)
	}
	if !errors.Is(found, ErrDamaged) {
		return "", found
	}
	s.scrubbed = scrubbed{}
	damaged, err := markDamage(ctx, st, m.Name, found)
	if !damaged {
		return "", errors.Join(fmt.Errorf("backup %s was changed or deleted during its check", m.Name), err)
	}
	return reasonOf(m.Name, found), err
}

func (s *Scrubber) step(ctx context.Context, st backupstore.Store, m *Manifest, now time.Time) error {
	// A long verification may reach the pieces of its listing when they are no longer in the store.
	reachesOldPieces := s.listed != nil && s.listed.Open != 0 && s.verified >= s.complete && now.Sub(s.listedAt) > ReplacedGrace/2
	if !now.Before(s.listAt) || reachesOldPieces {
		if err := s.list(ctx, st, m, now); err != nil {
			return err
		}
	}
	meter := progress.Begin(ctx, "reading the files", 0)
	for left := int64(scrubStepBytes); left > 0 && len(s.unread) > 0; {
		f := s.unread[0]
		if err := m.copyFile(ctx, st, f.File, metered{meter}); err != nil {
			return err
		}
		s.Intact[f.version] = now.Add(s.rereadIn)
		s.unread = s.unread[1:]
		left -= max(f.SizeBytes, requestBytes)
	}
	return s.verify(ctx, st, scrubStepBytes)
}

// list finds the files that have to be read. Those with a wrong size come first: only reading one proves the
// damage, because a store's listing may lag.
func (s *Scrubber) list(ctx context.Context, st backupstore.Store, m *Manifest, now time.Time) error {
	files, _, err := m.contents(ctx, st, 1)
	if err != nil {
		return err
	}
	objects, err := st.List(ctx, m.key(""))
	if err != nil {
		return err
	}
	byKey := make(map[string]backupstore.Object, len(objects))
	for _, o := range objects {
		byKey[o.Key] = o
	}
	maps.DeleteFunc(s.Intact, func(_ fileVersion, until time.Time) bool { return !now.Before(until) })
	var suspect, pieces, unread []listedFile
	for _, f := range files {
		o := byKey[m.key(f.Path)]
		listed := listedFile{f, sha256.Sum256(fmt.Appendf(nil, "%q %q %q", o.Key, o.Stamp, f.SHA256))}
		switch {
		case o.SizeBytes != f.SizeBytes:
			suspect = append(suspect, listed)
		case !s.Intact[listed.version].IsZero():
		case m.isPiece(f): // it does not stay for long
			pieces = append(pieces, listed)
		default:
			unread = append(unread, listed)
		}
	}
	s.unread, s.listedAt = slices.Concat(suspect, pieces, unread), now
	s.listAt = now.Add(time.Duration(max(len(files), len(objects))) * listPausePerFile)
	seconds := m.SizeBytes()/rereadPerSecond + int64(len(files))
	s.rereadIn = time.Duration(min(seconds, int64(rereadAfter/time.Second))) * time.Second
	if s.Verification != nil {
		s.planVerification(m, slices.DeleteFunc(files, isSnapshot))
	}
	return nil
}

// planVerification makes the next steps verify what is new in a backup with these ledger files.
func (s *Scrubber) planVerification(m *Manifest, files []File) {
	same := 0
	for same < min(len(files), s.verified) && files[same] == s.files[same] {
		same++
	}
	switch {
	case same == s.verified:
	case same >= s.complete:
		s.goBack(same)
	default: // the store has replaced files before the checkpoint, and their digests too
		s.verified, s.progress, s.stops, s.settled = 0, Progress{}, nil, nil
	}
	s.files, s.complete, s.listed = files, len(files)-len(m.pieces()), nil
	if s.settled == nil || s.verified < len(files) || !slices.Equal(s.settled, m.Files) {
		s.listed = m
	}
}

// goBack undoes the verification of pieces that were replaced. same is the number of files before them.
func (s *Scrubber) goBack(same int) {
	s.stops = slices.DeleteFunc(s.stops, func(p stop) bool { return p.verified > same })
	var last stop
	if len(s.stops) > 0 {
		last = s.stops[len(s.stops)-1]
	}
	s.verified, s.progress.Checkpoint, s.settled = last.verified, last.checkpoint, nil
}

// advance records that the checkpoint covers a number of files.
func (s *Scrubber) advance(verified int) {
	s.verified = verified
	s.stops = slices.DeleteFunc(s.stops, func(p stop) bool { return verified <= s.complete || p.verified == verified })
	s.stops = append(s.stops, stop{verified, s.progress.Checkpoint})
}

// verify verifies the next ledger files, and with the last of them the whole backup.
func (s *Scrubber) verify(ctx context.Context, st backupstore.Store, stepBytes int64) error {
	m := s.listed
	if m == nil || s.Verification == nil {
		return nil
	}
	end, most := s.verified, len(s.files)
	if s.verified < s.complete { // the checkpoint after these files outlasts the pieces
		most = s.complete
	}
	for left := stepBytes; left > 0 && end < most; end++ {
		left -= max(s.files[end].SizeBytes, requestBytes)
	}
	files := s.files[max(s.verified-1, 0):end] // a checkpoint is before the last file that it covers
	return inScratch(s.Scratch, func(dir string) error {
		if end < len(s.files) {
			// An earlier identity may have signed this part. The trusted key covers it in the last step.
			report, err := m.verifyLedger(ctx, st, dir, files, s.progress.Checkpoint, Options{WithoutKey: true, Sparse: true, moreFiles: true})
			if err == nil {
				s.progress.Checkpoint = report.Checkpoint
				s.advance(end)
			}
			return err
		}
		_, err := m.verifyIn(ctx, st, dir, files, &s.progress, *s.Verification)
		if err == nil {
			s.advance(end)
			s.settled, s.listed = m.Files, nil
		}
		return AsDamage(m.Name, err)
	})
}
