package appdiff

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/trust/evidence"
)

// declaring returns an application with one module, as the build would end it.
func declaring(code string) *evidence.Application {
	source := `import { job, table, __nameJobs, __noteModule } from "synod/db.js"; import * as own from "a.js"; const same = (r) => r;` + code + ";__nameJobs(own)"
	return &evidence.Application{
		Endpoints: map[string]map[string]string{"GET /a": {"js_module": `"/a.js"`}},
		Modules:   map[string]string{"a.js": source, db.Module: testkit.Must(bundle.DBSource())},
	}
}

// wantLines checks that a text has exactly one line for each beginning, in their order.
func wantLines(t *testing.T, m *Migration, want ...string) {
	t.Helper()
	rest := m.Text()
	for _, beginning := range want {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		if !strings.HasPrefix(line, beginning) {
			t.Errorf("got the line %q, want %q", line, beginning)
		}
	}
	if rest != "" {
		t.Errorf("got further lines:\n%s", rest)
	}
}

func TestMigrationOfTablesAndJobs(t *testing.T) {
	tier.Check(t)
	before := declaring(`
		table("a", { key: ["id"], indexes: { kept: ["x"] } });
		table("b", { key: ["id"], indexes: { gone: ["x"], code: (r) => [r.x], kept: ["x"], once: ["x"] }, sums: { s: { by: [], of: "x" } } });
		table("c", { key: ["id"], version: 2, upgrade: { 1: same } });
		table("d", { key: ["id"] });
		table("e", { key: (r) => [r.id] });
		table("f", { key: ["id"] });
		table("g", { key: ["id"] });
		table("h", { key: ["id"], version: 2, upgrade: { 1: same } });
		table("unchanged", { key: ["id"], indexes: { kept: ["x"] } });
		export const fill = job({}, same), kept = job({}, same)`)
	after := declaring(`
		table("a", { key: ["id"], indexes: { kept: ["x"] }, version: 2, upgrade: { 1: same } });
		table("b", { key: ["id"], indexes: { added: ["x"], code: (r) => [r.x], kept: ["x"], once: { key: ["x"], unique: true } }, sums: { s: { by: [], of: "y" } } });
		table("c", { key: ["id"] });
		table("d", { key: ["lot", "id"] });
		table("e", { key: (r) => [r.lot] });
		table("f2\nwarning: \u202e", { key: ["id"] });
		table("g", { key: ["id"], version: 2 ** 50, upgrade: { 1: same } });
		table("h", { key: ["id"], version: 2 });
		table("unchanged", { key: ["id"], indexes: { kept: ["x"] } });
		export const refill = job({}, same), kept = job({}, same), often = job({ every: "1h" }, same)`)
	wantLines(t, PlanMigration(t.Context(), before, after),
		"migration: table a: version 1 -> 2",
		"migration: table a: NotReady until its job has been through all rows: by.kept",
		"migration: table b: the index by.added is new",
		"migration: table b: the index by.gone is removed",
		"migration: table b: the unique index by.once is changed",
		"migration: table b: the sum sums.s is changed",
		"migration: table b: NotReady until its job has been through all rows: by.added, by.code, by.once, sums.s",
		`migration: table "f2\nwarning: \u202e" is new`,
		"migration: table g: version 1 -> 1125899906842624",
		"migration: job refill will run once",
		"warning: table c gets a lower version, 2 -> 1",
		"warning: table d gets another key, [id] -> [lot, id]",
		`warning: table e gets another key, "(r) => [r.id]" -> "(r) => [r.lot]"`,
		"warning: table f is left behind",
		"warning: table g has no upgrade from version 2, so the new code cannot read rows of version 2 or lower. If there are any, add upgrade[2]",
		"warning: table h loses its upgrade from version 1",
		"warning: one-time jobs are added while others are removed (fill)",
	)
	wantLines(t, PlanMigration(t.Context(), declaring(`table("a", { key: ["id"] })`), declaring(`table("a", { key: ["id"] }); 1`)))
}

func TestMigrationOfDefaultsAndSources(t *testing.T) {
	tier.Check(t)
	const tables = `__noteModule("same");
		table("a", { key: ["id"], indexes: { id: ["id"], s: ["s.t"] }, defaults: %s });
		table("b", { key: (r) => same(r.id), indexes: { f: (r) => r.x } });
		table("c", { key: ["id"], defaults: { n: %d } });
		__noteModule("%[2]d");
		table("d", { key: (r) => same(r.id), indexes: { f: (r) => r.x, id: ["id"] } })`
	m := PlanMigration(t.Context(), declaring(fmt.Sprintf(tables, "{ gone: 1 }", 1)), declaring(fmt.Sprintf(tables, "{ s: { t: 1 } }", 2)))
	wantLines(t, m,
		"migration: table a: rows that lack the field s get its default",
		"migration: table a: NotReady until its job has been through all rows: by.s",
		"migration: table d: its key function may use code that has changed",
		"migration: table d: NotReady until its job has been through all rows: by.f",
		"warning: table a loses the default of gone",
		"warning: table c gets another default of n",
	)
	if m.Unreadable() != "table c" || m.Risks() != "" {
		t.Errorf("got %q and %q, want only the table c", m.Unreadable(), m.Risks())
	}
}

func TestRisksOfADeployment(t *testing.T) {
	tier.Check(t)
	const (
		table = `table("a", { key: ["id"] });`
		pay   = `export const pay = job({}, same);`
	)
	for after, want := range map[string]string{
		table: "",
		table + pay + `table("b", { key: ["id"] }); export const other = job({}, same)`: "",
		`table("b", { key: ["id"] });` + pay:                                            "the rows of table a would be left behind",
		table + `export const payAll = job({}, same)`:                                   "the one-time job pay may run again as payAll",
		table + `export const pay = job({ every: "1d" }, same)`:                         "the one-time job pay would run again",
		"null.x": "its tables and jobs cannot be compared with the deployed ones",
	} {
		got := PlanMigration(t.Context(), declaring(table+pay), declaring(after)).Risks()
		if got != want {
			t.Errorf("%s: got %q, want %q", after, got, want)
		}
	}
}

func TestOnlyCertainLossesMakeATableUnreadable(t *testing.T) {
	tier.Check(t)
	const before = `
		for (const name of "abcdefg") table(name, { key: ["id"] });
		table("h", { key: ["id"], version: 2, upgrade: { 1: same } })`
	const after = `
		table("a", { key: ["lot"] });
		table("b", { key: ["lot", "id"], version: 3, upgrade: { 1: same } });
		table("c", { key: ["id"], version: 2 });
		table("d", { textKey: (r) => r.id });
		table("e", { key: (r) => [r.id] });
		table("f", { key: ["renamed"], version: 2, upgrade: { 1: same } });
		table("h", { key: ["lot", "id"] });
		table("i", { key: ["id"], version: 2 })`
	for _, c := range []struct {
		before *evidence.Application
		after  string
		want   string
	}{
		{declaring(before), after, "table a, table b, table c, table d"},
		{declaring(before), after + ";ccf.kv.settings.size", ""},
		{&evidence.Application{}, after, ""},
	} {
		got := PlanMigration(t.Context(), c.before, declaring(c.after)).Unreadable()
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestABundleOfRelease040IsDescribed(t *testing.T) {
	tier.Check(t)
	text := testkit.Must(os.ReadFile("../../script/db/testdata/release-0.4.0/bundle.json"))
	released := testkit.Must(FromBundle(testkit.Must(bundle.Parse(text))))
	wantLines(t, PlanMigration(t.Context(), &evidence.Application{}, released),
		"migration: table orders is new",
		"migration: job once will run once",
		"migration: job billing will run once",
		"migration: the new application has another synod:db than this release",
	)
}

func TestWhatCannotBeDescribedDoesNotLookUnchanged(t *testing.T) {
	tier.Check(t)
	const unknown = "warning: the new application cannot be described, so it is not known what happens to tables and jobs: "
	for code, want := range map[string]string{
		`throw new Error("a\n\x1b[2J" + "b".repeat(1e6))`: unknown + `"its modules do not load: Error: a \x1b[2Jbbb`,
		`new ArrayBuffer(600 << 20)`:                      unknown + `"its modules do not load`,
		`Array.prototype.toJSON = () => null`:             unknown + `"its description is malformed"`,
		`table("n".repeat(2 << 20), { key: ["id"] })`:     unknown + `"its description has`,
		`ccf.kv.settings.size`:                            "warning: the new application reads the store while it loads",
	} {
		m := PlanMigration(t.Context(), &evidence.Application{}, declaring(code))
		wantLines(t, m, want)
		if len(m.Text()) > 500 {
			t.Errorf("%s: got %d bytes", code, len(m.Text()))
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	began := time.Now()
	wantLines(t, PlanMigration(ctx, &evidence.Application{}, declaring("for (;;);")), unknown)
	if took := time.Since(began); took > 15*time.Second {
		t.Errorf("an endless module has taken %s, although its context has ended", took)
	}
	wantLines(t, PlanMigration(t.Context(), declaring("null.x"), declaring("export const fill = job({}, same)")),
		"migration: job fill will run once", "warning: the deployed application cannot be described")
}

func TestManyChangesHideNoWarning(t *testing.T) {
	tier.Check(t)
	after := declaring(fmt.Sprintf(`for (let i = 0; i < %d; i++) table("a" + i, { key: ["id"] })`, migrationLinesMax+7))
	m := PlanMigration(t.Context(), declaring(`table("z", { key: ["id"] })`), after)
	if !strings.Contains(m.Text(), "migration: 7 more lines are not shown\nwarning: table z is left behind") {
		t.Errorf("got:\n%s", m.Text())
	}
}
