//go:build e2e

package managed

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// TestPollsAreHidden: of all reads, a node's log and its counts have only those of the user.
func TestPollsAreHidden(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), time.Minute)
	node := w.whole("net1", 1, time.Minute)[0]
	w.backup("net1") // the server waits for the commits of its proposals
	u := w.user("net1", m)
	u.must("PUT", "/app/account/alice", "")
	u.must("GET", "/gov/service/users?api-version=2024-07-01", "")

	var log []byte
	w.eventually(time.Minute, "the log has the user's read", func() bool {
		log, _ = os.ReadFile(filepath.Join(w.dir, "networks", "net1", "logs", "0.log"))
		return strings.Contains(string(log), "GET /gov/service/users")
	}, func() any { return string(log) })
	if strings.Count(string(log), "RequestCompletedEvent: GET") != 1 || !strings.Contains(string(log), "RequestCompletedEvent: POST") {
		t.Errorf("want one read, and the operator's proposals:\n%s", log)
	}
	c, err := telemetry.Dial(node.Address, w.network("net1").Status.ServiceCertificate)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	counts, err := telemetry.Count(t.Context(), c)
	if r := counts.Requests; err != nil || r == nil || r.Succeeded != 1 || r.Rejected+r.Refused+r.Failed != 0 {
		t.Errorf("want one request: %+v, %v", r, err)
	}
}
