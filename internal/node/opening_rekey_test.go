package node_test

import (
	"bytes"
	"os"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// The host chooses the first members and the first constitution. Whoever replaces these before the
// opening must not get a service whose secret they know.
func TestSharesFromBeforeTheOpeningOpenNoData(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	refresh := client.Action{Name: "trigger_recovery_shares_refresh"}
	for name, c := range map[string]struct{ before, with []client.Action }{
		"shares before the opening":  {before: []client.Action{refresh}},
		"shares in no ledger":        {}, // of a proposal that failed, or of an entry that was undone
		"new rules with the opening": {with: allow('b', securityPolicy)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t)
			s.app = logapp.New()
			s.on(allowedGuest(t))
			s.launch(s.startCommand(), s.directories())
			s.governed()
			for i := range s.members {
				_, err := s.member(i).ActivateUnchecked(t.Context())
				testkit.NoError(t, err)
			}
			s.pass(append(c.before, client.Action{Name: "set_user", Args: object{"cert": s.user.CertPEM}})...)
			known := newestSecret(s.Node)
			s.pass(append(c.with, client.Action{Name: "transition_service_to_open", Args: object{"next_service_identity": s.ServiceCertificate()}})...)
			if bytes.Equal(newestSecret(s.Node), known) {
				t.Fatal("the open service has the secret of the earlier shares, want a new one")
			}
			<-s.Opened()
			s.record(1, "private")
			s.allCommitted()
			s.auditPasses(s.nodes[0])
			next := s.recover(false)
			next.reopen()
			next.wantRecord(1, "private")
		})
	}
}

// The host can recover a service of its own, and hand it over before it opens.
func TestRecoveredServiceWithNewRulesTakesDataUnderNewSecret(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t)).recover(false)
	s.governed()
	s.pass(allow('b', securityPolicy)[0])
	known := newestSecret(s.Node)
	s.reopen()
	<-s.Opened()
	if bytes.Equal(newestSecret(s.Node), known) {
		t.Fatal("the application is open under the secret of the earlier rules, want a new one")
	}
	s.record(1, "private")
	s.allCommitted()
	s.auditPasses(s.nodes[0])
}

// leaksShares is the end of a constitution that shows the shares that it causes, and writes nothing.
const leaksShares = `
export function validate(input) { return input.includes('"leak"') ? { valid: true } : validateActions(input); }
export function apply(input, id) {
  if (!input.includes('"leak"')) return applyActions(input, id);
  ccf.node.triggerRecoverySharesRefresh();
  throw new Error(ccf.bufToStr(ccf.kv["` + tables.Shares + `"].get(new ArrayBuffer(8))));
}
`

func TestSharesOfFailedProposalOpenNoData(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.launch(s.startCommand(), s.directories())
	s.governed()
	for i := range s.members {
		_, err := s.member(i).ActivateUnchecked(t.Context())
		testkit.NoError(t, err)
	}
	honest, err := os.ReadFile(s.path("constitution.js"))
	testkit.NoError(t, err)
	s.governWith(leaksShares)
	s.proposalFails("wrapped_latest_ledger_secret", client.Action{Name: "leak"})
	known := newestSecret(s.Node)
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": string(honest)}})
	s.pass(client.Action{Name: "transition_service_to_open", Args: object{"next_service_identity": s.ServiceCertificate()}})
	if bytes.Equal(newestSecret(s.Node), known) {
		t.Fatal("the open service has the secret of the shares in the error, want a new one")
	}
}
