//go:build e2e

package examples

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestSharedRiskSources(t *testing.T) { checkSources(t, "shared-risk") }

// TestSharedRiskFollowsItsPage follows examples/shared-risk/README.md, which also starts the service.
func TestSharedRiskFollowsItsPage(t *testing.T) {
	tier.Search(t, "make long") // CI has TestSharedRiskBudgetHoldsInARace
	t.Parallel()
	s := &service{}
	s.runScript(t, "shared-risk.mjs", t.TempDir())
}

// TestSharedRiskBudgetHoldsInARace: parties ask at the same time, and read without waiting for commit. The
// budget holds, and no answer comes before its payment is committed.
func TestSharedRiskBudgetHoldsInARace(t *testing.T) {
	const round = "/app/rounds/2027-Q1"
	s := start(t, "shared-risk", "--users", "5")
	samples := testkit.Repo("examples", "shared-risk", "samples")
	s.govern(t, "proposal", "create", samples+"/first-round.json", "--vote")
	harness.In(samples).WithEnv(s.env()).Run(t, "node", "make-banks.mjs", s.Dir)
	s.propose(t, "close_round", map[string]string{"round": "2027-Q1"})

	var wg sync.WaitGroup
	asked := make([]reply, len(s.Users))
	for i, sector := range []string{"Energy", "Manufacturing", "Real estate", "Retail", "Shipping"} {
		wg.Go(func() {
			question := fmt.Appendf(nil, `{"where":{"sector":%q}}`, sector)
			asked[i] = s.call(t, s.Users[i], "POST", round+"/questions", question, "x-synod-wait", "")
			var paid struct{ Answer string }
			if asked[i].Status != http.StatusCreated || json.Unmarshal(asked[i].Body, &paid) != nil {
				return
			}
			read := s.call(t, s.Users[i], "POST", round+"/answers/"+paid.Answer, nil)
			tx := s.call(t, "", "GET", "/node/tx?transaction_id="+asked[i].Header.Get("x-ms-ccf-transaction-id"), nil)
			answered := read.Status == http.StatusOK && strings.Contains(string(tx.Body), `"Committed"`)
			if !answered && !strings.Contains(string(read.Body), `"NotCommitted"`) {
				t.Errorf("read %d %s, and the payment is %s", read.Status, read.Body, tx.Body)
			}
		})
	}
	wg.Wait()
	paid := 0
	for _, a := range asked {
		if a.Status == http.StatusCreated {
			paid++
		} else if !strings.Contains(string(a.Body), `"BudgetSpent"`) {
			t.Errorf("got %d %s", a.Status, a.Body)
		}
	}
	if paid != 2 {
		t.Errorf("%d questions were paid from a budget for 2", paid)
	}
}
