//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// partOutput takes what a part prints. It writes the part's log, and shows a Go test as soon as that test
// has failed: the other tests of its package can take half an hour more.
type partOutput struct {
	part        part
	log, events *os.File
	pending     []byte            // the beginning of a line
	running     map[test][]string // the lines of each test that has not ended
	other       []string          // the lines that belong to no test
	err         error
}

// test has no name if it stands for its whole package.
type test struct{ Package, Test string }

// event is a line of go test -json.
type event struct {
	test
	Action, Output string
}

func newPartOutput(p part) (*partOutput, error) {
	log, err := os.Create(p.file(".log"))
	if err != nil {
		return nil, err
	}
	events, err := os.Create(p.file(eventsLog))
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	o := &partOutput{part: p, log: log, events: events, running: map[test][]string{}}
	o.save(log, "$ "+p.command+"\n")
	return o, nil
}

func (o *partOutput) Write(text []byte) (int, error) {
	o.pending = append(o.pending, text...)
	end := bytes.LastIndexByte(o.pending, '\n') + 1
	for line := range strings.Lines(string(o.pending[:end])) {
		o.takeLine(line)
	}
	o.pending = o.pending[end:]
	return len(text), nil
}

// Close returns the first error of any write.
func (o *partOutput) Close() error {
	if len(o.pending) > 0 {
		o.takeLine(string(o.pending) + "\n")
	}
	return errors.Join(o.err, o.log.Close(), o.events.Close())
}

func (o *partOutput) save(f *os.File, text string) {
	if o.err == nil {
		_, o.err = f.WriteString(text)
	}
}

func (o *partOutput) takeLine(line string) {
	var e event
	_ = json.Unmarshal([]byte(line), &e) // any other line has no action
	if e.Action == "" {
		o.save(o.log, line)
		o.other = append(o.other, line)
		if strings.HasPrefix(line, "--- FAIL") { // go test without -json
			fmt.Printf("  %s: %s", o.part, line)
		}
		return
	}
	o.save(o.events, line)
	o.save(o.log, e.Output)
	switch e.Action {
	case "build-output":
		o.other = append(o.other, e.Output)
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") {
			o.running[e.test] = append(o.running[e.test], e.Output)
		}
	case "pass", "skip":
		delete(o.running, e.test)
	case "fail":
		o.showFailure(e.test)
	}
}

// showFailure prints a test's lines. When a package panics or runs out of time, its running tests never end.
// So a package's failure also prints their lines.
func (o *partOutput) showFailure(failed test) {
	var text strings.Builder
	for t, lines := range o.running {
		endsWithPackage := failed.Test == "" && t.Package == failed.Package
		if t == failed || endsWithPackage {
			text.WriteString(excerpt(lines))
			delete(o.running, t)
		}
	}
	fmt.Printf("  %s: FAILED %s %s\n%s", o.part, failed.Package, failed.Test, text.String())
}

// notShown returns the lines that belong to no test, such as those of a linter or the compiler.
func (o *partOutput) notShown() string { return excerpt(o.other) }

// excerpt keeps the beginning, where a panic has its cause, and the end, where most other failures have theirs.
func excerpt(lines []string) string {
	const kept = 60
	if len(lines) > 2*kept {
		gap := fmt.Sprintf("… the log has %d more lines …\n", len(lines)-2*kept)
		lines = slices.Concat(lines[:kept], []string{gap}, lines[len(lines)-kept:])
	}
	var text strings.Builder
	for line := range strings.Lines(strings.Join(lines, "")) {
		text.WriteString("      " + line)
	}
	return text.String()
}
