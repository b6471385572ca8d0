package statuscmd

import (
	"strings"
	"testing"
)

func TestOthersTextAddsNoLineToTheReport(t *testing.T) {
	const forged = "x\nhealth    healthy\x1b[2J"
	r := report{Health: unverified, Reason: forged, Warnings: []string{forged}, Unknown: []gap{{"backups", forged}}}
	text := r.text()
	if strings.Count(text, "\nhealth") != 1 || strings.Contains(text, "\x1b") {
		t.Errorf("got %q, want one line about health, and no control character", text)
	}
}
