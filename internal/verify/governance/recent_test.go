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
