package governance

import (
	"fmt"
	"strings"
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// TestClassicAckMayStoreOnlyTheNewestRoot: CCF's classic API stores the newest root with an
// acknowledgement.
func TestClassicAckMayStoreOnlyTheNewestRoot(t *testing.T) {
	for _, honest := range []bool{true, false} {
		s := newService(t, defaultConstitution())
		m := s.members[0]
		s.tx(func(tx *kv.Tx) {
			ack, _, _ := tables.GetJSON[tables.MemberAck](tx, tables.MemberAcks, []byte(m.id))
			newest, _, _ := tables.GetJSON[tables.SignatureRecord](tx, tables.Signatures, tables.UnitKey())
			ack.COSESign1Req = s.request(m, cose.GovHeader{MsgType: cose.MsgAck}, fmt.Sprintf(`{"state_digest":%q}`, ack.StateDigest))
			if ack.StateDigest = newest.Root; !honest {
				ack.StateDigest = strings.Repeat("cd", 32)
			}
			s.put(tx, tables.MemberAcks, string(m.id), ack)
			s.put(tx, tables.Members, string(m.id), tables.MemberInfo{Status: tables.MemberActive})
		})
		s.sign()
		if r := s.replay(); (len(r.Findings) == 0) != honest {
			t.Errorf("honest %v: findings %+v", honest, r.Findings)
		}
	}
}

// TestAckWithoutRow: the constitution of CCF 7.0.17 gives a new member no state digest.
func TestAckWithoutRow(t *testing.T) {
	s := newService(t, defaultConstitution()+`
		actions.set("forget", {check() {}, run: (args) => row.drop("members.acks", args.id)});`)
	s.pass(s.members[:2], "forget", map[string]any{"id": s.members[2].id})
	s.ack(s.members[2])
	if r := s.replay(); len(r.Findings) != 0 {
		t.Errorf("findings %+v", r.Findings)
	}
}
