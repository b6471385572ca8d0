package gov_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/constitutions"
	"synod/internal/node/gov"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

func TestNoLastingRootBesideAnOlderNode(t *testing.T) {
	s := newService(t, constitutions.Default())
	older := []synod.NodeID{"n1"}
	s.app = gov.New(gov.Config{
		Engine: newEngine(t, js.Config{}), Node: s.node, Log: slog.New(s.log), Now: time.Now,
		OlderNodes: func() []synod.NodeID { return older },
	})
	members := s.addMembers(1)
	setRoot := action(t, "set_lasting_root", args{})
	refused := s.propose(members[0], setRoot)
	if refused.Status != 400 || !strings.Contains(refused.Body, "first upgrade or retire node n1") {
		t.Errorf("got %d %s, want a refusal that names the node", refused.Status, refused.Body)
	}
	older = nil
	refused = s.propose(members[0], action(t, "set_lasting_root", args{"replace": "true"}))
	if refused.Status != 400 {
		t.Errorf("a text in place of true: got %d %s", refused.Status, refused.Body)
	}
	s.accept(members, setRoot)
	_, isChosen := s.read(tables.LastingRoot, "")
	if !isChosen {
		t.Error("after the upgrade, the vote has written no row")
	}

	// A primary of 0.6.0 runs the same action, without this function.
	s = newService(t, strings.ReplaceAll(constitutions.Default(), "ccf.node.supportsLastingRoot", "ccf.node.missing"))
	refused = s.accept(s.addMembers(1), setRoot)
	if !strings.Contains(refused.Body, "first upgrade all nodes") {
		t.Errorf("an older primary: got %d %s", refused.Status, refused.Body)
	}
}
