//go:build e2e

package data

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// sampleEndpoints fill the tables of the page with more than a page of rows, and show their indexes and sums.
const sampleEndpoints = `
export const fill = () => {
  for (let number = 0; number < 150; number++) {
    orders.insert({ shop: "café", number, day: "2030-01-0" + (1 + (number % 2)), cents: number, voucher: "v" + number });
  }
  prices.insert({ item: "tea", cents: 250 });
  return {};
};
export const show = () => ({
  body: [orders.sums.daily.list().items.map((day) => [day.sum, day.count]), orders.by.voucher.get("v149")?.number, prices.get("tea")],
});
`

// guideProject makes a project of the blocks of the chapter Data that name a file.
func guideProject(t *testing.T, page string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "shop")
	harness.In(".").Run(t, harness.Bin("synod"), "app", "init", dir)
	files := map[string]string{}
	for _, block := range harness.CodeBlocks(page, "ts") {
		comment, code, _ := strings.Cut(block, "\n")
		files[strings.TrimPrefix(comment, "// ")] += code
	}
	files["src/app.ts"] += sampleEndpoints
	for name, code := range files {
		writeText(t, filepath.Join(dir, name), code)
	}
	writeText(t, filepath.Join(dir, "app.json"), `{"endpoints": {"/sample": {
		"post": {"js_module": "app.js", "js_function": "fill", "mode": "readwrite", "authn_policies": ["user_cert"]},
		"get": {"js_module": "app.js", "js_function": "show", "mode": "readonly", "authn_policies": ["user_cert"]}}}}`)
	return dir
}

func writeText(t *testing.T, name, text string) {
	t.Helper()
	testkit.NoError(t, os.WriteFile(name, []byte(text), 0o600))
}

// transferProject makes the application of the recipe's first step, with another text in the place of the schema.
func transferProject(t *testing.T, page, schema string) string {
	t.Helper()
	dir := guideProject(t, page)
	writeText(t, filepath.Join(dir, "app.json"), harness.CodeBlocks(page, "json")[0])
	prices := filepath.Join(dir, "src/prices.ts")
	writeText(t, prices, strings.Replace(harness.ReadText(t, prices), "schema: checkPrice,", schema, 1))
	return dir
}

func TestTransferCopiesAllTables(t *testing.T) {
	t.Parallel()
	page := harness.ReadText(t, testkit.Repo("docs/develop/data.md"))
	shop, transfer := guideProject(t, page), transferProject(t, page, "schema: (row) => row as Price,")
	harness.In(shop).Run(t, testkit.Repo("examples/node_modules/.bin/tsc"))

	start := func(app string) (harness.Sandbox, string) {
		s := harness.In(".").StartSandbox(t, "--app", app, "--members", "1", "--dir", t.TempDir(), "--address", "127.0.0.1:0")
		var proxy struct{ URL string }
		harness.In(s.Dir).WithEnv(s.Env()).StartSynod(t, &proxy, "proxy", "--listen", "127.0.0.1:0", "--state", "proxy.json", "--as", s.Users[0])
		return s, proxy.URL
	}
	deploy := func(s harness.Sandbox, app string) {
		s.Synod(t, "app", "deploy", app, "--as", s.Members[0])
		s.Synod(t, "app", "jobs")
	}
	grant := func(s harness.Sandbox, roles string) {
		s.Synod(t, "user", "set-data", "user0", fmt.Sprintf(`{"roles": [%s]}`, roles), "--as", s.Members[0])
	}
	source, from := start(shop)
	target, to := start(transferProject(t, page, "schema: (p: any) => ({ ...p, cents: p.cents * 100 }),"))
	copyRows := func(want string, succeeds bool) {
		t.Helper()
		out, code := harness.In(t.TempDir()).TryCombined(t, "bash", "-c", harness.CodeBlocks(page, "sh")[0], "transfer", from, to)
		if (code == 0) != succeeds || !strings.Contains(out, want) {
			t.Fatalf("got the exit code %d and %q, want %q", code, out, want)
		}
	}

	user := callerOf(t, source, source.Users[0])
	user(200, "POST", "/sample", "")
	deploy(source, transfer)
	user(404, "POST", "/sample", "")
	if jobs := source.Synod(t, "app", "jobs", "--list"); strings.Contains(jobs, "cancelUnpaid") {
		t.Errorf("a job can write between two pages:\n%s", jobs)
	}

	copyRows("403", false)
	grant(source, `"transfer"`)
	user(403, "PUT", "/tables/prices", `{"items": []}`)
	grant(target, `"transfer", "import"`)
	copyRows("schema has changed a row", false) // after all orders have arrived
	deploy(target, transfer)
	copyRows("the same rows", true)

	deploy(target, shop)
	got := string(callerOf(t, target, target.Users[0])(200, "GET", "/sample", ""))
	if want := `[[[5550,75],[5625,75]],149,{"item":"tea","cents":250}]`; got != want {
		t.Errorf("the new service has %s, want %s", got, want)
	}
}
