package backup

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/managed/backup/backupstore"
)

// A lifecycle rule archives the oldest file first, which the next backup would share without reading it.
func TestBackupSharesNoArchivedFile(t *testing.T) {
	t.Parallel()
	var archived atomic.Pointer[string]
	st := bucket(t, func(inner http.Handler) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			key := archived.Load()
			switch {
			case key != nil && r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, *key):
				refuseS3(w, 403, "InvalidObjectState")
			case key != nil && r.URL.Query().Has("list-type"):
				list := httptest.NewRecorder()
				inner.ServeHTTP(list, r)
				entry := regexp.MustCompile(`(?s)(` + regexp.QuoteMeta(*key) + `.*?)</Contents>`)
				if _, err := w.Write(entry.ReplaceAll(list.Body.Bytes(), []byte("$1<StorageClass>GLACIER</StorageClass></Contents>"))); err != nil {
					t.Error(err)
				}
			default:
				inner.ServeHTTP(w, r)
			}
		}
	})
	src := newEntryFiles(t)
	first := src.grow(20, 10).mustCreate(st, "first", nil)
	archived.Store(new(first.Manifest.key("ledger/ledger_1-1.committed")))
	second := src.grow(22, 10).mustCreate(st, "second", first)
	if !errors.Is(second.Unshared, backupstore.ErrArchived) {
		t.Errorf("got %v, want a new copy because of the archived file", second.Unshared)
	}
	intact(t, st, "second")
	if _, err := Verify(t.Context(), st, "first", t.TempDir(), anyLedger); !errors.Is(err, backupstore.ErrArchived) || errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want an archived backup that is not damaged", err)
	}
	scrubber := Scrubber{Intact: Intact{}}
	if _, err := scrubber.Step(t.Context(), st, first.Manifest, about.Now); err != nil {
		t.Fatal(err)
	}
	if e, err := Look(t.Context(), st, "first"); err != nil || !strings.Contains(e.Damage, "archived") {
		t.Errorf("got %q, %v, want a mark, so that the server replaces the backup", e.Damage, err)
	}
}
