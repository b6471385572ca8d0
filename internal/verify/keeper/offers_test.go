package keeper

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/verify/monitor"
	"synod/internal/verify/seats"
)

// After a recovery, the first node commits alone while the others, trusted already, catch up.
func TestOffersOfNodesThatDidNotVoteProveNothing(t *testing.T) {
	const polled = `{"seen": {"voters": %s, "seats": [
		{"name": "a", "nodeId": "A", "nodeStatus": "Trusted"},
		{"name": "b", "nodeId": "B", "nodeStatus": "Trusted"},
		{"name": "c", "nodeId": "C", "nodeStatus": "Trusted"}]}}`
	for voters, want := range map[string]string{`["A"]`: "a", `["A", "B"]`: "", `["A", "B", "C"]`: ""} {
		all := &offers{state: &monitor.State{}, Seen: map[string]seats.Ledger{"b": {}, "c": {}}}
		testkit.NoError(t, json.Unmarshal(fmt.Appendf(nil, polled, voters), all.state))
		got := strings.Join(all.awaited(seats.Ledger{}), " ")
		if got != want {
			t.Errorf("with the voters %s, the keeper waits for %q, want %q", voters, got, want)
		}
	}
}
