package db_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
)

var seeds = flag.Int("seeds", 6, "how many histories are compared with the model")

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

// modelBundle has small steps, so that a few rows reach each boundary.
func modelBundle(t *testing.T) *bundle.Bundle {
	t.Helper()
	b := build(t, "testdata/model")
	for text, replacement := range map[string]string{
		"STEP_ROWS = 100":     "STEP_ROWS = 5",
		"STEP_ENTRIES = 1e3":  "STEP_ENTRIES = 3",
		"SAMPLE_ROWS = 4":     "SAMPLE_ROWS = 1",
		"GROUPS_AT_ONCE = 64": "GROUPS_AT_ONCE = 1",
	} {
		b = patched(t, b, text, replacement)
	}
	return b
}

// firstDifference returns where the tables leave the model, or "".
func firstDifference(t *testing.T, b *bundle.Bundle) string {
	t.Helper()
	s := start(t, b)
	for seed := 1; seed <= *seeds; seed++ {
		for range 30 {
			var result struct{ Difference string }
			s.Post("/app/advance", fmt.Sprint(seed)).Expect(200).JSON(&result)
			if result.Difference != "" {
				return fmt.Sprintf("seed %d: %s", seed, result.Difference)
			}
		}
	}
	return ""
}

func TestTablesFollowTheModel(t *testing.T) {
	tier.Check(t)
	if difference := firstDifference(t, modelBundle(t)); difference != "" {
		t.Error(difference)
	}
}

func TestModelFindsPlantedFaults(t *testing.T) {
	tier.Check(t)
	b := modelBundle(t)
	for name, fault := range map[string][2]string{
		"entries of an unknown index stay":  {"!(id in after)", "false"},
		"a half-done job is not restarted":  {`state.unsaved === "new"`, "false"},
		"a half-built index is trusted":     {`was.status === "building"`, "false"},
		"a renamed variable closes a view":  {`was.status : "unverified"`, `was.status : "building"`},
		"duplicates are not looked for":     {"groups.length > 0", "false"},
		"a unique index is not checked":     {"if (!stale)", "if (false)"},
		"an empty group stays":              {"numbers[1] === 0", "false"},
		"a group is cut off":                {"shards.length - SHARDS", "shards.length - 1"},
		"a page repeats its last item":      {"layout.next(position)", "position"},
		"a rollback forgets the newer rows": {"previous?.version ?? 0", "0"},
	} {
		difference := firstDifference(t, patched(t, b, fault[0], fault[1]))
		if difference == "" {
			t.Errorf("not found: %s", name)
		}
		t.Logf("%s: %.100s", name, difference)
	}
}
