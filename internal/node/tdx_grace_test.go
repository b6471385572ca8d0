package node_test

import (
	"strings"
	"testing"
	"time"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/identity"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit/tier"
)

func TestServiceOnTDXOutlivesATCBUpdate(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	rated := func(says simulated.Collateral) *fakesnp.TDX {
		return tdxVM(t, func(_ *simulated.TD, c *simulated.Collateral) { *c = says }).(*fakesnp.TDX)
	}
	update := simulated.Collateral{Evaluation: 20, Status: "OutOfDate"}
	home, unchanged := rated(simulated.Collateral{Evaluation: 19}), rated(update)
	home.Early = &update
	grace := func(days int) client.Action {
		until := time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly)
		return client.Action{Name: "set_tdx_grace_period", Args: object{"tcb_date": simulated.TCBDate, "until": until}}
	}
	s := newService(t)
	s.app = logapp.New()
	s.onVM(home)
	s.launch(s.startCommand(), s.directories())
	s.open()
	s.record(1, "private")
	s.logs(s.nodes[0], "next TCB update (evaluation 20)")
	wantWarnings := func(want string) {
		t.Helper()
		s.poll(want+" warnings in the metrics", func() error {
			metrics := s.request(s.nodes[0], "GET", "/node/metrics/prometheus", "")
			if !strings.Contains(string(metrics.body), "\nsynod_node_tdx_warnings "+want+"\n") {
				return errRetry
			}
			return nil
		})
	}
	wantWarnings("1")
	s.wantResponse(applicantOn(t, unchanged), "no grace period accepts its TCB date "+simulated.TCBDate)

	s.pass(grace(100))
	wantWarnings("0")
	s.pass(grace(10), client.Action{Name: "set_tdx_minimum_tcb_evaluation", Args: object{"number": 20}})
	wantWarnings("1")
	s.onVM(unchanged)
	second := s.join(func(cfg object) { cfg["attestation"] = object{"snp_endorsements_cache_directory": t.TempDir()} })
	s.trust(second)
	s.shows(second, 1, "private")
	s.logs(second, "the grace period for Intel TDX ends on")
	fresh := s.request(second, "GET", "/node/attestations/self?nonce=0011223344556677", "")
	if fresh.status != 200 {
		t.Errorf("fresh evidence: got %d %s, want 200", fresh.status, fresh.body)
	}
	s.wantResponse(applicantOn(t, rated(simulated.Collateral{Evaluation: 20, Status: "Revoked"})), "status Revoked")
	waiting := applicantOn(t, unchanged)
	s.wantResponse(waiting, "Pending")

	for _, end := range []struct {
		action client.Action
		reason string
	}{{grace(0), "the grace period ended on"}, {client.Action{Name: "remove_tdx_grace_period"}, "no grace period accepts"}} {
		s.pass(end.action)
		s.wantResponse(applicantOn(t, unchanged), end.reason)
		s.wantResponse(applicantOn(t, home), "the policy's minimum is 20") // the same firmware, with the old collateral
		_, err := s.propose(trustAction(identity.NodeIDOf(&waiting.key.PublicKey)))
		if err == nil || !strings.Contains(err.Error(), end.reason) {
			t.Errorf("trusting a node that has asked in time: got %v, want %q", err, end.reason)
		}
	}
	s.logs(second, "The join policy no longer allows")
	s.wantResponse(applicantOn(t, rated(simulated.Collateral{Evaluation: 20})), "Pending")
	s.record(2, "later") // the end removes no node
	s.shows(second, 2, "later")
	s.auditPasses(s.nodes[0])

	founder := newService(t)
	founder.app = s.app
	founder.onVM(unchanged)
	err := founder.tryCommand(founder.startCommand())
	if err == nil || !strings.Contains(err.Error(), "start a new service on a host that is up to date") {
		t.Errorf("a new service: got %v, want a refusal", err)
	}
}
