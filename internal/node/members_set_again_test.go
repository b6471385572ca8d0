package node_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// setAgain sets a member as it is already, with an encryption key.
func (s *service) setAgain(i int, encryptionKey string) client.Action {
	return client.Action{Name: "set_member", Args: object{"cert": s.members[i].CertPEM, "encryption_pub_key": encryptionKey}}
}

// rulesThatReset is a constitution under which a member who is set again has to activate again, as in CCF.
func rulesThatReset() string {
	return strings.Replace(constitutions.Default(), "const staysActive = isActive(id);", "const staysActive = false;", 1)
}

// Otherwise one of two members could remove the other, once both have agreed on a new encryption key.
func TestMemberWhoIsSetAgainKeepsItsVote(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, constitutions.Default(), false)
	g.open()
	g.record(2, "of the founder")
	g.pass(client.Action{Name: "set_member", Args: object{"cert": g.all[1].CertPEM}})
	g.activate(1)
	g.pass(g.admission(1))
	g.wantThreshold(2)
	alone := testkit.Must(g.member(0).Propose(t.Context(), testkit.Must(client.ProposalBody(thresholdOf(1)))))
	voted := testkit.Must(g.member(0).Vote(t.Context(), alone.ID, client.BallotFor))
	if voted.State != client.ProposalOpen {
		t.Errorf("with one of two votes, the proposal is %s", voted.State)
	}
	// The share for the replaced key must open no later data.
	g.pass(g.setAgain(1, shareKeys()[2].public))
	g.record(3, "after the new key")
	succeeds(t, g.stop())
	entries := g.ledgerEntries(t)
	keys := shareKeys()
	byOldKey := realReach(t, entries, []shareKey{keys[0], keys[1]})
	byNewKey := realReach(t, entries, []shareKey{keys[0], keys[2]})
	if byOldKey == 0 || byOldKey == wholeLedger || byNewKey != wholeLedger {
		t.Errorf("the old key helps to open the ledger up to %d, and the new one up to %d. Want a part, and all", byOldKey, byNewKey)
	}
	g.wantNoFindings(t)
}

// Without a rekey, the next holder would get a share of the same secret, which the lost share still opens.
func TestNoShareGoesWithoutARekey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	g := foundAlone(t, constitutions.Default(), false)
	refuses := func(actions ...client.Action) {
		t.Helper()
		_, err := g.propose(actions...)
		if err == nil || !strings.Contains(err.Error(), "Too few active members would hold a share") {
			t.Fatalf("got %v, want a refusal", err)
		}
	}
	g.open()
	g.pass(g.withoutShare(1))
	g.activate(1)
	refuses(g.withoutShare(0), g.admission(1))

	g.pass(g.admission(1), g.admission(2))
	g.wantThreshold(2)
	refuses(g.withoutShare(1)) // the third holder is not active yet

	g.activate(2)
	g.pass(g.withoutShare(1))
	g.record(2, "after the loss of the share")
	succeeds(t, g.stop())
	keys := shareKeys()
	reach := realReach(t, g.ledgerEntries(t), keys[:2])
	if reach == wholeLedger {
		t.Error("the lost share helps to open the whole ledger")
	}
	g.wantNoFindings(t)
}

func (g growing) withoutShare(i int) client.Action {
	return client.Action{Name: "set_member", Args: object{"cert": g.all[i].CertPEM}}
}

// TestMembersWhoAreAllSetAgainCanBecomeActive: under CCF's rules, a proposal that sets all members once more, say with other data,
// makes all of them acknowledge the service again. The first to do so finds fewer than the
// recovery threshold, and must become active all the same: nobody else can.
func TestMembersWhoAreAllSetAgainCanBecomeActive(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	s.pass(client.Action{Name: "set_constitution", Args: object{"constitution": rulesThatReset()}})
	s.pass(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 3}})
	var all []client.Action
	for i := range s.members {
		key, err := os.ReadFile(s.path(fmt.Sprintf("member%d_enc_pubk.pem", i)))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s.setAgain(i, string(key)))
	}
	s.pass(all...)
	for i := range s.members {
		if _, err := s.member(i).ActivateUnchecked(t.Context()); err != nil {
			t.Fatalf("member %d: %v", i, err)
		}
	}
	s.pass(client.Action{Name: "trigger_ledger_rekey"})
	s.record(1, "text")

	next := s.recover(true)
	next.reopen()
	next.wantRecord(1, "text")
}

// TestKeysThatEncryptNothing: no constitution writes a key for a member's shares that
// cannot have them: the member could not become active again.
func TestKeysThatEncryptNothing(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := start(t, logapp.New())
	s.open()
	certificate, err := identity.ParseCertPEM([]byte(s.members[0].CertPEM))
	if err != nil {
		t.Fatal(err)
	}
	signing, err := identity.PublicKeyPEM(certificate.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	for key, why := range map[string]string{
		signing: "not RSA",
		"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n": "parse the encryption key",
	} {
		_, err := s.propose(s.setAgain(0, key))
		if refused, ok := errors.AsType[*synod.Error](err); !ok || refused.Status != 400 || !strings.Contains(refused.Message, why) {
			t.Errorf("%v, want %s", err, why)
		}
	}
	s.pass(client.Action{Name: "trigger_ledger_rekey"})
}
