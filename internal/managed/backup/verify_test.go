package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit/tier"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/snapshot"
)

// released is a copy of a backup that a release has made. The tests change it as a hostile store would: with
// matching digests.
type released struct {
	*Manifest
	t    *testing.T
	st   backupstore.Store
	keys Options
}

func newReleased(t *testing.T, release string) *released {
	t.Helper()
	b, root := &released{t: t}, t.TempDir()
	b.must(os.CopyFS(root, os.DirFS("../../../e2e/managed/testdata/release-"+release+"/data/backups")))
	st, err := backupstore.OpenDir(root)
	b.must(err)
	all, _, err := List(t.Context(), st)
	b.must(err)
	b.st, b.Manifest = st, all[0].Manifest
	b.keys.Trusted, err = trusted.ParseList([]byte(b.Service))
	b.must(err)
	return b
}

func (b *released) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *released) content(f File) []byte { return get(b.t, b.st, b.key(f.Path)) }

func (b *released) add(file string, content []byte) {
	store(b.t, b.st, b.key(file), content)
	b.Files = append(b.Files, File{Path: file, SizeBytes: int64(len(content)), SHA256: sha256hex.Sum(content)})
}

// takeSnapshot removes the snapshot from the manifest.
func (b *released) takeSnapshot() (file string, content []byte) {
	f, _ := b.snapshot()
	b.Files = slices.DeleteFunc(b.Files, isSnapshot)
	return f.Path, b.content(f)
}

// cut removes the last ledger files from the manifest.
func (b *released) cut(files int) {
	name, content := b.takeSnapshot()
	b.Files = b.Files[:len(b.Files)-files]
	b.add(name, content)
}

// save writes the manifest, and returns a copy.
func (b *released) save() *Manifest {
	last, err := checkFiles(nil, b.Files)
	b.must(err)
	b.Last = last
	text, err := json.Marshal(b.Manifest)
	b.must(err)
	store(b.t, b.st, b.Name+"/"+manifestName, text)
	m, err := Read(b.t.Context(), b.st, b.Name)
	b.must(err)
	return m
}

func (b *released) verify(o Options) (*Check, error) {
	return Verify(b.t.Context(), b.st, b.save().Name, b.t.TempDir(), o)
}

func TestBackupIsVerifiedOnlyWithItsKey(t *testing.T) {
	t.Parallel()
	for release, another := range map[string]string{"0.1.0": "0.2.0", "0.2.0": "0.3.0", "0.3.0": "0.1.0"} {
		b, other := newReleased(t, release), newReleased(t, another)
		found, err := b.verify(Options{Trusted: slices.Concat(other.keys.Trusted, b.keys.Trusted)})
		if err != nil || *found.Trusted != b.keys.Trusted.String() || len(found.Warnings) > 0 {
			t.Errorf("%s, with a list: got %+v, %v, want its key", release, found, err)
		}
		found, err = b.verify(Options{WithoutKey: true})
		if err != nil || found.Trusted != nil || strings.Contains(found.Verdict(), "verified") {
			t.Errorf("%s, without a key: got %+v, %v", release, found, err)
		}
		if _, err := b.verify(other.keys); !errors.Is(err, ErrUnexpected) || errors.Is(err, ErrDamaged) {
			t.Errorf("%s, with another key: got %v, want a refusal that is no damage", release, err)
		}
		if _, err := b.verify(Options{}); !errors.Is(err, trusted.ErrEmpty) {
			t.Errorf("%s, without options: got %v", release, err)
		}
	}
}

func TestAlteredBackupIsRefusedByEachCheck(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, alter := range map[string]func(b, other *released){
		"another service's files": func(b, other *released) {
			b.Files = nil
			for _, f := range other.Files {
				b.add(f.Path, other.content(f))
			}
		},
		"another service's snapshot": func(b, other *released) {
			b.takeSnapshot()
			b.add(other.takeSnapshot())
		},
		"a snapshot of zeros": func(b, _ *released) {
			file, content := b.takeSnapshot()
			b.add(file, make([]byte, len(content)))
		},
		"a changed snapshot": func(b, _ *released) {
			file, content := b.takeSnapshot()
			content[len(content)/2] ^= 1
			b.add(file, content)
		},
		"a renamed snapshot": func(b, _ *released) {
			_, content := b.takeSnapshot()
			b.add("snapshots/snapshot_28_99.committed", content)
		},
		"a second snapshot":           func(b, _ *released) { b.add("snapshots/snapshot_8_9.committed", []byte("junk")) },
		"a snapshot after the ledger": func(b, _ *released) { b.cut(2) },
		"a changed first file": func(b, _ *released) {
			first, rest := b.Files[0], b.Files[1:]
			b.Files = nil
			b.add(first.Path, bytes.Replace(b.content(first), []byte("function"), []byte("Function"), 1))
			b.Files = append(b.Files, rest...)
		},
		"an unsigned end": func(b, _ *released) {
			b.takeSnapshot()
			last := b.Files[len(b.Files)-1]
			b.Files = b.Files[:len(b.Files)-1]
			b.add(last.Path, bytes.ReplaceAll(b.content(last), []byte("ccf.internal."), []byte("ccf.external.")))
		},
	} {
		b := newReleased(t, "0.3.0")
		scrubber := Scrubber{Intact: Intact{}, Verification: &b.keys, Scratch: t.TempDir()}
		if damage, err := scrubber.Step(t.Context(), b.st, b.save(), about.Now); damage != "" || err != nil {
			t.Fatalf("the true backup: got %q, %v", damage, err)
		}
		alter(b, newReleased(t, "0.2.0"))
		for use, o := range map[string]Options{"key": b.keys, "no key": {WithoutKey: true}, "restore": {Trusted: b.keys.Trusted, Sparse: true, ForRestore: true}} {
			if _, err := b.verify(o); !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrUnexpected) {
				t.Errorf("%s, %s: got %v, want a refusal", name, use, err)
			}
		}
		if damage, err := scrubber.Step(t.Context(), b.st, b.save(), about.Now.Add(time.Hour)); damage == "" || err != nil {
			t.Errorf("%s, scrubber: got no damage, and %v", name, err)
		}
	}
}

func TestSnapshotWithoutItsEvidenceGivesAWarning(t *testing.T) {
	t.Parallel()
	b := newReleased(t, "0.3.0")
	b.cut(1)
	if found, err := b.verify(b.keys); err != nil || !strings.Contains(strings.Join(found.Warnings, ""), "lacks its evidence") {
		t.Errorf("got %+v, %v, want a warning", found, err)
	}
}

func TestSnapshotMustMatchBothEntriesOfTheLedger(t *testing.T) {
	t.Parallel()
	b, dir := newReleased(t, "0.3.0"), t.TempDir()
	_, err := Fetch(t.Context(), b.st, b.Name, dir, b.keys)
	b.must(err)
	entries, err := b.readEntries(t.Context(), b.st, dir, nil, 27, 28, 29)
	b.must(err)
	f, _ := b.snapshot()
	trust := snapshot.Trust{Service: []byte(b.Service)}
	if _, err := matchSnapshot(t.Context(), dir, f, trust, entries[27], entries[29]); err == nil {
		t.Error("the snapshot of a fork was accepted")
	}
	entries[29].Raw = entries[27].Raw
	if _, err := matchSnapshot(t.Context(), dir, f, trust, entries[28], entries[29]); !errors.Is(err, snapshot.ErrEvidence) {
		t.Errorf("with other evidence: got %v", err)
	}
}

// A backup that was made during a recovery names the next service.
func TestManifestMayOnlyNameATrustedService(t *testing.T) {
	t.Parallel()
	b, next := newReleased(t, "0.3.0"), newReleased(t, "0.2.0")
	own := b.Service
	b.Service = next.Service
	if _, err := b.verify(b.keys); !errors.Is(err, ErrUnexpected) {
		t.Errorf("got %v, want a refusal", err)
	}
	if found, err := b.verify(Options{Trusted: slices.Concat(b.keys.Trusted, next.keys.Trusted)}); err != nil || len(found.Warnings) != 1 {
		t.Errorf("with both keys: got %+v, %v, want a warning", found, err)
	}
	if _, err := b.verify(Options{WithoutKey: true, ForRestore: true}); err != nil {
		t.Errorf("restore on a new machine: %v", err)
	}
	b.Service = own + next.Service
	if _, err := b.verify(b.keys); !errors.Is(err, ErrDamaged) {
		t.Errorf("with a second certificate: got %v", err)
	}
}

func TestCreateRefusesAnotherServiceAndLeavesOutABadSnapshot(t *testing.T) {
	t.Parallel()
	b, other, dir := newReleased(t, "0.3.0"), newReleased(t, "0.2.0"), t.TempDir()
	for _, f := range b.Files {
		content := b.content(f)
		if isSnapshot(f) {
			clear(content)
		}
		b.must(os.WriteFile(filepath.Join(dir, path.Base(f.Path)), content, 0o600))
	}
	st, src := newMemory(), nodefiles.Dirs{Ledgers: []string{dir}, Snapshots: []string{dir}}
	if _, err := Create(t.Context(), st, "a", src, About{Verification: other.keys}, nil, t.TempDir()); !errors.Is(err, ErrUnexpected) {
		t.Errorf("got %v, want a refusal", err)
	}
	made, err := Create(t.Context(), st, "b", src, About{Verification: b.keys}, nil, t.TempDir())
	b.must(err)
	if _, err := Verify(t.Context(), st, "b", t.TempDir(), b.keys); err != nil || made.BadSnapshot == "" {
		t.Errorf("got %v and %q, want a good backup and the snapshot's fault", err, made.BadSnapshot)
	}
}

// The first files of CCF's ledger are signed by the identities before its recoveries.
func TestScrubberVerifiesALongLedgerInSteps(t *testing.T) {
	t.Parallel()
	st, names := newMemory(), committedNames(t)
	m, err := Append(t.Context(), st, "live", source(t, names...), about)
	if err != nil {
		t.Fatal(err)
	}
	for certificate, want := range map[string]error{nodefiles.OpenService(t.Context(), ccfLedger): nil, newEntryFiles(t).about.Service: ErrDamaged} {
		keys, err := trusted.ParseList([]byte(certificate))
		s := Scrubber{Verification: &Options{Trusted: keys}, Scratch: t.TempDir()}
		s.planVerification(m, m.Files)
		steps := 0
		for ; err == nil && s.listed != nil; steps++ {
			err = s.verify(t.Context(), st, 1)
		}
		if !errors.Is(err, want) || steps != len(names) {
			t.Errorf("got %v after %d steps, want %v after %d", err, steps, want, len(names))
		}
	}
}
