package backup

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
)

// bucket is a store in a bucket whose requests go through a handler of the test's.
func bucket(t *testing.T, through func(inner http.Handler) http.HandlerFunc) backupstore.Store {
	t.Helper()
	backend := s3mem.New()
	testkit.NoError(t, backend.CreateBucket("networks"))
	server := httptest.NewServer(through(gofakes3.New(backend).Server()))
	t.Cleanup(server.Close)
	return testkit.Must(backupstore.Policy{S3: true}.Open("s3://key:secret@networks?region=us-east-1&endpoint=" + server.URL))
}

func refuseS3(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%[1]s</Message></Error>", code)
}

// privateBucket refuses requests without a signature. An address for one second counts as expired.
func privateBucket(t *testing.T) backupstore.Store {
	t.Helper()
	return bucket(t, func(inner http.Handler) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			expired := r.URL.Query().Get("X-Amz-Expires") == "1"
			if expired || r.Header.Get("Authorization") == "" && r.URL.Query().Get("X-Amz-Signature") == "" {
				refuseS3(w, 403, "AccessDenied")
				return
			}
			inner.ServeHTTP(w, r)
		}
	})
}

// TestPresignedURLsReadOnlyOneBackup: a client without keys reads one backup, and nothing else.
func TestPresignedURLsReadOnlyOneBackup(t *testing.T) {
	st, src := privateBucket(t), newEntryFiles(t)
	first := src.grow(59, 10).mustCreate(st, "other", nil) // with a list
	src.grow(61, 10).mustCreate(st, "one", first)
	file := filepath.Join(t.TempDir(), "list")
	presign := func(valid time.Duration) {
		list, err := PresignBackup(t.Context(), st, "one", valid)
		if err := errors.Join(err, os.WriteFile(file, list, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	presign(time.Second)
	lent, err := backupstore.OpenPresigned(file)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Fetch(t.Context(), lent, "one", t.TempDir(), anyLedger); err == nil {
		t.Error("an expired address works")
	}
	presign(time.Hour)
	if _, err := Fetch(t.Context(), lent, "one", t.TempDir(), anyLedger); err != nil {
		t.Error(err)
	}
	if _, err := Fetch(t.Context(), lent, "other", t.TempDir(), anyLedger); err == nil || !strings.Contains(err.Error(), "rejected the credentials") {
		t.Errorf("another backup: %v", err)
	}
	if err := lent.Delete(t.Context(), "one/manifest.json"); err == nil {
		t.Error("the list allows to delete")
	}
	dir, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := PresignBackup(t.Context(), dir, "one", time.Hour); err == nil {
		t.Error("a directory has no presigned addresses")
	}
	if _, err := PresignBackup(t.Context(), st, "missing", time.Hour); !errors.Is(err, backupstore.ErrNotFound) {
		t.Errorf("a missing backup: %v", err)
	}
	for _, text := range []string{"", "no list"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := backupstore.OpenPresigned(file); err == nil {
			t.Errorf("opened %q", text)
		}
	}
}
