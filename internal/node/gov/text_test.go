package gov_test

import (
	"log/slog"
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/node/gov"
	"synod/internal/script/js"
)

func TestKeyTwiceIsRefusedExceptInAReplay(t *testing.T) {
	engine := newEngine(t, js.Config{Log: slog.New(slog.DiscardHandler)})
	s := newServiceOn(t, plain, engine, &log{})
	m := s.addMembers(2)[0]
	id, _ := s.propose(m, parts(t, nil)).value(t, "proposalId").(string)
	send := func() map[string]*response {
		return map[string]*response{
			`key "a" in "note" appears twice`: s.propose(m, `{"note":{"a":1,"\u0061":2}}`),
			`key "ballot" appears twice`: s.post(m, "/members/proposals/"+id+"/ballots/"+m.id+":submit",
				cose.GovHeader{MsgType: "ballot", ProposalID: id}, `{"ballot":"x","ballot":"`+yes+`"}`),
		}
	}
	for want, a := range send() {
		if a.Status != 400 || !strings.Contains(a.message(), want) {
			t.Errorf("got %v, want 400 with %s", a, want)
		}
	}
	s.app = gov.New(gov.Config{Engine: engine, Node: s.node, Log: slog.New(s.log)})
	for name, a := range send() {
		if a.Status != 200 {
			t.Errorf("replay, %s: got %v, want 200", name, a)
		}
	}
}
