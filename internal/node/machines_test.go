package node_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
)

func TestJoinPolicyLimitsMachines(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const aliasCheck = 1 << 5
	machine := func(info uint64) (*fakesnp.Guest, string) {
		g := guest(t, build('a'), securityPolicy, presentTCB)
		g.Chip.PlatformInfo = info
		return g, hex.EncodeToString(g.Chip.ID[:])
	}
	home, homeID := machine(aliasCheck)
	unchecked, uncheckedID := machine(0)
	foreign, foreignID := machine(aliasCheck)
	s := newService(t)
	s.on(home)
	s.startNodes(1)
	want := func(g *fakesnp.Guest, status int, text string) {
		t.Helper()
		a := newApplicant(t)
		a.proving(t, g)
		if got := s.apply(s.primary(), a); got.status != status || !strings.Contains(got.body, text) {
			t.Errorf("got %d %s, want %d %s", got.status, got.body, status, text)
		}
	}
	limit := func(chips any, flags object) {
		t.Helper()
		s.pass(client.Action{Name: "set_snp_chips", Args: object{"chip_ids": chips}}, client.Action{Name: "set_snp_platform_flags", Args: object{"flags": flags}})
	}

	limit([]string{homeID, uncheckedID}, object{"alias_check_complete": true})
	if got := s.joinPolicy().SNP; len(got.Chips) != 2 || !got.PlatformFlags["alias_check_complete"] {
		t.Errorf("got %+v, want two chips and the alias check", got)
	}
	want(home, 200, "Pending")
	want(foreign, 401, "chip is not in the policy: "+foreignID)
	want(unchecked, 401, "alias_check_complete is false, the policy requires true")

	limit([]string{foreignID}, object{})
	s.poll("the running node to notice", func() error {
		if !strings.Contains(s.nodes[0].said.String(), "chip is not in the policy: "+homeID) {
			return errRetry
		}
		return nil
	})

	limit("any", object{})
	want(foreign, 200, "Pending")
	want(unchecked, 200, "Pending")
	if got := s.request(s.primary(), "GET", "/gov/service/join-policy?api-version=2024-07-01", "").body; strings.Contains(got, "chipIds") || strings.Contains(got, "platformFlags") {
		t.Errorf("got %s, want CCF's fields only", got)
	}
}
