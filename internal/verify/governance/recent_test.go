package governance

import (
	"testing"

	"synod/internal/crypto/cose"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Nodes keep a proposal beyond the window's size while it could be replayed. CCF and earlier releases drop it.
func TestRecentProposalsMayStay(t *testing.T) {
	s := newService(t, defaultConstitution())
	s.pass(s.members[:2], "set_service_configuration", map[string]any{"recent_cose_proposals_window_size": 1})
	raw := s.request(s.members[0], cose.GovHeader{MsgType: cose.MsgProposal}, proposalOf("trigger_snapshot", nil))
	tx, _ := s.handle(s.members[0], raw)
	defer tx.Release()
	s.tx(func(kept *kv.Tx) {
		for _, m := range tx.WriteSet().Maps {
			for _, w := range m.Writes {
				kept.Put(m.Name, w.Key, w.Value)
			}
		}
		if n := kept.Len(tables.COSERecentProposals); n < 2 {
			t.Errorf("got %d recent proposals, want more than the size 1", n)
		}
	})
	s.sign()
	if r := s.replay(); len(r.Findings) != 0 {
		t.Errorf("got findings %+v, want none", r.Findings)
	}
}

// A busy service orders many transactions while a constitution runs.
func TestProposalMayBeOrderedMuchLater(t *testing.T) {
	s := newService(t, defaultConstitution())
	raw := s.request(s.members[0], cose.GovHeader{MsgType: cose.MsgProposal}, proposalOf("trigger_snapshot", nil))
	made, _ := s.handle(s.members[0], raw)
	defer made.Release()
	for range 5000 {
		s.tx(func(tx *kv.Tx) { tx.Put("public:records", []byte("key"), []byte("value")) })
	}
	s.sign()
	s.tx(func(tx *kv.Tx) {
		for _, m := range made.WriteSet().Maps {
			for _, w := range m.Writes {
				tx.Put(m.Name, w.Key, w.Value)
			}
		}
	})
	s.sign()
	r := s.replay()
	if len(r.Findings) != 0 || r.Proposals != 2 {
		t.Errorf("got %d proposals and the findings %+v, want 2 and none", r.Proposals, r.Findings)
	}
}
