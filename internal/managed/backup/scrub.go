package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"synod"
	"synod/internal/base/progress"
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
	// VerifyLedger also verifies the entries, in a directory below Scratch. Create has done that for its backups,
	// but Append has not.
	VerifyLedger bool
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

	checkpoint *ledgercheck.Checkpoint
	verified   synod.SeqNo // the last entry that was verified
	unverified []File      // the ledger files from the checkpoint on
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
func (s *Scrubber) Step(ctx context.Context, st Store, m *Manifest, now time.Time) (damage string, err error) {
	if s.name != m.Name || !s.created.Equal(m.CreatedAt) {
		s.scrubbed = scrubbed{name: m.Name, created: m.CreatedAt}
	}
	found := s.step(ctx, st, m, now)
	if errors.Is(found, ErrArchived) { // no restore can read it, so it needs a replacement too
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

func (s *Scrubber) step(ctx context.Context, st Store, m *Manifest, now time.Time) error {
	if !now.Before(s.listAt) {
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
	return s.verify(ctx, st, m)
}

// list finds the files that have to be read. Those with a wrong size come first: only reading one proves the
// damage, because a store's listing may lag.
func (s *Scrubber) list(ctx context.Context, st Store, m *Manifest, now time.Time) error {
	files, _, err := m.contents(ctx, st, 1)
	if err != nil {
		return err
	}
	objects, err := st.List(ctx, m.key(""))
	if err != nil {
		return err
	}
	byKey := make(map[string]Object, len(objects))
	for _, o := range objects {
		byKey[o.Key] = o
	}
	maps.DeleteFunc(s.Intact, func(_ fileVersion, until time.Time) bool { return !now.Before(until) })
	var suspect, unread []listedFile
	for _, f := range files {
		o := byKey[m.key(f.Path)]
		listed := listedFile{f, sha256.Sum256(fmt.Appendf(nil, "%q %q %q", o.Key, o.Stamp, f.SHA256))}
		switch {
		case o.SizeBytes != f.SizeBytes:
			suspect = append(suspect, listed)
		case s.Intact[listed.version].IsZero():
			unread = append(unread, listed)
		}
	}
	s.unread = slices.Concat(suspect, unread)
	s.listAt = now.Add(time.Duration(max(len(files), len(objects))) * listPausePerFile)
	seconds := m.SizeBytes()/rereadPerSecond + int64(len(files))
	s.rereadIn = time.Duration(min(seconds, int64(rereadAfter/time.Second))) * time.Second
	if s.VerifyLedger {
		s.unverified = slices.DeleteFunc(files, isSnapshot)
	}
	return nil
}

// verify verifies the next ledger files. A verification begins with the last file before its checkpoint.
func (s *Scrubber) verify(ctx context.Context, st Store, m *Manifest) error {
	for s.checkpoint != nil && len(s.unverified) > 0 && lastEntryOf(s.unverified[0]) <= s.checkpoint.After.SeqNo {
		s.unverified = s.unverified[1:]
	}
	count, through := 0, s.verified
	for left := int64(scrubStepBytes); left > 0 && count < len(s.unverified); count++ {
		if f := s.unverified[count]; lastEntryOf(f) > through {
			through = lastEntryOf(f)
			left -= max(f.SizeBytes, requestBytes)
		}
	}
	if through == s.verified {
		return nil
	}
	_, next, err := m.verifyFiles(ctx, st, s.checkpoint, s.unverified[:count], s.Scratch)
	if err == nil {
		s.checkpoint, s.verified = next, through
	}
	return err
}

func lastEntryOf(ledgerFile File) synod.SeqNo {
	n, _ := committedChunk(path.Base(ledgerFile.Path))
	return n.End
}
