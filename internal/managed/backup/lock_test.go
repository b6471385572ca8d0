package backup

import (
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
)

// lockingBucket adds Object Lock with a default retention to a bucket.
type lockingBucket struct {
	mu       sync.Mutex
	now      time.Time
	until    map[string]time.Time // by path
	extended int
	refuse   bool
	limit    time.Duration // of a bucket policy; 0 for none
}

const retention = 10 * 24 * time.Hour

func (b *lockingBucket) serve(inner http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		b.mu.Lock()
		defer b.mu.Unlock()
		var asked struct {
			Mode            string
			RetainUntilDate time.Time
		}
		switch {
		case r.URL.Query().Has("retention"):
			if xml.NewDecoder(r.Body).Decode(&asked) != nil || b.refuse || asked.Mode != "COMPLIANCE" || asked.RetainUntilDate.Before(b.until[r.URL.Path]) {
				refuseS3(w, 403, "AccessDenied")
				return
			}
			if b.limit > 0 && asked.RetainUntilDate.Sub(b.now) > b.limit {
				refuseS3(w, 403, "AccessDenied")
				return
			}
			b.until[r.URL.Path] = asked.RetainUntilDate
			b.extended++
			return
		case r.Method == http.MethodPut:
			b.until[r.URL.Path] = b.now.Add(retention)
		case r.Method == http.MethodHead:
			w.Header().Set("X-Amz-Object-Lock-Mode", "COMPLIANCE")
			w.Header().Set("X-Amz-Object-Lock-Retain-Until-Date", b.until[r.URL.Path].Format("2006-01-02T15:04:05.000Z"))
		}
		inner.ServeHTTP(w, r)
	}
}

func (b *lockingBucket) with(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
}

func TestSharedFilesAreRetainedAsLongAsTheNewestBackup(t *testing.T) {
	t.Parallel()
	b := &lockingBucket{until: map[string]time.Time{}}
	st, src := bucket(t, b.serve), newEntryFiles(t)
	var made *Created
	for _, step := range []struct {
		name                string
		day, last, extended int
	}{
		{"first", 0, 30, 31},  // with the snapshot
		{"second", 9, 59, 30}, // only the new files, and a list
		{"third", 11, 61, 63}, // all
	} {
		src.about.Now = about.Now.AddDate(0, 0, step.day)
		b.with(func() { b.now, b.extended = src.about.Now, 0 })
		made = src.grow(step.last, 100_000).mustCreate(st, step.name, made)
		var err error
		if made.Locked, err = Lock(t.Context(), st, made.Manifest, made.Locked); err != nil {
			t.Fatal(err)
		}
		b.with(func() {
			for path, until := range b.until {
				if left := until.Sub(b.now); strings.Contains(path, made.Manifest.Series+"/") && (left < retention || left > 2*retention+time.Second) {
					t.Errorf("%s: %s is retained for %v", step.name, path, left)
				}
			}
			if b.extended != step.extended {
				t.Errorf("%s: %d files were extended, want %d", step.name, b.extended, step.extended)
			}
		})
	}
	b.with(func() { b.refuse, b.until["/networks/third/manifest.json"] = true, b.now.Add(3*retention) })
	if _, err := Lock(t.Context(), st, made.Manifest, made.Locked); err == nil || !strings.Contains(err.Error(), "s3:PutObjectRetention") {
		t.Errorf("got %v, want an error that names the permission", err)
	}
}

func TestLockIgnoresOtherBuckets(t *testing.T) {
	t.Parallel()
	st := stores(t)["s3"]
	made := newEntryFiles(t).grow(2, 10).mustCreate(st, "one", nil)
	if got, err := Lock(t.Context(), st, made.Manifest, Locked{}); err != nil || got != (Locked{}) {
		t.Errorf("got %+v, %v, want nothing", got, err)
	}
}

func TestRetentionStaysWithinTheLimitOfABucketPolicy(t *testing.T) {
	t.Parallel()
	for _, limit := range []time.Duration{retention, retention + 3*24*time.Hour} {
		b := &lockingBucket{until: map[string]time.Time{}, now: about.Now, limit: limit}
		st, src := bucket(t, b.serve), newEntryFiles(t)
		made := src.grow(2, 10).mustCreate(st, "first", nil)
		src.about.Now = about.Now.AddDate(0, 0, 5)
		b.with(func() { b.now = src.about.Now })
		made = src.grow(8, 10).mustCreate(st, "second", made)
		if _, err := Lock(t.Context(), st, made.Manifest, Locked{}); err != nil {
			t.Fatal(err)
		}
		for _, f := range made.Manifest.Files {
			r, err := st.(backupstore.Locker).Retention(t.Context(), made.Manifest.key(f.Path))
			if err != nil || r.Until.Before(src.about.Now.Add(retention)) {
				t.Errorf("limit %v, %s: got %+v, %v, want the retention of the manifest", limit, f.Path, r, err)
			}
		}
	}
}

func TestDeleteWaitsForTheRetentionOfSharedFiles(t *testing.T) {
	t.Parallel()
	b := &lockingBucket{until: map[string]time.Time{}, now: time.Now().Add(-2 * retention)}
	st := bucket(t, b.serve)
	m := newEntryFiles(t).grow(2, 10).mustCreate(st, "one", nil).Manifest
	file, until := "/networks/"+m.key(m.Files[0].Path), time.Now().UTC().Add(time.Hour)
	b.with(func() { b.until[file] = until })
	if err := Delete(t.Context(), st, "one"); !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), until.Format(time.RFC3339)) {
		t.Errorf("got %v, want a refusal until %v", err, until)
	}
	intact(t, st, "one")
	b.with(func() { b.until[file] = b.now })
	mustDelete(t, st, "one")
}

// retaining is a store in memory that retains each manifest for a day.
type retaining struct {
	*memory
	until    map[string]time.Time
	requests int
}

func (s *retaining) Retention(_ context.Context, key string) (backupstore.Retention, error) {
	s.requests++
	if strings.HasSuffix(key, manifestName) {
		return backupstore.Retention{Until: about.Now.Add(24 * time.Hour)}, nil
	}
	return backupstore.Retention{Until: s.until[key]}, nil
}

func (s *retaining) Retain(_ context.Context, key string, r backupstore.Retention) error {
	s.until[key] = r.Until
	return nil
}

func TestLocksOfALongBackupAreExtendedInSteps(t *testing.T) {
	t.Parallel()
	const files = 5 * listFilesMax
	st := &retaining{memory: newMemory(), until: map[string]time.Time{}}
	longBackup(t, st.memory, files)
	m := testkit.Must(Read(t.Context(), st, "live"))
	var locked Locked
	for step := 0; step == 0 || locked.Rest != nil; step++ {
		st.requests = 0
		locked = testkit.Must(LockSome(t.Context(), st, m, locked))
		if st.requests > lockStepFiles+listFilesMax || step > files {
			t.Fatalf("step %d asks for %d files", step, st.requests)
		}
	}
	all, lists, err := m.contents(t.Context(), st, 1)
	if err != nil || len(all) < files || len(st.until) != len(all)+len(lists) {
		t.Errorf("got %d retained objects, %v, want %d files and %d lists", len(st.until), err, len(all), len(lists))
	}
}
