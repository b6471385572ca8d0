package harness

import (
	"regexp"
	"slices"
	"strings"
)

// Step is a block of commands, and the output that the page shows for it, if any.
type Step struct{ Commands, Shown string }

// Steps returns those of a Markdown text.
func Steps(markdown string) (steps []Step) {
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:\n```text\n(.*?)```)?")
	for _, match := range blocks.FindAllStringSubmatch(markdown, -1) {
		steps = append(steps, Step{Commands: match[1], Shown: match[2]})
	}
	return steps
}

// varying matches what differs between runs: times, addresses, IDs in hex, and transaction IDs.
var varying = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]+Z|127\.0\.0\.1:\d+|\b[0-9a-f]{8,}\b|\b\d+\.\d+\b`)

// MissingLine returns the first shown line that was not printed after those before it, or "". In a shown
// line, "…" stands for any text, and the widths of columns do not count.
func MissingLine(shown, printed string) string {
	normalize := func(line string) string {
		return varying.ReplaceAllString(strings.Join(strings.Fields(line), " "), "#")
	}
	rest := strings.Split(printed, "\n")
	for line := range strings.Lines(shown) {
		want := normalize(line)
		if want == "…" {
			continue
		}
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*") + "$")
		at := slices.IndexFunc(rest, func(got string) bool { return pattern.MatchString(normalize(got)) })
		if at < 0 {
			return line
		}
		rest = rest[at+1:]
	}
	return ""
}
