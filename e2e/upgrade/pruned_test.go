//go:build e2e

package upgrade

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
)

func (s *ownService) pass(action string, args ...string) {
	s.t.Helper()
	command := []string{"proposal", "create", "--vote", "--yes", "--action", action}
	for _, arg := range args {
		command = append(command, "--arg", arg)
	}
	s.parties.Run(s.t, harness.Bin("synod"), s.asMembers(command...)...)
}

// read decodes a node's response to a stranger, also while that node has no certificate of the service.
func (s *ownService) read(url string, into any) {
	s.t.Helper()
	testkit.NoError(s.t, json.Unmarshal([]byte(s.parties.Run(s.t, "curl", "-sSfk", url)), into))
}

func (s *ownService) stateOf(url string) (state nodewire.NodeState) {
	s.t.Helper()
	s.read(url+"/node/state", &state)
	return state
}

// add joins a node of a release, votes for it, and returns its URL.
func (s *ownService) add(bin string) string {
	s.t.Helper()
	node := s.join(bin, s.url)
	var pending struct {
		Nodes []struct {
			ID string `json:"node_id"`
		} `json:"nodes"`
	}
	testkit.Eventually(s.t, time.Minute, "the node to ask", func() bool {
		s.read(s.url+"/node/network/nodes?status=Pending", &pending)
		return len(pending.Nodes) == 1
	})
	s.pass("transition_node_to_trusted", "node_id="+pending.Nodes[0].ID, "valid_from="+time.Now().UTC().Add(-time.Minute).Format("060102150405Z"), "validity_period_days=1")
	return node.AwaitRoute(s.t, "/node/ready/app")
}

func TestNodesOfBothReleasesJoinAPrunedUpgradedService(t *testing.T) {
	tier.Search(t, "make upgrade")
	last := harness.LastRelease(t)
	s := foundOwnService(t, last)
	curl(t, s.parties, "user0", s.url+"/app/log/public", "--data", `{"id": 1, "msg": "for users only"}`)
	binary := testkit.Must(os.ReadFile(filepath.Join(present, "logging")))
	s.pass("add_virtual_host_data", fmt.Sprintf("host_data=%x", sha256.Sum256(binary)), "metadata=new")
	s.url = s.add(present)
	testkit.Eventually(t, time.Minute, "the whole ledger", func() bool { return s.stateOf(s.url).LedgerFirstSeqno == 1 })
	for _, old := range s.nodes {
		s.pass("remove_node", "node_id="+s.stateOf(old.AwaitRoute(t, "/node/state")).NodeID)
		s.pass("trigger_ledger_rekey") // waits for a primary, and gives the service several secrets
	}
	s.pass("set_retention", "up_to=1000000")
	testkit.Retry(t, 45*time.Second, func() error {
		retention := s.stateOf(s.url).Retention
		if retention == nil || retention.Erased == 0 {
			return fmt.Errorf("nothing is pruned: %+v", retention)
		}
		return nil
	})

	got := s.parties.Run(t, "curl", "-sSL", "--cacert", "service_cert.pem", s.url+"/node/snapshot")
	if !strings.Contains(got, "Snapshots need a member's certificate") {
		t.Errorf("a stranger gets %.100q, want a refusal", got)
	}
	for _, bin := range []string{present, last} {
		url := s.add(bin)
		got = curl(t, s.parties, "user0", url+"/app/log/public?id=1")
		state := s.stateOf(url)
		if !strings.Contains(got, "for users only") || state.LastSignedSeqno < s.stateOf(s.url).Retention.Erased {
			t.Errorf("the node of %s responds %q, in the state %+v", bin, got, state)
		}
	}
}
