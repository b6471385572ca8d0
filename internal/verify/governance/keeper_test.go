package governance

import (
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestAuditHoldsKeepersToTheirDelegations(t *testing.T) {
	tier.Check(t)
	for fault, want := range map[string]string{
		"":            "",
		"forged":      "signature does not verify",
		"revoked":     "has revoked or replaced this keeper",
		"put back":    "present delegation",
		"other votes": "A keeper's ballot",
	} {
		s := newService(t, defaultConstitution())
		m, keeper := s.members[0], newMember(t)
		keeper.id = m.id
		signer := m
		if fault == "forged" {
			signer = keeper
		}
		header := cose.GovHeader{MsgType: cose.MsgKeeper, Service: "this"}
		store := func(row tables.Keeper) { s.tx(func(tx *kv.Tx) { s.put(tx, tables.Keepers, string(m.id), row) }) }
		delegation := s.request(signer, header, string(testkit.Must(cose.EncodeDelegation(&keeper.Key.PublicKey, 1))))
		store(tables.Keeper{Delegation: delegation})
		if fault == "revoked" || fault == "put back" {
			store(tables.Keeper{Delegation: s.request(m, header, `{"version":1,"since":2}`), Revoked: 2})
		}
		if fault == "put back" {
			store(tables.Keeper{Delegation: delegation, Revoked: 2})
		}
		header = cose.GovHeader{MsgType: cose.MsgSuccession, Service: "this", Delegation: string(delegation)}
		s.tx(func(tx *kv.Tx) {
			s.put(tx, tables.Successions, string(m.id)+tables.KeeperSuffix, tables.SignedStatements{s.request(keeper, header, "statement")})
		})
		if fault == "other votes" {
			const ballot = "export function vote() { return false }"
			header.MsgType = cose.MsgBallot
			header.ProposalID = s.propose(m, proposalOf("trigger_snapshot", nil), nil)
			s.vote(m, header.ProposalID, ballot, func(tx *kv.Tx) {
				s.put(tx, tables.COSEHistory, string(m.id), tables.Bytes(s.request(keeper, header, `{"ballot":"`+ballot+`"}`)))
			})
		}
		s.sign()
		findings := s.replay().Findings
		if (len(findings) == 0) != (want == "") || (want != "" && !strings.Contains(findings[0].Text, want)) {
			t.Errorf("%q: findings %+v, want %q", fault, findings, want)
		}
	}
}
