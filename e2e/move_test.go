//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// TestMigrationCommandsRun types the paths of docs/ccf/migrate.md. CCF's package verifies the receipts of
// the moved service.
func TestMigrationCommandsRun(t *testing.T) {
	t.Parallel()
	page := harness.PageCommands(t, "docs/ccf/migrate.md", 7)
	releases := testkit.Repo("internal", "node", "testdata", "ccf-releases")
	const (
		backup = "mkdir backup; cp ccf/ledger/* ccf/snapshots/* backup\n"
		// RunBlocks replaces the second address of each pair by a free one.
		ports = "sed -i -E 's/127.0.0.1:(8000)/127.0.0.1:8000/; s/127.0.0.1:(8081|8100)\"/127.0.0.1:8100\"/' moved/node.json\n"
		use   = `ask() { curl -sf --cacert $SYNOD_SERVICE_CERT "$SYNOD_URL$@"; }
			fetch() { until [ "$(ask "$1" -o $2 -w '%{http_code}')" = 200 ]; do sleep 0.1; done; }
			fetch /app/commit commit.json
			new=$(ask /app/notes/new -X PUT -d 'by Synod' -i | tr -d '\r' | sed -n 's/^x-ms-ccf-transaction-id: //p')
			ask /app/notes/new
			fetch /app/receipt/cose?transaction_id=$new app.cose
			fetch /node/receipt/cose?transaction_id=$new node.cose
`
	)
	// Two paths recover the same recorded service, so each has a member who has not seen the other's recovery.
	given := func(release string) string {
		return fmt.Sprintf("export XDG_STATE_HOME=$PWD/.state; cp -r %[1]s/%[2]s ccf; cp %[1]s/member0* .\n", releases, release)
	}
	for _, x := range []struct{ name, release, path string }{
		{"Managed CCF", "4", backup + page[0]}, {"CCF 4", "4", page[3]}, {"CCF 5", "5", page[3]}, {"CCF 6", "6", page[3]}, {"CCF 7", "7", page[4]},
	} {
		t.Run(x.name, func(t *testing.T) {
			if x.name == "CCF 4" || x.name == "CCF 5" {
				tier.Search(t, "make long") // CCF 6 takes the same path, and node.TestRecoverEachRelease has their ledgers
			}
			t.Parallel()
			var notes []struct{ ID, Text, Tx string }
			text, err := os.ReadFile(filepath.Join(releases, x.release, "notes.json"))
			if err != nil || json.Unmarshal(text, &notes) != nil {
				t.Fatalf("%s: %v", text, err)
			}
			last := notes[len(notes)-1]
			dir, out := harness.RunBlocks(t, []string{
				given(x.release), x.path, ports, page[5], page[6], use,
				"ask /app/notes/" + last.ID + "\nsynod receipt get " + last.Tx + " --out old.json\n",
				"synod receipt verify ccf/receipt.* --service-cert moved/previous_cert.pem\n",
				"diff -r ccf " + filepath.Join(releases, x.release) + "\n",
			})
			if !strings.Contains(out, last.Text) || !strings.Contains(out, "by Synod") {
				t.Errorf("the notes are missing:\n%s", out)
			}
			for file, kind := range map[string]string{"old.json": "receipt", "app.cose": "cose-receipt", "node.cose": "cose-receipt"} {
				if says, ok := verify(t, kind, filepath.Join(dir, file), "--service", filepath.Join(dir, "moved", "service_cert.pem")); !ok {
					t.Errorf("got %+v, want successful verification", says)
				}
			}
		})
	}
	t.Run("without recovery shares", func(t *testing.T) {
		t.Parallel()
		_, out := harness.RunBlocks(t, []string{given("managed"), backup, "cp ccf/service_cert.pem .\n", page[1], page[2], use, "grep -q 'Microsoft Azure' public.jsonl\n"})
		if !strings.Contains(out, "by Synod") {
			t.Errorf("the application does not respond:\n%s", out)
		}
	})
}
