//go:build e2e

package azure

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/backupstore"
)

// retentionKeepsFilesInSight extends the retention of a file in a later second than it was written, as each
// backup does after its manifest. SeaweedFS then reports that second as the time of the version.
func (s s3Server) retentionKeepsFilesInSight(t *testing.T) {
	const shared, manifest = "_shared/series/ledger/ledger_1-2.committed", "later/manifest.json"
	address := s.lockedBucket(t, "retained", 1)
	present, err := backupstore.Policy{S3: true}.Open(address)
	testkit.NoError(t, err)
	put := func(key, text string) {
		testkit.NoError(t, present.Put(t.Context(), key, strings.NewReader(text), int64(len(text))))
	}
	put(shared, "first")
	written := time.Now()
	await(t, "the next second", func() bool { return time.Now().Unix() > written.Unix() })
	retention := backupstore.Retention{Mode: string(minio.Compliance), Until: written.Add(48 * time.Hour).Truncate(time.Second)}
	testkit.NoError(t, present.(backupstore.Locker).Retain(t.Context(), shared, retention))
	put(shared, "overwritten")
	put(manifest, "{}")

	earlier := present.(backupstore.Versioned).AsOf(written)
	r, err := earlier.Get(t.Context(), shared)
	testkit.NoError(t, err)
	defer r.Close()
	if text, err := io.ReadAll(r); err != nil || string(text) != "first" {
		t.Errorf("got %q, %v, want the first version", text, err)
	}
	listed, err := earlier.List(t.Context(), "")
	if err != nil || len(listed) != 1 || listed[0].Key != shared || listed[0].SizeBytes != int64(len("first")) {
		t.Errorf("got %+v, %v, want only the first version of %s", listed, err, shared)
	}
	if _, err := earlier.Get(t.Context(), manifest); !errors.Is(err, backupstore.ErrNotFound) {
		t.Errorf("a later manifest: got %v, want that it is not found", err)
	}
}
