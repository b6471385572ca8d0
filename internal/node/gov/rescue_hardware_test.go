package gov_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"synod/constitutions"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/gov"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// The host's clock makes the top level of the constitution time out. Only its operator is active yet.
func TestStalledConstitutionLetsNoOperatorReplaceIt(t *testing.T) {
	tier.Check(t)
	l := &log{}
	engine := newEngine(t, js.Config{Log: slog.New(l), Now: steady()})
	s := newServiceOn(t, constitutions.Managed()+"\nfor (;;);", engine, l)
	s.app = gov.New(gov.Config{Engine: engine, Node: s.node, Log: slog.New(l), Now: time.Now, OnHardware: true})
	m := s.addMembers(2)
	setStatus := func(status tables.MemberStatus) {
		s.write(func(tx *kv.Tx) { put(t, tx, tables.Members, m[1].id, tables.MemberInfo{Status: status}) })
	}
	replace := action(t, "set_constitution", map[string]any{"constitution": constitutions.Sandbox()})

	setStatus(tables.MemberAccepted)
	if a := s.accept(m[:1], replace); a.Status != 500 || !strings.Contains(a.message(), "all members must become active") {
		t.Fatalf("the only active member: got %v, want a refusal", a)
	}
	setStatus(tables.MemberActive)
	if a := s.accept(m, replace); a.value(t, "proposalState") != "Accepted" {
		t.Errorf("all members: got %v, want an accepted proposal", a)
	}
}
