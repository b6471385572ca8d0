//go:build e2e && linux

package seats

import (
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"path"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"synod"
	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/ledger"
)

// bucket is an S3 bucket that the machines can reach.
type bucket struct {
	t       *testing.T
	client  *minio.Client
	address string
}

func (w *world) newBucket() *bucket {
	b := &bucket{t: w.t, client: harness.StartS3(w.t)}
	testkit.NoError(w.t, b.client.MakeBucket(w.t.Context(), "backups", minio.MakeBucketOptions{}))
	relay := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(b.client.EndpointURL()))
	testkit.NoError(w.t, relay.Listener.Close())
	relay.Listener = testkit.Must(net.Listen("tcp", w.subnet+"254:0"))
	relay.Start()
	w.t.Cleanup(relay.Close)
	b.address = "s3://test:test@backups/synod?region=us-east-1&endpoint=" + relay.URL
	return b
}

// objectsWith returns the objects that have the bytes of an entry.
func (b *bucket) objectsWith(entry string) (keys []string) {
	for o := range b.client.ListObjectsIter(b.t.Context(), "backups", minio.ListObjectsOptions{Recursive: true}) {
		testkit.NoError(b.t, o.Err)
		var content strings.Builder
		object := testkit.Must(b.client.GetObject(b.t.Context(), "backups", o.Key, minio.GetObjectOptions{}))
		_, err := io.Copy(&content, object)
		testkit.NoError(b.t, object.Close())
		if err != nil || strings.Contains(content.String(), entry) { // the caller asks again for one that has just gone
			keys = append(keys, o.Key)
		}
	}
	return keys
}

// entry returns the bytes of an entry in the machine's ledger.
func (m *machine) entry(seqno synod.SeqNo) string {
	m.w.t.Helper()
	testkit.Eventually(m.w.t, patience, "the entry", func() bool { return len(m.filesWith(seqno)) > 0 })
	file := m.filesWith(seqno)[0]
	text := harness.ReadText(m.w.t, file)
	name, _ := ledger.ParseName(path.Base(file))
	scanner := testkit.Must(ledger.NewScannerByName(strings.NewReader(text), int64(len(text)), name))
	for {
		e := testkit.Must(scanner.Next())
		if e.TxID.SeqNo == seqno {
			return string(e.Raw)
		}
	}
}

// TestBackupsInABucketFollowRetention has Alice's server back up every minute. The backup that restores the seats
// in the end is pruned, and older than a recovery and than the trust files of all hosts.
func TestBackupsInABucketFollowRetention(t *testing.T) {
	tier.Search(t, "make long")
	t.Parallel()
	w := newWorld(t)
	now := w.foundForServers()
	w.deploy()
	erased := w.note("early")
	entry := w.alice.entry(erased.SeqNo)
	inbox, bucket := w.newInbox(), w.newBucket()
	w.alice.attach(inbox, bucket.address)
	w.alice.awaitOutput("synod network health bank", `BackupRecent +True`)
	if len(bucket.objectsWith(entry)) < 2 {
		t.Fatalf("got the note in %q, want it in a whole and in a continuous backup", bucket.objectsWith(entry))
	}

	t.Log("the erased entry leaves the bucket as the backups expire")
	w.passBy(fmt.Sprintf("synod proposal create --action set_retention --arg up_to=%d --yes --as alice --policy trust.json --url %s", erased.SeqNo, w.alice.url()), w.bob, w.carol)
	w.seeResults()
	w.alice.awaitOutput("synod network health bank", `HistoryErased +False .*may still be in the backup bank-`)
	w.alice.run("synod backup schedule bank --every 1m --keep 1")
	w.alice.awaitOutput("synod network health bank", `HistoryErased +Unknown .*in none of this network's backups on this server.*the other parties' backups`)
	left := bucket.objectsWith(entry)
	if len(left) > 0 {
		t.Errorf("the server says that the entry is erased, and these objects have it: %q", left)
	}
	w.note("kept")
	w.alice.run("synod backup schedule bank --every 0")
	backup := w.alice.backUp(w.commit())
	w.alice.run("synod backup verify bank " + backup)
	w.alice.run("synod backup schedule bank --every 1m --continuous=false")

	t.Log("during an outage, the backup becomes overdue")
	w.alice.alertAtOnce("SynodBackupOverdue")
	w.note("lost")
	w.cutPower(w.bob, w.carol)
	inbox.await(w.alice, `bank has no recent backup\s+no backup since`)
	w.bob.boot()
	w.carol.boot()
	now = w.awaitVoters(w.machines, now.all()...)
	w.alice.awaitOutput("synod network health bank", `BackupRecent +True`)

	t.Log("the backup restores the seats")
	w.restore(backup, now)
	w.wantNotes("early", "kept")
}
