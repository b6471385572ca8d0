package backup

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/verify/ledgercheck"
)

func TestLargeBackupGoesOnAfterARestart(t *testing.T) {
	t.Parallel()
	st, src := newMemory(), newEntryFiles(t).grow(11, largeCopyBytes)
	stopped := errors.New("the server has stopped")
	st.before = func() error {
		if len(st.keys("ledger_8-")) > 0 {
			return stopped
		}
		return nil
	}
	_, err := src.create(st, "one", nil)
	if !errors.Is(err, stopped) {
		t.Fatalf("got %v, want the interruption", err)
	}
	st.before = nil
	st.objects[st.keys("ledger_3-")[0]][20] ^= 1
	src.about.Series, err = Resume(t.Context(), st, "one", about.Network)
	testkit.NoError(t, err)
	made := src.mustCreate(st, "one", nil)
	files := made.Manifest.Files
	want := files[2].SizeBytes + sizeOf(nil, files[8:11])
	if made.AddedBytes != want {
		t.Errorf("sent %d bytes, want the %d of the changed file and the three missing ones", made.AddedBytes, want)
	}
}

func TestLargeCopyOutlastsAnOutageOfTheStore(t *testing.T) {
	t.Parallel()
	for outage, survives := range map[time.Duration]bool{9 * time.Minute: true, 11 * time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			st, src := newMemory(), newEntryFiles(t).grow(11, largeCopyBytes)
			began := time.Now()
			st.before = func() error {
				if len(st.keys("ledger_8-")) > 0 && time.Since(began) < outage {
					return &net.OpError{Op: "dial", Err: errors.New("no route to the store")}
				}
				return nil
			}
			_, err := Append(t.Context(), st, "live", src, about)
			if (err == nil) != survives {
				t.Errorf("after %v: got %v, want success: %t", outage, err, survives)
			}
			st.before = nil
			m, err := Append(t.Context(), st, "live", src, about)
			if err != nil || m.Last != 11 || st.written > largeCopyBytes*3/2 {
				t.Errorf("after %v: got %+v, %v, with %d bytes sent, want the large file sent once", outage, m, err, st.written)
			}
		})
	}
}

func TestVerificationGoesOnAfterARestart(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*memory, *entryFiles){
		"nothing": func(*memory, *entryFiles) {},
		"store":   func(st *memory, _ *entryFiles) { st.objects[st.keys("ledger_3-")[0]][20] ^= 1 },
		"nodes":   func(_ *memory, src *entryFiles) { src.entries[2][len(src.entries[2])-1] ^= 1 },
	} {
		st, src := newMemory(), newEntryFiles(t).grow(30, largeCopyBytes)
		ctx, stop := context.WithCancel(t.Context())
		var saved []byte
		src.about.Verification.saveEvery = 1
		src.about.SaveUnfinished = func(u *Unfinished) {
			if u.Checkpoint.Through.SeqNo >= 20 {
				saved = testkit.Must(json.Marshal(u))
				stop()
			}
		}
		_, err := Create(ctx, st, "one", src, src.about, nil, src.dir)
		stop()
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("got %v, want the interruption", err)
		}

		change(st, src)
		testkit.NoError(t, json.Unmarshal(saved, &src.about.Unfinished))
		src.about.Series = testkit.Must(Resume(t.Context(), st, "one", about.Network))
		verified := 0 // files
		src.about.SaveUnfinished = nil
		src.about.Verification.Around = func(check ledgercheck.Checker) ledgercheck.Checker {
			return func(ctx context.Context, o ledgercheck.Options, dirs ...string) (*ledgercheck.Report, error) {
				verified = len(testkit.Must(os.ReadDir(dirs[0])))
				return check(ctx, o, dirs...)
			}
		}
		made, err := src.create(st, "one", nil)
		if name == "nodes" {
			if !errors.Is(err, ErrDamaged) {
				t.Errorf("a changed entry before the checkpoint: got %v, want %v", err, ErrDamaged)
			}
			continue
		}
		if err != nil || verified != 11 || made.Check.Entries != 30 || made.Checkpoint.Unconfirmed {
			t.Fatalf("%s changed: got %+v, %v after %d files, want 30 entries after 11", name, made, err, verified)
		}
		intact(t, st, "one")
	}
}
