package attach

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/managed/model"
	"synod/internal/member/seats"
	"synod/internal/node/nodewire"
	"synod/internal/script/jobs"
	"synod/internal/store/tables"
)

// sightingOf has a letter for each seat: v votes, s is silent, and e is empty. Only the first node, the primary, is reached.
func sightingOf(letters string) *sighting {
	view := nodewire.ConsensusDetails{LeadershipState: "Leader", PrimaryID: "0", Acks: map[string]nodewire.Ack{}}
	view.Configs = []nodewire.Configuration{{Nodes: map[string]nodewire.Voter{}}}
	s := &sighting{reached: []*contact{{address: "a:1", nodeID: "0", consensus: view}}}
	for i, letter := range letters {
		id := fmt.Sprint(i)
		seat := seats.Seat{Name: "seat" + id}
		if letter != 'e' {
			seat.NodeID, seat.NodeStatus = synod.NodeID(id), tables.NodeTrusted
			view.Configs[0].Nodes[id] = nodewire.Voter{}
		}
		if letter == 'v' {
			view.Acks[id] = nodewire.Ack{Seqno: 1}
		}
		s.seats = append(s.seats, seat)
	}
	return s
}

func TestHealthSaysWhatIsTrueNow(t *testing.T) {
	follows := func(v *nodewire.ConsensusDetails) { v.LeadershipState, v.PrimaryID = "Follower", "1" }
	for name, c := range map[string]struct {
		seats    string
		change   func(*nodewire.ConsensusDetails)
		unproven bool
		want     string
	}{
		"followers out of reach": {seats: "vvv", want: "Serving AllWell AllWell"},
		"one of three":           {seats: "vvs", want: "Serving OneMoreLoss NodesLost"},
		"an empty seat":          {seats: "vve", want: "Serving OneMoreLoss NodesLost"},
		"one of five":            {seats: "vvvvs", want: "Serving AllWell NodesLost"},
		"a single node":          {seats: "v", want: "Serving AllWell AllWell"},
		"two of three":           {seats: "vss", want: "QuorumLost NotAvailable NotAvailable"},
		"writes wait":            {seats: "vee", change: func(v *nodewire.ConsensusDetails) { v.WritesWait = &nodewire.WritesWait{} }, want: "TooFewVoters NotAvailable NotAvailable"},
		"no primary":             {seats: "vvv", change: func(v *nodewire.ConsensusDetails) { v.PrimaryID = "" }, want: "QuorumLost NotAvailable NotAvailable"},
		"primary out of reach":   {seats: "vvv", change: follows, want: "Serving NotSeen PrimaryUnreachable"},
		"only a follower's word": {seats: "vvv", change: follows, unproven: true, want: "QuorumLost NotAvailable NotAvailable"},
	} {
		seen := sightingOf(c.seats)
		if c.change != nil {
			c.change(&seen.reached[0].consensus)
		}
		f := follow(seen)
		var got []string
		for _, condition := range seen.health(&f.net.Status, !c.unproven, time.Minute) {
			got = append(got, condition.Reason)
			if condition.Reason == "PrimaryUnreachable" && !strings.Contains(condition.Message, "one --url for each") {
				t.Errorf("%s: got %q, want the remedy for nodes on one machine", name, condition.Message)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestSeatKeepsItsOrdinal(t *testing.T) {
	f := follow(sightingOf("vvv"))
	later := sightingOf("vvvv")
	later.seats = later.seats[1:]
	later.seats[0].NodeID = "another"
	f.listNodes(later)
	for i, n := range f.net.Status.Nodes {
		if n.Ordinal != i+1 {
			t.Errorf("%s has the ordinal %d, want %d", n.Seat, n.Ordinal, i+1)
		}
	}
}

func follow(seen *sighting) *follower {
	f := &follower{}
	f.listNodes(seen)
	return f
}

func TestLostHistoryStaysInDoubt(t *testing.T) {
	n := model.Network{Desired: model.Desired{Attached: &model.Attachment{}}}
	for _, step := range []struct {
		latest *proof
		want   string
	}{
		{nil, "NotSeen"},
		{&proof{}, "Proven"},
		{&proof{failure: errors.New("no root")}, "NotProven"},
		{&proof{}, "Proven"},
		{&proof{broken: "a fork"}, "HistoryLost"},
		{&proof{}, "HistoryLost"},
	} {
		c := historyProven(n, step.latest, true)
		n.Status.Conditions = []model.Condition{c}
		if c.Reason != step.want || n.HistoryInDoubt() != (step.want != "Proven") {
			t.Fatalf("got %+v, want %s", c, step.want)
		}
	}
}

func TestOnlyAMigrationThatStandsIsReported(t *testing.T) {
	var m migration
	for i, step := range []struct {
		percent int
		stalled bool
	}{{1, false}, {2, false}, {2, true}, {3, false}} {
		job := jobs.Job{Name: "table.notes", Progress: jobs.Progress{Phase: jobs.PhaseCheck, Percent: &step.percent}}
		got := m.judge([]jobs.Job{job}, time.Unix(1, 0).Add(time.Duration(i)*migrationStall))
		if (got != "") != step.stalled {
			t.Errorf("step %d: got %q", i, got)
		}
	}
}
