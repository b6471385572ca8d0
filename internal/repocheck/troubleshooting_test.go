package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestTroubleshootingQuotesExistingMessages wants every message that
// docs/operate/troubleshooting.md explains to stand in the code. A message is a code span in the
// first column of a table, and … in it is a value.
func TestTroubleshootingQuotesExistingMessages(t *testing.T) {
	var code strings.Builder
	sources(t, func(name, text string) {
		if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			code.WriteString(text)
		}
	})
	text := regexp.MustCompile(`"\s*\+\s*"`).ReplaceAllString(code.String(), "") // long messages are joined
	foreign := []string{"connection refused", "certificate signed by unknown authority", "certificate has expired"}
	cell := regexp.MustCompile("(?m)^\\| ([^|]*`[^|]*) \\|")
	span := regexp.MustCompile("`([^`]*)`")
	found := 0
	for _, first := range cell.FindAllStringSubmatch(readText(t, "docs/operate/troubleshooting.md"), -1) {
		for _, message := range span.FindAllStringSubmatch(first[1], -1) {
			found++
			for part := range strings.SplitSeq(message[1], "…") {
				if part = strings.TrimSpace(part); !strings.Contains(text, part) && !slices.Contains(foreign, part) {
					t.Errorf("docs/operate/troubleshooting.md explains %q, and %q is not in the code: take the message's present words", message[1], part)
				}
			}
		}
	}
	if found < 30 {
		t.Errorf("found only %d messages", found)
	}
}
