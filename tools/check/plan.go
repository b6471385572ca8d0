//go:build linux

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// part is one command, and a line of `stages list`.
type part struct {
	suite       suite
	stage, name string
	files       fileSet // its own tests, and the pages that they read
	size        string  // of its stage, for the table
	width       int     // how many such parts the machine runs side by side
	lack        string  // why it cannot run on this machine, or ""
	command     string
}

func (p part) String() string { return p.stage + "/" + p.name }

// stage is a row of the table.
type stage struct {
	name  string
	parts []part
}

func allParts(stages []stage) (parts []part) {
	for _, s := range stages {
		parts = append(parts, s.parts...)
	}
	return parts
}

// fileSet is a list of regular expressions. As in .gitignore, the last one that matches a name decides,
// and one that begins with ! leaves the file out.
type fileSet []filePattern

type filePattern struct {
	*regexp.Regexp
	excludes bool
}

func parseFileSet(text string) (set fileSet, err error) {
	for field := range strings.FieldsSeq(text) {
		expression, excludes := strings.CutPrefix(field, "!")
		compiled, err := regexp.Compile(expression)
		if err != nil {
			return nil, err
		}
		set = append(set, filePattern{compiled, excludes})
	}
	return set, nil
}

func (set fileSet) has(name string) bool {
	for _, pattern := range slices.Backward(set) {
		if pattern.MatchString(name) {
			return !pattern.excludes
		}
	}
	return false
}

func (su suite) readPlan() ([]stage, error) {
	text, err := output(su.script(), "list")
	if err != nil {
		return nil, err
	}
	var stages []stage
	for line := range strings.Lines(text) {
		p, err := parsePart(strings.TrimSuffix(line, "\n"))
		if err != nil {
			return nil, fmt.Errorf("%s has printed %q: %w", su.script(), line, err)
		}
		p.suite = su
		if len(stages) == 0 || stages[len(stages)-1].name != p.stage {
			stages = append(stages, stage{name: p.stage})
		}
		last := &stages[len(stages)-1]
		last.parts = append(last.parts, p)
	}
	if len(stages) == 0 {
		return nil, fmt.Errorf("%s lists no stages", su.script())
	}
	return stages, nil
}

func parsePart(line string) (part, error) {
	fields := strings.Split(line, "\t")
	if len(fields) != 7 {
		return part{}, fmt.Errorf("it has %d fields, want 7", len(fields))
	}
	files, err := parseFileSet(fields[2])
	if err != nil {
		return part{}, err
	}
	width, err := strconv.Atoi(fields[4])
	if err != nil || width < 1 {
		return part{}, fmt.Errorf("%q parts cannot run side by side: want a number from 1", fields[4])
	}
	return part{stage: fields[0], name: fields[1], files: files, size: fields[3], width: width, lack: fields[5], command: fields[6]}, nil
}

// selection has names such as ccf-suites, ccf-suites/rows and year/7.
type selection struct{ only, skip []string }

func (p part) isIn(name string) bool { return strings.HasPrefix(p.String()+"/", name+"/") }

func (s selection) has(p part) bool {
	return (len(s.only) == 0 || slices.ContainsFunc(s.only, p.isIn)) && !slices.ContainsFunc(s.skip, p.isIn)
}

// check refuses a mistyped name, and a selection that could pass without running anything.
func (s selection) check(stages []stage) error {
	parts := allParts(stages)
	var names []string
	for _, st := range stages {
		names = append(names, st.name)
	}
	for _, name := range slices.Concat(s.only, s.skip) {
		if !slices.ContainsFunc(parts, func(p part) bool { return p.isIn(name) }) {
			return fmt.Errorf("there is no stage or part %s. The stages are %s", name, strings.Join(names, " "))
		}
	}
	if !slices.ContainsFunc(parts, s.has) {
		return fmt.Errorf("nothing is left to run without %s", strings.Join(s.skip, " "))
	}
	return nil
}
