package gov_test

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/node/gov"
	"synod/internal/script/js"
	"synod/internal/store/tables"
)

func TestNoIDPassesOnWhileAnOlderNodeServes(t *testing.T) {
	s := newService(t, constitutions.Default())
	var older []synod.NodeID
	s.app = gov.New(gov.Config{
		Engine: newEngine(t, js.Config{}), Node: s.node, Log: slog.New(s.log), Now: time.Now,
		OlderNodes: func() []synod.NodeID { return older },
	})
	members := s.addMembers(1)
	first, next := newMember(t), newMember(t)
	older = []synod.NodeID{"n1", "n2"}
	s.accept(members, action(t, "set_user", args{"cert": first.CertPEM}))
	passOn := string(testkit.Must(json.Marshal(args{"actions": []args{
		{"name": "set_user", "args": args{"cert": next.CertPEM, "replaces": first.id}},
		{"name": "remove_user", "args": args{"user_id": first.id}},
	}})))
	refused := s.propose(members[0], passOn)
	if refused.Status != 400 || !strings.Contains(refused.Body, "node n1 and node n2. A node that has stopped counts until members retire it with remove_node") {
		t.Errorf("got %d %s, want a refusal that names the nodes and the remedy", refused.Status, refused.Body)
	}
	older = nil
	s.accept(members, passOn)
	id, _ := s.read(tables.UserIDs, next.id)
	if id != first.id {
		t.Errorf("after the upgrade, the new certificate has the ID %q, want %s", id, first.id)
	}
}
