package governance

import (
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

func TestSuccessionAddsOneMessageOfItsMemberAndNothingElse(t *testing.T) {
	for _, fault := range []string{"", "another signer", "another type", "drops a message", "changes a member"} {
		s := newService(t, defaultConstitution())
		m := s.members[0]
		signer, header := m, cose.GovHeader{MsgType: cose.MsgSuccession}
		row := tables.SignedStatements{s.request(m, header, "first")}
		s.tx(func(tx *kv.Tx) { s.put(tx, tables.Successions, string(m.id), row) })
		s.tx(func(tx *kv.Tx) {
			switch fault {
			case "another signer":
				signer = s.members[1]
			case "another type":
				header.MsgType = cose.MsgAck
			case "drops a message":
				row = nil
			case "changes a member":
				s.put(tx, tables.Members, string(m.id), tables.MemberInfo{Status: tables.MemberAccepted})
			}
			s.put(tx, tables.Successions, string(m.id), append(row, s.request(signer, header, "second")))
		})
		s.sign()
		findings := s.replay().Findings
		if (len(findings) == 0) != (fault == "") {
			t.Errorf("%q: findings %+v", fault, findings)
		}
	}
}
