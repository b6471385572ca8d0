package node_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
)

// A guest that was launched under firmware below the minimum may have been broken into then.
func TestMinimumTCBAppliesToLaunch(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	launchedUnder := func(snp byte) *applicant {
		image := build('a')
		image.LaunchTCB = presentTCB
		image.LaunchTCB[6] = snp
		a := newApplicant(t)
		a.proving(t, guest(t, image, securityPolicy, presentTCB))
		return a
	}
	// The founder's host has updated its firmware since the launch.
	founder := build('a')
	founder.LaunchTCB = presentTCB
	founder.LaunchTCB[6] = 20
	s := newService(t)
	s.on(guest(t, founder, securityPolicy, presentTCB))
	s.startNodes(1)
	if got := s.apply(s.primary(), launchedUnder(20)); got.status != 200 {
		t.Errorf("a guest like the founder: got %d %s, want 200", got.status, got.body)
	}
	const want = "launch TCB db13000000000004 is too old: snp is 19, the minimum for CPUID 00a00f11 is 20: restart the guest"
	if got := s.apply(s.primary(), launchedUnder(19)); got.status != 500 || !strings.Contains(got.body, want) {
		t.Errorf("got %d %s, want 500 %s", got.status, got.body, want)
	}
}

// openOn starts and opens a service of one node that can seal.
func openOn(t *testing.T, g *fakesnp.Guest) *service {
	t.Helper()
	s := newService(t)
	s.app = logapp.New()
	s.on(g)
	s.launch(s.startCommand(), s.directories())
	s.open()
	return s
}

func (s *service) sealedServiceFile() string {
	s.t.Helper()
	b, err := os.ReadFile(s.path("sealed/service.sealed.json"))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(b)
}

// The host can lower the reported TCB of a running guest, to a version whose keys are known.
func TestSealsForTCBOfOwnEvidence(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := guest(t, build('a'), securityPolicy, presentTCB)
	s := openOn(t, home)
	lowered := presentTCB
	lowered[6] = 2
	home.ReportTCB(lowered)
	s.allowSealing(true)
	if got := s.sealedServiceFile(); !strings.Contains(got, presentTCB.String()) || strings.Contains(got, lowered.String()) {
		t.Errorf("got %s, want keys for TCB %s", got, presentTCB)
	}
}

func TestSealsOnlyWhileJoinPolicyAllows(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, guest(t, build('a'), securityPolicy, presentTCB))
	s.allowSealing(true)
	before := s.wantSealed(0)
	minimum := func(tcb string) client.Action {
		return client.Action{Name: "set_snp_minimum_tcb_version_hex", Args: object{"cpuid": "00a00f11", "tcb_version": tcb}}
	}
	// The new secret exists before the new minimum is committed.
	s.pass(minimum("db19000000000004"), client.Action{Name: "trigger_ledger_rekey"})
	s.poll("the node to refuse", func() error {
		if !strings.Contains(s.nodes[0].said.String(), "so it seals no further secrets") {
			return errors.New("its log does not say so")
		}
		return nil
	})
	if got, want := s.sealedServiceFile(), fmt.Sprintf(`\"ledger_secret_seqno\":%d,`, before); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	s.pass(minimum(presentTCB.String()))
	s.wantSealed(before)
}

// The host sets the environment. A virtual node would allow all other virtual nodes to join.
func TestVirtualNodeCannotOpenWhatHardwareSealed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, guest(t, build('a'), securityPolicy, presentTCB))
	s.allowSealing(true)
	next := killed(s, s)[0]
	next.machine = s.machine
	next.machine.LookupEnv = tee.Virtual().LookupEnv
	const want = "it was sealed on another type of platform: SEV-SNP, but this node's platform is Virtual"
	if err := next.tryCommand(next.resumeCommand()); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
