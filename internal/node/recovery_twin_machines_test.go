package node_test

import (
	"encoding/hex"
	"encoding/json"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/gov"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// A twin gets the share key. A forged constitution can lift the ledger's rules about machines, as members do here.
func TestTwinsRunOnTheMachinesThatMembersHaveChecked(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home, listed, otherFlags := allowedGuest(t), allowedGuest(t), allowedGuest(t)
	otherFlags.Chip.PlatformInfo ^= 1 << 5
	var chips []string
	for _, g := range []*fakesnp.Guest{home, listed, otherFlags} {
		chips = append(chips, hex.EncodeToString(g.Chip.ID[:]))
	}
	old := openOn(t, home)
	old.pass(client.Action{Name: "set_snp_chips", Args: object{"chip_ids": chips}})
	old.allCommitted()
	s := old.recover(false)
	s.governed()
	s.pass(client.Action{Name: "set_snp_chips", Args: object{"chip_ids": "any"}})
	s.on(listed)
	twin := s.mayEnd(s.joining(nil))
	s.logs(twin, "Node has now joined")
	s.governed()
	for want, g := range map[string]*fakesnp.Guest{"its chip": allowedGuest(t), "its flag alias_check_complete": otherFlags} {
		a := newApplicant(t)
		a.proving(t, g)
		got := s.apply(s.nodes[0], a)
		var response struct {
			ID synod.NodeID `json:"node_id"`
		}
		testkit.NoError(t, json.Unmarshal([]byte(got.body), &response))
		s.allCommitted()
		var info tables.NodeInfo
		testkit.NoError(t, json.Unmarshal(s.PublicRow(tables.Nodes, []byte(response.ID)), &info))
		s.poll("the twin's proof", twin.Gate().Authenticated)
		for name, r := range map[string]*running{"the first node": s.nodes[0], "a twin": twin} {
			if err := r.Gate().Admits(response.ID, info.QuoteInfo); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want an error about %s", name, err, want)
			}
		}
	}
}

func TestMemberRefusesARecoveryThatAdmitsOtherChips(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	home := allowedGuest(t)
	own, other := hex.EncodeToString(home.Chip.ID[:]), strings.Repeat("ab", 64)
	for name, c := range map[string]struct {
		ledger  any
		refused bool
	}{"all chips": {"any", true}, "a further chip": {[]string{own, other}, true}, "the member's": {[]string{own}, false}} {
		old := openOn(t, home)
		old.pass(client.Action{Name: "set_snp_chips", Args: object{"chip_ids": c.ledger}})
		old.allCommitted()
		s := old.recover(false)
		response, statement := s.founded()
		tx := s.Store().Begin()
		policy, err := gov.JoinPolicy(tx)
		tx.Release()
		testkit.NoError(t, err)
		policy.SNP.Chips = []string{own}
		_, err = founding.Check(response.Current, founding.Expected{
			Verifier: attest.Verifier{Policy: policy, SNP: snp.Verifier{Roots: snpRoot()}},
			Service:  statement.ServiceKey, Previous: []string{statement.Previous.ServiceKey},
		})
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "chip") {
			t.Errorf("the ledger allows %s: got %v, want refused: %v", name, err, c.refused)
		}
	}
}
