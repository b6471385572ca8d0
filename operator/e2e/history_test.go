//go:build e2e

package e2e

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// All nodes are replaced twice. Every receipt still verifies, and the new nodes have the whole ledger.
func TestReplacingKeepsLedger(t *testing.T) {
	tier.Search(t, "make kubernetes")
	s := newFixture(t)
	s.waitTimeout = 4 * time.Minute
	s.operator()
	v := s.open("bank", s.newMember())
	d := v.desk()
	var all []string
	receipt := func() {
		tx := v.deposit(fmt.Sprintf("a%d", len(all)))
		d.synod("receipt", "get", tx, "--as", "user0", "--out", tx+".json")
		all = append(all, tx)
	}
	receipt()
	v.accept(client.Action{Name: "trigger_snapshot"}) // ends a ledger file, and new nodes begin after it
	for range 2 {
		for _, n := range s.network("bank").Status.Nodes {
			d.kubectl("synod", "replace", "bank", strconv.Itoa(int(n.Ordinal)))
		}
		receipt()
	}
	v.whole("bank", "bank-0", "bank-1", "bank-2", "bank-3", "bank-4", "bank-5")
	for _, tx := range all {
		d.synod("receipt", "verify", tx+".json", "--tx", tx)
	}
	s.condition("bank", "LedgerWhole")
	v.accept(client.Action{Name: "trigger_snapshot"}) // only finished files can be downloaded
	s.wait("the whole ledger verifies", func() error {
		out, err := d.try("", "synod", "ledger", "download", "ledger", "--as", "member0", "--contains", all[2])
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}
