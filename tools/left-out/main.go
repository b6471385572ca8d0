// Command left-out prints the tests that a run has skipped, by their reason. make check ends with it:
//
//	left-out LIST RESULTS…
//
// RESULTS are the outputs of go test -json. It fails if a test of a defence, which LIST names, has not
// passed: a missing tool, a build tag or a tier could otherwise take it out of CI unnoticed.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: left-out LIST RESULTS…")
	}
	all := results{}
	for _, name := range os.Args[2:] {
		err := all.add(read(name))
		if err != nil {
			log.Fatal(err)
		}
	}
	fmt.Print(all.describeSkipped())
	err := all.checkDefences(read(os.Args[1]))
	if err != nil {
		log.Fatal(err)
	}
}

func read(name string) string {
	text, err := os.ReadFile(name) //nolint:gosec // the caller's own file
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}

type test struct{ Package, Test string }

// result is what all stages together say about a test. One stage can skip what another runs.
type result struct {
	passed, skipped bool
	lastLine        string // of a skipped test, the reason
}

type results map[test]result

// framing is what go test and testscript put before a test's own words.
var framing = regexp.MustCompile(`^\s*(=== .*|--- .*|\S+\.go:\d+: ?)`)

func (all results) add(events string) error {
	decoder := json.NewDecoder(strings.NewReader(events))
	for {
		var event struct {
			test
			Action, Output string
		}
		err := decoder.Decode(&event)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the output of go test -json: %w", err)
		}
		if event.Test == "" {
			continue
		}
		r := all[event.test]
		r.passed = r.passed || event.Action == "pass"
		r.skipped = r.skipped || event.Action == "skip"
		line := strings.TrimSpace(framing.ReplaceAllString(event.Output, ""))
		if line != "" {
			r.lastLine = line
		}
		all[event.test] = r
	}
}

func (all results) describeSkipped() string {
	byReason := map[string][]string{}
	for t, r := range all {
		if r.skipped && !r.passed {
			byReason[r.lastLine] = append(byReason[r.lastLine], strings.TrimPrefix(t.Package, "synod/")+" "+t.Test)
		}
	}
	var text strings.Builder
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		slices.Sort(byReason[reason])
		fmt.Fprintf(&text, "left out: %s\n    %s\n", reason, strings.Join(byReason[reason], "\n    "))
	}
	return text.String()
}

// namedTest is a test in the list, with the mark of one that cannot run in CI.
var namedTest = regexp.MustCompile(`(\w+\.Test\w+)( \(not in CI\))?`)

func (all results) checkDefences(list string) error {
	passed := map[string]bool{}
	for t, r := range all {
		if r.passed {
			passed[path.Base(t.Package)+"."+t.Test] = true
		}
	}
	// Go also passes a test whose subtests were skipped. Only tier.Size may skip a part of a defence's test.
	for t, r := range all {
		name, _, _ := strings.Cut(path.Base(t.Test), "#") // Go numbers subtests that have the same name
		if r.skipped && !r.passed && name != "full_size" {
			parent, _, _ := strings.Cut(t.Test, "/")
			delete(passed, path.Base(t.Package)+"."+parent)
		}
	}
	named := namedTest.FindAllStringSubmatch(list, -1)
	if len(named) == 0 {
		return errors.New("the list names no test")
	}
	var missing []error
	for _, match := range named {
		name, excused := match[1], match[2] != ""
		if !passed[name] && !excused {
			missing = append(missing, fmt.Errorf("%s tests a defence, but has not passed: make check must run it", name))
		}
	}
	return errors.Join(missing...)
}
