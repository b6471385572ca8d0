//go:build linux

package main

import (
	"regexp"
	"strings"
)

// makefile is the Makefile without its comments.
type makefile struct {
	rules map[string]string // by target
	rest  string            // variables, and the rules for files
}

var (
	makeComment = regexp.MustCompile(`(?m)^(#|\.PHONY:).*\n| ## .*`)
	makeRule    = regexp.MustCompile(`(?m)^([a-z][a-z0-9 -]*):.*\n(\t.*\n)*`)
)

func parseMakefile(text string) makefile {
	text = makeComment.ReplaceAllString(text, "")
	rules := map[string]string{}
	for _, rule := range makeRule.FindAllStringSubmatch(text, -1) {
		for target := range strings.FieldsSeq(rule[1]) {
			rules[target] += rule[0]
		}
	}
	rest := strings.Fields(makeRule.ReplaceAllString(text, ""))
	return makefile{rules, strings.Join(rest, " ")}
}

// recipes returns the Makefile without the targets that the command does not need.
// So a change of one recipe does not repeat the hours of all others.
func (m makefile) recipes(command string) string {
	needed := []string{m.rest}
	seen := map[string]bool{}
	words := strings.Fields("build " + command)
	for i := 0; i < len(words); i++ {
		if seen[words[i]] {
			continue
		}
		seen[words[i]] = true
		rule := m.rules[words[i]]
		prerequisites, _, _ := strings.Cut(rule, "\n")
		words = append(words, strings.Fields(prerequisites)...)
		needed = append(needed, rule)
	}
	return strings.Join(needed, " ")
}
