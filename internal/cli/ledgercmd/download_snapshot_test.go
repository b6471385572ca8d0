package ledgercmd

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/provisiontest"
)

// On hardware, a node refuses a snapshot from before the last recovery, and pruned files cannot stand in for it.
func TestDownloadOfPrunedFilesGetsASnapshotFromAfterTheLastRecovery(t *testing.T) {
	t.Parallel()
	const before, after = "snapshot_20_21.committed", "snapshot_145_146.committed"
	address, service := provisiontest.NewNode(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/node/snapshot" {
			_, _ = io.WriteString(w, `{"service_status":"Open","current_service_create_txid":"6.135"}`)
			return
		}
		w.Header().Set(snapshotNameHeader, after)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader("the state"))
	})
	cl := testkit.Must(client.Dial("https://"+address, client.WithServiceCertificate([]byte(service)), client.WithoutProxy()))
	defer cl.Close()
	d := &ledgerCopy{client: cl, dir: t.TempDir(), part: partBytes, base: baseSnapshot{prunedTo: 15}}
	testkit.NoError(t, os.Mkdir(filepath.Join(d.dir, snapshotsDir), 0o700))
	testkit.NoError(t, os.WriteFile(filepath.Join(d.dir, snapshotsDir, before), nil, 0o600))
	testkit.NoError(t, d.findSnapshot(t.Context()))
	if d.base.name.String() != after {
		t.Errorf("got %s and %v, want %s", d.base.name, d.base.missing, after)
	}
}
