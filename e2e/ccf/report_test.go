//go:build e2e

package ccf

import (
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
)

// record passes a row. Its arguments are the page, the row, the product, our commit, and the commit of the row's suites.
const record = `
import sys, report
page, row, product, commit, suites = sys.argv[1:]
peers = {6 if row[0] == "c" else 7: report.Peer("1.0.0", suites, "2025-11-05")}
report.record(page, {row: report.Result(report.PASSED, "")}, report.Build(product, commit, "2026-12-31"), peers)
`

func TestPageHasTheResultsOfOneBuild(t *testing.T) {
	page := filepath.Join(t.TempDir(), "conformance.md")
	python := strings.TrimSpace(harness.In(".").Run(t, "../../tools/python/find"))
	for _, step := range []struct{ what, run, passed, commit string }{
		{"the first row", "23 p1 aaaa s7", "23", "aaaa"},
		{"a later commit of the same product", "34 p1 bbbb s7", "23 34", "aaaa"},
		{"the other suites", "c23 p1 bbbb s6", "23 34 c23", "aaaa"},
		{"newer suites of CCF 7", "1 p1 bbbb t7", "1 c23", "aaaa"},
		{"another product", "2 p2 cccc t7", "2", "cccc"},
	} {
		harness.In(".").Run(t, python, append([]string{"-B", "-c", record, page}, strings.Fields(step.run)...)...)
		text := harness.ReadText(t, page)
		_, passed, _ := strings.Cut(text, "## Passed")
		passed, _, _ = strings.Cut(passed, "## Not run")
		var rows []string
		words := strings.Fields(passed)
		for i, word := range words {
			if word[0] == '`' {
				rows = append(rows, words[i-1])
			}
		}
		if strings.Join(rows, " ") != step.passed || !strings.Contains(text, "that of commit `"+step.commit+"`") || !strings.Contains(text, "13 months older") {
			t.Fatalf("after %s: want the rows %s of commit %s, and the suites' age, in\n%s", step.what, step.passed, step.commit, text)
		}
	}
}
