package node_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
)

// wantWritesWait asks the node, because it would hold a write for seconds.
func (s *service) wantWritesWait(r *running, text string) {
	s.t.Helper()
	var got nodewire.Consensus
	testkit.NoError(s.t, json.Unmarshal([]byte(s.request(r, "GET", "/node/consensus", "").body), &got))
	wait := got.Details.WritesWait
	if wait == nil || !strings.Contains(wait.String(), text) {
		s.t.Fatalf("got %v, want a wait for %s", wait, text)
	}
}

// wantTooFewVoters wants a node to refuse a write so that clients repeat it, and to serve a read that lacks it.
func (s *service) wantTooFewVoters(r *running, text string) {
	s.t.Helper()
	got := s.request(r, "POST", "/app/log/private", `{"id":99,"msg":"early"}`, "content-type", "application/json")
	if got.status != 503 || got.header.Get("retry-after") == "" || !strings.Contains(got.body, synod.CodeTooFewVoters) || !strings.Contains(got.body, text) {
		s.t.Fatalf("got %+v, want 503 TooFewVoters with retry-after and %q", got, text)
	}
	got = s.request(r, "GET", "/app/log/private?id=99", "")
	if got.status/100 != 4 || !strings.Contains(got.body, "No such record") {
		s.t.Fatalf("got %+v, want no such record", got)
	}
}

func TestWritesWaitUntilTheStatedVotersWereMet(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.write("data.json", `{"synod_intended_voters":5}`)
	s.changes = []change{func(cfg object) { cfg["node_data_json_file"] = s.path("data.json") }}
	s.startNodes(2)
	first, second := s.nodes[0], s.nodes[1]
	s.allCommitted()
	s.wantWritesWait(first, "3 of the 5 intended nodes vote (now: 2)")
	s.wantTooFewVoters(second, "3 of the 5") // forwarded

	third := s.join(nil)
	s.trust(third)
	s.put(second, 1, "with three voters")

	s.pass(removeAction(s.nodeID(second)), removeAction(s.nodeID(third)))
	s.allCommitted()
	s.put(first, 2, "after scaling down")
}

// Two of three machines are late after a power cut, and the first fails once more before they come.
func TestWritesWaitForTheFormerVotersAfterASealedResume(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	s.governed()
	nodes := []*service{s, s.attach(""), s.attach("")}
	s.open()
	for _, n := range nodes {
		n.governed()
	}
	s.allowSealing(true)
	s.record(1, "on three disks")
	resume := func(n *service, data string) {
		command, cfg := n.resumeCommand(), n.directories()
		set(command, "1ms", "recover", "sealed_resume_wait")
		n.write("data.json", data)
		cfg["node_data_json_file"] = n.path("data.json")
		n.launch(command, cfg)
		<-n.Opened()
		n.wantRecord(1, "on three disks")
		n.wantSealed(0)
	}
	for _, data := range []string{`{"rack":7}`, `"no object"`, `null`} {
		s = killed(s, nodes...)[0]
		nodes = []*service{s}
		resume(s, data)
		s.wantWritesWait(s.nodes[0], "2 of the 3 intended nodes vote (now: 1)")
	}
	s.trust(s.join(nil))
	s.record(2, "on two disks")

	s = killed(s, s)[0]
	resume(s, `{"synod_intended_voters":1}`)
	s.record(3, "on one disk, by choice")
}

func TestWritesWaitForSeatsAfterEachRecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app = logapp.New()
	s.write("constitution.js", constitutions.Seats())
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.record(1, "before the seats")
	hosts := map[string]synod.MemberID{}
	var actions []client.Action
	for _, seat := range []string{"a", "b", "c"} {
		host := testkit.Must(identity.NewMember(seat, identity.Secp256r1, time.Now()))
		hosts[seat] = identity.MemberIDOf(host.CertDER)
		member := client.Action{Name: "set_member", Args: object{"cert": host.CertPEM, "member_data": seats.HostData(seat)}}
		actions = append(actions, member, seats.SetAction(seat, hosts[seat], true, ""))
	}
	s.pass(append(actions, client.Action{Name: "trigger_snapshot"})...)
	s.poll("a snapshot with the seats", func() error {
		files, err := filepath.Glob(s.path("snapshots/*.committed"))
		if len(files) == 0 {
			return errRetry
		}
		return err
	})
	s.allCommitted()
	s.wantWritesWait(s.nodes[0], "2 of the 3")

	for _, fromSnapshot := range []bool{true, false} {
		s = s.recover(fromSnapshot)
		s.governed()
		var self row
		testkit.Must(s.dial(nil).Get(t.Context(), "/node/network/nodes/self", &self))
		s.pass(seats.SetAction("a", hosts["a"], true, self.NodeID))
		s.reopen()
		s.wantWritesWait(s.nodes[0], "2 of the 3")
		s.wantRecord(1, "before the seats")
	}

	s.pass(client.Action{Name: "remove_seat", Args: object{"seat": "c"}})
	s.allCommitted()
	s.wantWritesWait(s.nodes[0], "2 of the 2")
	s.pass(client.Action{Name: "remove_seat", Args: object{"seat": "b"}})
	s.allCommitted()
	s.record(2, "with one seat")
}
