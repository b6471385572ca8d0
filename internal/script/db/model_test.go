package db_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
)

var seeds = flag.Int("seeds", 4, "how many histories are compared with the model")

// searchedSeeds bounds the search for a planted fault.
const searchedSeeds = 12

// patched returns a bundle in which a text of synod:db is replaced.
func patched(t *testing.T, b *bundle.Bundle, text, replacement string) *bundle.Bundle {
	t.Helper()
	modules := slices.Clone(b.Modules)
	m := &modules[slices.IndexFunc(modules, func(m bundle.Module) bool { return m.Name == db.Module })]
	if strings.Count(m.Source, text) != 1 {
		t.Fatalf("%s does not have %q exactly once", db.Module, text)
	}
	m.Source = strings.Replace(m.Source, text, replacement, 1)
	return &bundle.Bundle{Metadata: b.Metadata, Modules: modules}
}

// modelBundle has small steps, so that a few rows reach each boundary. It also has
// the module of release 0.6.0, since a rollback may bring that back.
func modelBundle(t *testing.T) *bundle.Bundle {
	t.Helper()
	release := testkit.Must(bundle.Parse(testkit.Must(os.ReadFile("testdata/release-0.6.0/bundle.json"))))
	released := patched(t, release, "STEP_ROWS = 100", "STEP_ROWS = 5").Texts()[db.Module]

	b := patched(t, build(t, "testdata/model"), "STEP_ROWS = 100", "STEP_ROWS = 5")
	b = patched(t, b, "GROUPS_AT_ONCE = 64", "GROUPS_AT_ONCE = 1")
	for _, name := range []string{"app.js", "odd.js"} {
		entry := &b.Modules[slices.IndexFunc(b.Modules, func(m bundle.Module) bool { return m.Name == name })]
		entry.Source = `import * as released from "released.js"; ` + entry.Source
	}
	b.Modules = append(b.Modules, bundle.Module{Name: "released.js", Source: released})
	return b
}

// difference says where the table leaves the model. It is empty if they agree.
type difference struct {
	Difference string
	Events     []string
}

// runHistory has a service for each seed, because an interpreter can declare only so many tables.
func runHistory(t *testing.T, b *bundle.Bundle, seed int) difference {
	t.Helper()
	s := start(t, b)
	call := map[string]any{"seed": seed}
	for {
		var result struct {
			difference
			Ended bool
		}
		response := s.Post("/app/advance", call).Expect(200)
		response.JSON(&result)
		call["previousId"] = response.Header("x-ms-ccf-transaction-id")
		if result.Ended {
			return result.difference
		}
	}
}

func TestTablesFollowTheModel(t *testing.T) {
	tier.Check(t)
	b := modelBundle(t)
	for seed := 1; seed <= *seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			found := runHistory(t, b, seed)
			if found.Difference != "" {
				t.Errorf("%s\n%s", strings.Join(found.Events, "\n"), found.Difference)
			}
		})
	}
}

// Each fault breaks one rule of the module. Its search begins with a seed that finds it early.
var plantedFaults = []struct {
	name              string
	seed              int
	text, replacement string
}{
	{"rows are rewritten although one fails", 1, "if (!found) return true;", "return true;"},
	{"the check does not ask the schema", 10, "upgraderOf(table2, !state.withoutSchema)", "upgraderOf(table2, false)"},
	{"a read does not ask the schema", 7, "withSchema = table2.key.fields !== void 0", "withSchema = false"},
	{"the job stores the schema's output", 1, "table2.validate(fill(JSON.parse(json), table2.defaults));", "json = exactJSON(table2.validate(JSON.parse(json)));"},
	{"an upgrade may change the key", 4, "checkSameKey(table2, hexOf(key), row);\n  if (withSchema", "if (withSchema"},
	{"other code continues a half-done job", 14, "table2.hasFunctions || !stored.visited", "table2.hasFunctions"},
	{"a changed helper is not noticed", 6, "table2.hasFunctions || !stored.visited", "!stored.visited"},
	{"an index with other fields serves", 9, "was.fingerprint !== view.fingerprint", "false"},
	{"a half-built index serves", 1, `|| was.status === "building"`, ""},
	{"an index serves before its rows are rewritten", 1, "this.openViews(progress.stale)", "this.openViews([])"},
	{"an index serves while an upgrade may have changed", 51, `upgraded ? statusAfter(view, was, isSameSource) : "building"`, "statusAfter(view, was, isSameSource)"},
	{"an index by fields closes without need", 1, "return was.status;", `return "building";`},
	{"a function serves although its module has changed", 1, `isSameSource ? "unverified" : "building"`, `"unverified"`},
	{"a function closes although only other modules have changed", 6, `isSameSource ? "unverified" : "building"`, `"building"`},
	{"an index by a field with a new default serves", 2, "if (used.length === 0) return view;", "return view;"},
	{"an upgrade gets no default", 1, "fill(row, recordedDefaults(table2, version));", ""},
	{"a deleted row stays among the faults", 2, "  forgetFaults(table2, key);", ""},
	{"a table by fields needs a job without need", 3, "hasFunctions: !key.fields ||", "hasFunctions: true ||"},
	{"a changed list of key fields serves", 3, "if (isNew) throw", "if (false) throw"},
	{"a changed key function serves", 1, "state.key === table2.keyFingerprint ||", "true ||"},
	{"a unique index lapses during the check", 2, "if (!isChecked(table2, state, key)) throw", "if (false) throw"},
	{"a unique index forgets the rows that await their rewrite", 6, "[, key] of future", "[, key] of []"},
	{"duplicates are not looked for", 1, "if (!mayRepeat) continue;", "continue;"},
	{"only one of two duplicates is listed", 6, "other of others)", "other of [])"},
	{"a failing row cannot be mended", 11, "return key !== void 0 && [FAILING", "return false && [FAILING"},
	{"the findings stay", 1, `progress.phase === "clear" && this.clearFindings()`, `progress.phase === "clear"`},
	{"a bound of another type is accepted", 1, "i >= first && hasOtherType", "false && hasOtherType"},
	{"a key of another type finds nothing", 1, "if (hasOtherType(keyed, before, encoded) &&", "if (false &&"},
	{"an undefined prefix lists all rows", 1, `"prefix" in options`, "false"},
	{"a cursor overrides a bound that has moved", 3, "if (next > span.from)", ""},
	{"a follower misses the rewrite", 1, "rewritten && !lacksUpgrade(table2, from, version)", "rewritten"},
	{"a cursor outlives a rebuild", 1, "if (status.moved) return;", "return;"},
	{"a savepoint undoes nothing", 1, "synchronousDepth--;", "synchronousDepth--; keep = true;"},
	{"the node writes while the job is under way", 1, "!state.visited || state.plain", "state.plain"},
	{"the node does not learn which indexes are being built", 1, "isRewrite, building }", "isRewrite }"},
	{"a group is cut off", 1, "shards.length - SHARDS", "shards.length - 1"},
	{"a page repeats its last item", 1, "layout.next(position)", "position"},
}

func TestModelFindsPlantedFaults(t *testing.T) {
	tier.Search(t, "make long") // it tests the search, which CI runs in TestTablesFollowTheModel
	b := modelBundle(t)
	for _, fault := range plantedFaults {
		t.Run(fault.name, func(t *testing.T) {
			t.Parallel()
			faulty := patched(t, b, fault.text, fault.replacement)
			for seed := fault.seed; seed < fault.seed+searchedSeeds; seed++ {
				found := runHistory(t, faulty, seed)
				if found.Difference != "" {
					t.Logf("seed %d, after %d events: %.120s", seed, len(found.Events), found.Difference)
					return
				}
			}
			t.Error("no history finds the fault")
		})
	}
}

// Few histories reach this case.
func TestFailingRowKeepsItsUniqueTuple(t *testing.T) {
	s := start(t, console(t, `const t = table("t", { key: ["id"] })`))
	s.eval(`[{ id: 1, code: "a", n: 1 }, { id: 2, code: "a" }, { id: 3, code: "b" }, { id: 4, code: "c" }].map(t.insert)`).Expect(200)
	s.deploy(t, console(t, `const t = table("t", { key: ["id"],
		indexes: { code: { key: ["code"], unique: true } }, sums: { all: { by: [], of: "n" } } })`))
	s.step("table.t").ExpectBody(hasMore)
	s.eval(`t.put({ id: 4, code: "b", n: 1 })`).ExpectError(409, "Conflict")
	s.eval(`t.put({ id: 2, code: "a", n: 1 })`).Expect(200)
	s.eval(`t.failures().items.filter((f) => f.index).map((f) => f.row.id)`).ExpectBody("[1,2]")
}
