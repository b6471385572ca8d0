package node_test

import (
	"strings"
	"testing"

	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// growing is a service that its first member has founded alone. Its list of members has those who can vote.
type growing struct {
	*service
	all []*identity.Participant
}

// foundAlone starts a service, and does not open it.
func foundAlone(t *testing.T, constitution string, onHardware bool) growing {
	t.Helper()
	s := newService(t)
	s.app = logapp.New()
	if onHardware {
		s.on(allowedGuest(t))
	}
	s.write("constitution.js", constitution)
	g := growing{s, s.members}
	s.members = g.all[:1]
	s.launch(s.startCommand(), s.directories())
	s.governed()
	return g
}

func (g growing) admission(i int) client.Action {
	return client.Action{Name: "set_member", Args: object{"cert": g.all[i].CertPEM, "encryption_pub_key": shareKeys()[i].public}}
}

// activate lets the members up to the i-th vote.
func (g growing) activate(i int) {
	g.t.Helper()
	g.members = g.all[:max(i+1, len(g.members))]
	_, err := g.member(i).ActivateUnchecked(g.t.Context())
	testkit.NoError(g.t, err)
}

func thresholdOf(shares int) client.Action {
	return client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": shares}}
}

func (s *service) wantThreshold(want int) {
	s.t.Helper()
	info, err := govwire.ReadInfo(s.t.Context(), s.reuse(s.Node, nil).Governance)
	if err != nil || info.Threshold() != want {
		s.t.Fatalf("got a recovery threshold of %d, %v, want %d", info.Threshold(), err, want)
	}
}

// wantOnlyTheFounderAlone stops the node. It decrypts the ledger with each combination of keys, and audits it.
func (s *service) wantOnlyTheFounderAlone(t *testing.T) {
	t.Helper()
	s.wantReadersText("2 parties together", "One party alone can open earlier data, up to transaction ", "A share for that was given to member")
	answer := s.wantReadersText()
	for i, key := range shareKeys() {
		reach := claimedReach(answer, []shareKey{key})
		if reach == wholeLedger || (reach > 0) != (i == 0) {
			t.Errorf("the key of member %d alone opens the ledger up to %d", i, reach)
		}
	}
	s.wantReadersTrue(t)
	s.wantNoFindings(t)
}

func (s *service) wantNoFindings(t *testing.T) {
	t.Helper()
	_, audit, err := governance.Directory(t.Context(), ledgercheck.Inspect, s.path("ledger"))
	succeeds(t, err)
	if len(audit.Findings) > 0 {
		t.Errorf("the audit finds %+v", audit.Findings)
	}
}

func TestThresholdRisesWithEachNewShareHolder(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, onHardware := range map[string]bool{"virtual": false, "hardware": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := foundAlone(t, constitutions.Default(), onHardware)
			g.open()
			g.record(2, "of the founder")
			g.pass(g.admission(1), g.admission(2))
			g.wantThreshold(1) // the founder must be able to recover if nobody joins
			g.wantReadersText("all members are active: any 2 of")
			g.activate(1)
			g.wantThreshold(2)
			g.activate(2)
			g.wantThreshold(2)
			g.wantOnlyTheFounderAlone(t)
		})
	}
}

// Under rules that reset it, a holder who is set again is not active until it has joined again.
func TestThresholdRisesWhoeverActivatesFirst(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, rulesThatReset(), false)
	g.open()
	g.pass(g.admission(0), g.admission(1))
	g.activate(1)
	g.wantThreshold(1)
	g.activate(0)
	g.wantThreshold(2)
	g.wantReadersTrue(t)
	g.wantNoFindings(t)
}

func TestAuditAcceptsANewHolderWhoGetsNoShareYet(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, rulesThatReset(), false)
	g.open()
	g.pass(g.admission(1))
	g.activate(1)
	g.pass(g.admission(0), g.admission(1), g.admission(2))
	g.activate(2) // alone, it is too few for the threshold
	g.activate(0)
	g.activate(1)
	g.wantThreshold(2)
	g.wantReadersTrue(t)
	g.wantNoFindings(t)
}

func TestThresholdRisesAtTheOpening(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, constitutions.Default(), false)
	g.activate(0)
	g.pass(g.admission(1))
	g.activate(1)
	g.open()
	g.wantThreshold(2)
	g.wantReadersTrue(t)
	g.wantNoFindings(t)
}

// A member who activates during a recovery has no share of the lost service.
func TestThresholdRisesWhenARecoveryEnds(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, onHardware := range map[string]bool{"virtual": false, "hardware": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := foundAlone(t, constitutions.Default(), onHardware)
			g.open()
			g.pass(g.admission(1))
			g.record(2, "of the founder")

			g.service = g.recover(false)
			g.governed()
			g.activate(1)
			g.wantThreshold(1)
			g.reopen()
			g.wantThreshold(2)
			g.record(3, "of both")

			g.service = g.recover(false)
			g.reopen()
			g.wantRecord(2, "of the founder")
			g.wantRecord(3, "of both")
			g.wantOnlyTheFounderAlone(t)
		})
	}
}

func TestThresholdThatMembersChoseStays(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, constitutions.Default(), false)
	g.open()
	g.pass(g.admission(1), thresholdOf(1))
	g.activate(1)
	g.wantThreshold(1)
	g.pass(thresholdOf(1), g.admission(2))
	g.activate(2)
	g.wantThreshold(1)
	g.pass(g.admission(2)) // again, which adds no holder
	g.activate(2)
	g.wantThreshold(1)

	// A present member who gets an encryption key is a new holder.
	withoutKey := client.Action{Name: "set_member", Args: object{"cert": g.all[2].CertPEM}}
	g.pass(withoutKey)
	g.activate(2)
	g.pass(g.admission(2))
	g.activate(2)
	g.wantThreshold(2)

	// No share goes while the threshold needs it.
	g.pass(thresholdOf(3))
	for _, loss := range []client.Action{withoutKey, {Name: "remove_member", Args: object{"member_id": g.member(2).ID()}}} {
		_, err := g.propose(loss)
		if err == nil || !strings.Contains(err.Error(), "would be less than recovery threshold (3)") {
			t.Errorf("%s: got %v, want a refusal", loss.Name, err)
		}
	}
	g.wantReadersText("3 parties together") // so the vote for 3 has replaced the ledger secret
	g.wantReadersTrue(t)
	g.wantNoFindings(t)
}

// CCF's tools expect that a new member leaves the threshold alone.
func TestThresholdStaysUnderOtherConstitutions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, strings.Replace(constitutions.Default(), "followHolder(id, isNewHolder, proposalId);", "", 1), false)
	g.open()
	g.pass(g.admission(1))
	g.activate(1)
	g.wantThreshold(1)
}
