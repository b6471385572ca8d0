package node_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/base/holders"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A former primary can have written ballots in every member's name. The next true ballot counts them.
func TestRecoveryOnHardwareDropsOpenProposals(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	body, err := client.ProposalBody(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 1}})
	testkit.NoError(t, err)
	p, err := old.member(0).Propose(t.Context(), body)
	testkit.NoError(t, err)
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		info := tables.ProposalInfo{State: tables.ProposalOpen, ProposerID: p.Proposer, Ballots: map[synod.MemberID]string{}}
		tx.ForEach(tables.Members, func(id, _ []byte) bool {
			info.Ballots[synod.MemberID(id)] = client.BallotFor
			return true
		})
		delete(info.Ballots, p.Proposer)
		return tables.PutJSON(tx, tables.ProposalsInfo, []byte(p.ID), info)
	}))
	old.allCommitted()
	s := old.recover(false)
	s.reopen()
	if got, err := s.member(0).Vote(t.Context(), p.ID, client.BallotAgainst); err == nil {
		t.Errorf("one true ballot, against: got state %s, want an error", got.State)
	}
}

// No digest covers these rows. With them, a former primary could tell a member that it has suspended a user already,
// or keep it from doing so.
func TestRecoveryOnHardwareForgetsSuspensions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	user := strings.Repeat("a", 64)
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		tx.Put(tables.Suspensions, []byte(holders.UserKey(user)), []byte("{}"))
		return nil
	}))
	old.allCommitted()
	s := old.recover(false)
	s.governed()
	_, err := s.member(0).Propose(t.Context(), []byte(`{"suspend":true,"actions":[{"name":"remove_user","args":{"user_id":"`+user+`"}}]}`))
	testkit.NoError(t, err)
	s.reopen()
	tx := s.Store().Begin()
	suspensions := holders.InForce(tx, holders.UserKey(user))
	tx.Release()
	if len(suspensions) != 1 {
		t.Errorf("got %d suspensions, want the member's", len(suspensions))
	}
}

func TestAuditAcceptsForgottenSuspensions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	first := openOn(t, allowedGuest(t))
	first.allCommitted()
	second := first.recover(false)
	second.governed()
	_, err := second.member(0).Propose(t.Context(), []byte(`{"suspend":true,"actions":[{"name":"remove_user","args":{"user_id":"`+strings.Repeat("a", 64)+`"}}]}`))
	testkit.NoError(t, err)
	second.reopen()
	second.allCommitted()
	s := second.recover(false)
	s.reopen()
	s.allCommitted()
	testkit.NoError(t, s.stop())
	s.wantAudit(s.dir)
}

// Nodes write these rows without a signed request, so no audit shows that a former primary has made them up.
func TestRecoveryOnHardwareForgetsWhatNodesHaveVerified(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	const fetched, voted = "https://fetched.example", "https://voted.example"
	own := fmt.Sprintf("%x", old.Platform().Evidence.Claims.HostData)
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		tx.Put(tables.JWTIssuers, []byte(fetched), []byte(`{"auto_refresh":true,"ca_cert_bundle_name":"none"}`))
		tx.Put(tables.JWTIssuers, []byte(voted), []byte(`{"auto_refresh":false}`))
		tx.Put(tables.JWTSigningKeys, []byte("a"), []byte(`[{"issuer":"`+fetched+`","public_key":"AA=="}]`))
		tx.Put(tables.JWTSigningKeys, []byte("b"), []byte(`[{"issuer":"`+fetched+`","public_key":"AA=="},{"issuer":"`+voted+`","public_key":"AQ=="}]`))
		tx.Put(tables.JWTSigningCerts, []byte("a"), []byte(`[{"issuer":"`+fetched+`","cert":"AA=="}]`))
		return tables.PutJSON(tx, tables.NodeStatements, []byte(old.ID().Node), tables.NodeStatement{HostData: own, Policy: fmt.Sprintf("%x", sha256.Sum256(nil))})
	}))
	old.allCommitted()
	response, _ := old.founded()

	s := old.recover(false)
	if _, statement := s.founded(); statement.Tables != response.Anchor.Tables {
		t.Errorf("digests: got %+v, want the anchor's, %+v", statement.Tables, response.Anchor.Tables)
	}
	s.reopen()
	s.pass(client.Action{Name: "remove_snp_host_data", Args: object{"host_data": own}})
	tx := s.Store().Begin()
	defer tx.Release()
	if s.Platform().CheckOwnEvidence(tx) == nil {
		t.Error("a node with removed host data may seal and resume, want an error")
	}
	if tx.Has(tables.JWTSigningKeys, []byte("a")) || tx.Has(tables.JWTSigningCerts, []byte("a")) {
		t.Error("got a token key that a node of the lost service has fetched, want none")
	}
	if got, want := string(s.PublicRow(tables.JWTSigningKeys, []byte("b"))), `[{"issuer":"`+voted+`","public_key":"AQ=="}]`; got != want {
		t.Errorf("token keys: got %s, want %s", got, want)
	}
}

func TestAuditAcceptsWhatARecoveryForgets(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	const issuer = "https://fetched.example" // without the bundle, no node asks it
	old.pass(client.Action{Name: "set_ca_cert_bundle", Args: object{"name": "ca", "cert_bundle": old.ServiceCertificate()}},
		client.Action{Name: "set_jwt_issuer", Args: object{"issuer": issuer, "auto_refresh": true, "ca_cert_bundle_name": "ca"}},
		client.Action{Name: "remove_ca_cert_bundle", Args: object{"name": "ca"}})
	body, err := client.ProposalBody(client.Action{Name: "trigger_ledger_chunk"})
	testkit.NoError(t, err)
	_, err = old.member(0).Propose(t.Context(), body)
	testkit.NoError(t, err)
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		tx.Put(tables.JWTSigningKeys, []byte("a"), []byte(`[{"issuer":"`+issuer+`","public_key":"AA=="}]`))
		return tables.PutJSON(tx, tables.NodeStatements, []byte(old.ID().Node), tables.NodeStatement{})
	}))
	old.allCommitted()
	s := old.recover(false)
	s.reopen()
	s.allCommitted()
	testkit.NoError(t, s.stop())
	s.wantAudit(s.dir)
}

// A former node that knows the newest secret can add entries after a member's anchor.
func TestDigestsCoverAllRules(t *testing.T) {
	t.Parallel()
	store := kv.New()
	digests := func() founding.Digests {
		tx := store.Begin()
		defer tx.Release()
		d, err := founding.DigestsOf(tx, nil)
		testkit.NoError(t, err)
		return d
	}
	for i, table := range []string{
		tables.ServiceConfiguration, tables.SealedResume, tables.BoundShares, tables.GovPrefix + "synod.releases", tables.GovPrefix + "roles",
		tables.JSRuntime, tables.JWTSigningKeys, tables.JWTSigningCerts, tables.JWTSigningKeyV1, tables.JWTSigningKeyIssuer,
	} {
		before := digests()
		row := kv.MapWrites{Name: table, Writes: []kv.Write{{Key: tables.UnitKey(), Value: []byte(`[{"issuer":"x"}]`)}}}
		testkit.NoError(t, store.Commit(&kv.WriteSet{Maps: []kv.MapWrites{row}}, synod.TxID{View: 2, SeqNo: synod.SeqNo(i) + 1})) //nolint:gosec // an index
		if digests() == before {
			t.Errorf("a write to %s: got the same digests, want others", table)
		}
	}
}
