package node_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

// wantRecoveryAudited stops a recovered service. The audit may object to what a former primary wrote, but
// to nothing from the recovery on.
func (s *service) wantRecoveryAudited(t *testing.T) {
	t.Helper()
	origin := synod.SeqNo(s.Origin().Load())
	s.allCommitted()
	testkit.NoError(t, s.stop())
	_, report, err := governance.Directory(t.Context(), ledgercheck.Inspect, s.path("ledger"))
	testkit.NoError(t, err)
	for _, f := range report.Findings {
		if f.TxID.SeqNo >= origin {
			t.Errorf("audit: got %+v, want no finding from entry %d on", f, origin)
		}
	}
}

// Package json reads the last of the three names, a constitution only "state". When the constitution drops
// other proposals, it writes each name once, where it first was. Then "ſtate" would be the last. So closed
// proposals must be removed before a constitution applies anything.
func TestAmbiguousProposalStaysClosedAfterARecovery(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	body, err := client.ProposalBody(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 1}})
	testkit.NoError(t, err)
	p, err := old.member(0).Propose(t.Context(), body)
	testkit.NoError(t, err)
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		ballots := map[synod.MemberID]string{}
		tx.ForEach(tables.Members, func(id, _ []byte) bool {
			ballots[synod.MemberID(id)] = client.BallotFor
			return true
		})
		delete(ballots, p.Proposer)
		text, err := json.Marshal(ballots)
		tx.Put(tables.ProposalsInfo, []byte(p.ID), fmt.Appendf(nil,
			`{"ballots":%s,"proposer_id":"%s","state":"Open","State":"Dropped","ſtate":"Open","State":"Dropped"}`, text, string(p.Proposer)))
		return err
	}))
	old.allCommitted()
	s := old.recover(false)
	s.reopen()
	s.pass(client.Action{Name: "add_snp_host_data", Args: object{"host_data": hostDataOf("new code"), "security_policy": ""}})
	if got, err := s.member(0).Vote(t.Context(), p.ID, client.BallotAgainst); err == nil {
		t.Errorf("one true ballot, against: got state %s, want an error", got.State)
	}
	s.wantRecoveryAudited(t)
}

func TestRecoveryRemovesNodesWithUnreadableRows(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	old := openOn(t, allowedGuest(t))
	rows := []string{`null`, `[]`, `rubbish`, `{}`, `{"status":"Trusted","rpc_interfaces":7}`, `{"status":"Retired","retired_committed":true,"quote_info":7}`}
	testkit.NoError(t, old.Replica().Do(t.Context(), func() { old.Machine().Verifiable = func(*kv.Store, *kv.WriteSet) error { return nil } }))
	testkit.NoError(t, old.RogueWrite(func(tx *kv.Tx) error {
		for _, row := range rows {
			tx.Put(tables.Nodes, []byte(hostDataOf(row)), []byte(row))
		}
		return nil
	}))
	old.allCommitted()
	committed := old.Store().Compacted().SeqNo
	s := old.recover(false)
	s.reopen()
	if got := synod.SeqNo(s.Origin().Load()); got <= committed {
		t.Errorf("first entry of the recovered service: got %d, want one after %d", got, committed)
	}
	for _, row := range rows {
		if got := s.PublicRow(tables.Nodes, []byte(hostDataOf(row))); got != nil {
			t.Errorf("got the row %s, want none", got)
		}
	}
	s.wantRecoveryAudited(t)
}
