package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/ledgerapp"
	"synod/internal/script/bundle"
)

// untilFull repeats a write with ascending numbers, and returns that of the first one that is refused.
func untilFull(t *testing.T, write func(int) response) int {
	t.Helper()
	for i := range 100 {
		got := write(i)
		if got.status == 507 && i > 0 && strings.Contains(got.body, synod.CodeStoreFull) {
			return i
		}
		if got.status >= 300 {
			t.Fatalf("write %d: %+v", i, got)
		}
	}
	t.Fatal("no write is refused")
	return 0
}

func TestFullTableWithIndexAndSumAllowsDeletes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	dir := t.TempDir()
	testkit.NoError(t, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	for name, text := range map[string]string{
		"app.json": `{"endpoints":{"/f":{"post":{"js_module":"app.js","js_function":"f","mode":"readwrite","authn_policies":["user_cert"]}}}}`,
		"src/app.js": `import { table } from 'synod:db'
const rows = table('rows', { key: r => r.id, indexes: { id: r => [r.id] }, sums: { all: { by: () => [], of: r => r.id } } })
export function f(request) {
  const { id, size } = request.body.json()
  if (size) rows.put({ id, text: 'x'.repeat(size) })
  else if (!rows.delete(id)) return { statusCode: 404 }
  return { statusCode: 204 }
}`,
	} {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	s := newService(t)
	s.stateLimit = 2 << 20
	s.launch(s.startCommand(), nil)
	s.open()
	s.pass(client.Action{Name: "set_js_app", Args: object{"bundle": testkit.Must(bundle.Build(dir)).Bundle}})
	write := func(id, size int) response {
		return s.request(s.nodes[0], "POST", "/app/f", fmt.Sprintf(`{"id":%d,"size":%d}`, id, size))
	}
	const large = 200_000
	next := untilFull(t, func(i int) response { return write(i, large) })
	// Members take the state beyond the limit.
	s.pass(client.Action{Name: "set_user", Args: object{"cert": s.user.CertPEM, "user_data": object{"text": strings.Repeat("x", large)}}})
	for _, step := range []struct{ id, size, status int }{{next, 1, 507}, {0, large, 204}, {0, 0, 204}, {1, 0, 204}, {2, 0, 204}, {3, 0, 204}, {4, 0, 204}, {next, 1, 204}} {
		if got := write(step.id, step.size); got.status != step.status {
			t.Fatalf("%+v: got %+v", step, got)
		}
	}
}

func TestFullLedgerAppendsToItsCollections(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.write("constitution.js", constitutions.Managed(constitutions.LedgerActions()))
	s.app, s.stateLimit = ledgerapp.New(), 400<<10
	s.launch(s.startCommand(), nil)
	s.open()
	s.pass(client.Action{Name: "set_ledger_type", Args: object{"type": "Private"}},
		client.Action{Name: "set_ledger_user", Args: object{"cert": s.user.CertPEM, "roles": []string{"Administrator"}}})
	post := func(path string, collection int, body string) response {
		return s.request(s.nodes[0], "POST", fmt.Sprint(path, "?api-version=2022-05-13&collectionId=", 100+collection), body, "content-type", "application/json")
	}
	entry := fmt.Sprintf(`{"contents":%q}`, strings.Repeat("x", 8000))
	next := untilFull(t, func(i int) response { return post("/app/transactions", i, entry) })
	if got := post("/app/transactions", 0, entry); got.status != 200 {
		t.Errorf("an entry of an existing collection: %+v", got)
	}
	if got := post("/app/batches", next, entry); got.status != 507 || got.header.Get("retry-after") == "" {
		t.Errorf("a batch for a new collection: %+v", got)
	}
}
