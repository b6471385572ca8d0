package backup

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// damagedIn returns the names of the backups that a list shows as damaged, in order.
func damagedIn(t *testing.T, st backupstore.Store) string {
	t.Helper()
	all, unread, err := List(t.Context(), st)
	if err := errors.Join(append(unread, err)...); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range all {
		if e.Damage != "" {
			names = append(names, e.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestDamageMarksExactlyTheAffectedBackups(t *testing.T) {
	t.Parallel()
	src, clean := newEntryFiles(t), newMemory()
	a := src.grow(8, 10).mustCreate(clean, "a", nil)
	b := src.grow(36, 100_000).mustCreate(clean, "b", a)
	c := src.grow(59, 10).mustCreate(clean, "c", b)
	finders := map[string]func(backupstore.Store) error{
		"download": func(st backupstore.Store) error {
			return RecordCheck(t.Context(), st, "c", WriteTar(t.Context(), st, c.Manifest, io.Discard))
		},
		"scrubber": func(st backupstore.Store) error {
			_, err := (&Scrubber{Intact: Intact{}}).Step(t.Context(), st, c.Manifest, about.Now)
			return err
		},
	}
	harms := map[string]func(*memory, string){
		"missing": func(st *memory, key string) { delete(st.objects, key) },
		"cut":     func(st *memory, key string) { st.objects[key] = st.objects[key][:9] },
		"changed": func(st *memory, key string) { st.objects[key][9] ^= 1 },
	}
	for file, want := range map[string]string{"ledger_3-": "a b c", "ledger_20-": "b c", "ledger_50-": "c", "snapshot_35": "b c", "lists/": "b c"} {
		for how, harm := range harms {
			for finder, find := range finders {
				st := newMemory()
				for key, content := range clean.objects {
					st.objects[key] = bytes.Clone(content)
				}
				harm(st, st.keys(file)[0])
				err := find(st)
				if got := damagedIn(t, st); err != nil || got != want {
					t.Errorf("%s %s, found by the %s: got %q, %v, want %q", file, how, finder, got, err, want)
				}
			}
		}
	}
	delete(clean.objects, clean.keys("ledger_20-")[0])
	src.mustCreate(clean, "d", c)
	if got := damagedIn(t, clean); got != "b c" {
		t.Errorf("found by the next backup: got %q, want b and c", got)
	}
	mustDelete(t, clean, "a", "b", "c", "d")
	if left := clean.keys(""); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestFailingStoreOrDeletionMarksNothing(t *testing.T) {
	t.Parallel()
	src := newEntryFiles(t)
	for _, deleted := range []bool{false, true} {
		for request := 0; ; request++ {
			st := newMemory()
			m := src.grow(2, 10).mustCreate(st, "a", nil).Manifest
			reached := st.at(request, func() error {
				if deleted {
					return Delete(t.Context(), st, "a")
				}
				return errors.New("connection refused")
			})
			damage, err := (&Scrubber{Intact: Intact{}}).Step(t.Context(), st, m, about.Now)
			if !reached() {
				break
			}
			if marks := st.keys(markName); err == nil || damage != "" || len(marks) > 0 {
				t.Errorf("request %d, deleted %t: got %q, %v, %v, want only an error", request, deleted, damage, err, marks)
			}
		}
	}
}

func TestOnlyAnEqualCheckRemovesAMark(t *testing.T) {
	t.Parallel()
	st := newMemory()
	m := newEntryFiles(t).grow(2, 10).mustCreate(st, "a", nil).Manifest
	if err := errors.Join(m.Mark(t.Context(), st, BadRecovery, errors.New("no\x1b[2J")), RecordCheck(t.Context(), st, "a", nil, BadFile)); err != nil {
		t.Fatal(err)
	}
	if e, err := Look(t.Context(), st, "a"); err != nil || e.Damage != "no [2J" {
		t.Errorf("got %q, %v, want the reason without its control character", e.Damage, err)
	}
	if err := RecordCheck(t.Context(), st, "a", nil, BadRecovery); err != nil || damagedIn(t, st) != "" {
		t.Errorf("got %v, or a mark", err)
	}
}

func TestScrubbingALargeBackupHasABoundedCost(t *testing.T) {
	t.Parallel()
	const files, perStep = 2000, scrubStepBytes / requestBytes
	st, src := newMemory(), &entryFiles{dir: t.TempDir(), entries: make([][]byte, files), last: files}
	m, err := Append(t.Context(), st, "live", src, about)
	if err != nil {
		t.Fatal(err)
	}
	s := Scrubber{Intact: Intact{}}
	step := func(later time.Duration, requests int) string {
		t.Helper()
		st.at(requests, func() error { return errors.New("too many requests") })
		damage, err := s.Step(t.Context(), st, m, about.Now.Add(later))
		if err != nil {
			t.Fatalf("after %v: %v", later, err)
		}
		return damage
	}
	for range files/perStep + 1 {
		step(0, perStep+3)
	}
	step(time.Minute, 0)
	step(files*listPausePerFile, 3)             // two lists and the listing
	st.objects[st.keys("ledger_7-")[0]][0] ^= 1 // the stamp stays
	if damage := step(time.Hour, perStep); !strings.Contains(damage, "ledger_7-") {
		t.Errorf("got %q, want the changed file", damage)
	}
}

func TestScrubberVerifiesTheLedgerOfAContinuousBackup(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	src.entries[44][len(src.entries[44])-1] ^= 1 // on the node's disk
	s := Scrubber{Intact: Intact{}, Verification: &anyLedger, Scratch: t.TempDir()}
	for _, last := range []int{2, 8, 20, 59} {
		m, err := Append(t.Context(), st, "live", src.grow(last, 10), about)
		if err != nil {
			t.Fatal(err)
		}
		damage, err := s.Step(t.Context(), st, m, about.Now.Add(time.Duration(last)*time.Minute))
		if err != nil || (damage != "") != (last == 59) {
			t.Errorf("up to entry %d: got %q, %v", last, damage, err)
		}
	}
}

func TestBackupFromALaggingNodeFails(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t)
	src.about.Through = 9
	if _, err := src.grow(8, 10).create(st, "a", nil); err == nil || len(st.keys(manifestName)) > 0 {
		t.Errorf("got %v, want an error and no manifest", err)
	}
}
