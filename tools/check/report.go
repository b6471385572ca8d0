//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// state is what is known of a part, for the present source.
type state struct {
	key    string
	result *result // nil if it has none that counts
	reason string  // why it has none
	canRun bool    // it has not passed, and nothing is in its way
}

func (s source) judge(p part) state {
	key, err := s.key(p)
	if err != nil {
		return state{reason: err.Error()}
	}
	last := p.result()
	switch {
	case last.Key == key:
		return state{key: key, result: &last, canRun: !last.Passed && p.lack == ""}
	case p.lack != "":
		return state{key: key, reason: p.lack}
	case last.Key != "":
		return state{key: key, reason: "the product, the tests or the size has changed", canRun: true}
	}
	return state{key: key, canRun: true}
}

// summary is a stage's row of the table.
type summary struct {
	passed, notRun           int
	failed, reasons, commits []string
	took, cpu                time.Duration
	selectedOpen             bool // a selected part has not passed
}

func summarize(s stage, selected selection, now source) (sum summary) {
	for _, p := range s.parts {
		st := now.judge(p)
		if st.result == nil {
			sum.notRun++
			sum.reasons = appendNew(sum.reasons, st.reason)
			sum.selectedOpen = sum.selectedOpen || selected.has(p)
			continue
		}
		sum.took += st.result.Took
		sum.cpu += st.result.CPU
		sum.commits = appendNew(sum.commits, st.result.Commit)
		for _, test := range st.result.Skipped {
			sum.reasons = appendNew(sum.reasons, "skipped "+test)
		}
		if st.result.Passed {
			sum.passed++
			if st.result.FailedBefore {
				sum.reasons = append(sum.reasons, "failed before, see "+p.file(failedLog))
			}
			continue
		}
		sum.failed = append(sum.failed, p.name)
		sum.selectedOpen = sum.selectedOpen || selected.has(p)
	}
	return sum
}

func appendNew(list []string, text string) []string {
	if text == "" || slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func (s summary) verdict() string {
	switch {
	case len(s.failed) > 0:
		return "FAILED"
	case s.notRun == 0:
		return "passed"
	case s.passed == 0:
		return "not run"
	}
	return "incomplete"
}

// report prints the table of all stages. It returns an error unless all selected parts have passed, and the
// stages in which only parts that are not selected are open.
func report(stages []stage, selected selection, now source) (others []string, err error) {
	var open []string
	var all summary
	rows := []string{"", now.tableRow("STAGE", "RESULT", "PARTS", "TIME", "CPU", "COMMIT", "REMARKS")}
	for _, s := range stages {
		sum := summarize(s, selected, now)
		remarks := appendNew(nil, s.parts[0].size)
		if len(sum.failed) > 0 {
			remarks = append(remarks, "failed: "+strings.Join(sum.failed, " "))
		}
		remarks = append(remarks, sum.reasons...)
		rows = append(rows, now.tableRow(s.name, sum.verdict(), fmt.Sprintf("%d of %d", sum.passed, len(s.parts)),
			rounded(sum.took).String(), rounded(sum.cpu).String(), strings.Join(sum.commits, " "), strings.Join(remarks, "; ")))
		if sum.selectedOpen {
			open = append(open, s.name)
		} else if sum.passed < len(s.parts) {
			others = append(others, s.name)
		}
		all.passed += sum.passed
		all.failed = append(all.failed, sum.failed...)
	}
	rows = append(rows, fmt.Sprintf("parts: %d passed, %d failed", all.passed, len(all.failed)))
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	_, err = fmt.Fprintln(table, strings.Join(rows, "\n"))
	err = errors.Join(err, table.Flush())
	if err == nil && len(open) > 0 {
		err = fmt.Errorf("still open: %s", strings.Join(open, " "))
	}
	return others, err
}

// tableRow leaves out the commits, unless they describe the results.
func (s source) tableRow(stage, verdict, parts, took, cpu, commits, remarks string) string {
	cells := []string{stage, verdict, parts, took, cpu}
	if s.suite.isOfCommit() {
		cells = append(cells, commits)
	}
	return strings.Join(append(cells, remarks), "\t")
}
