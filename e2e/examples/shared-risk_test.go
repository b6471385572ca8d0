//go:build e2e

package examples

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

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

// TestSharedRiskWithdrawnRowsGo follows "Withdraw a file" in the example's page, with a period of a second.
func TestSharedRiskWithdrawnRowsGo(t *testing.T) {
	const round = "/app/rounds/2027-Q1"
	s := start(t, "shared-risk", "--users", "2")
	samples := testkit.Repo("examples", "shared-risk", "samples")
	s.govern(t, "proposal", "create", samples+"/first-round.json", "--vote")
	harness.In(samples).WithEnv(s.env()).Run(t, "node", "make-banks.mjs", s.Dir)
	leaving, staying := s.Users[0], s.Users[1]
	submitted := s.call(t, leaving, "POST", round+"/file", testkit.Must(os.ReadFile(samples+"/spreadsheet.csv")))
	tx := submitted.Header.Get("x-ms-ccf-transaction-id")
	await := func(user, method, path string, status int, text string) (got reply) {
		t.Helper()
		testkit.Eventually(t, time.Minute, fmt.Sprintf("%d %s from %s", status, text, path), func() bool {
			got = s.call(t, user, method, path, nil, "x-ms-ccf-transaction-id", tx)
			return got.Status == status && strings.Contains(string(got.Body), text)
		})
		return got
	}
	saved := filepath.Join(t.TempDir(), "receipt.json")
	testkit.NoError(t, os.WriteFile(saved, await("", "GET", "/node/receipt?transaction_id="+tx, http.StatusOK, "").Body, 0o600))

	page := testkit.Must(os.ReadFile(testkit.Repo("examples", "shared-risk", "README.md")))
	withdraw := regexp.MustCompile(`curl .*/withdrawal .*`).Find(page)
	harness.In(s.Dir).WithEnv(s.env()).Run(t, "sh", "-c", strings.ReplaceAll(string(withdraw), "sandbox/", ""))
	await(leaving, "POST", round+"/rows", http.StatusNotFound, "")
	await(leaving, "POST", round+"/earlier-rows", http.StatusOK, "Wohnbau")
	await(staying, "POST", round+"/earlier-rows", http.StatusNotFound, "")

	s.govern(t, "proposal", "create", "--action", "set_retention", "--arg", "period=1s", "--vote", "--yes")
	await(leaving, "POST", round+"/earlier-rows", http.StatusGone, "HistoryGone")
	await(staying, "POST", round+"/rows", http.StatusOK, "Company")
	s.Synod(t, "receipt", "verify", saved, "--tx", tx)
}
