package statuscmd

import (
	"strings"
	"testing"

	"synod/internal/node/nodewire/headroom"
)

func TestOthersTextAddsNoLineToTheReport(t *testing.T) {
	const forged = "x\nhealth    healthy\x1b[2J"
	r := report{Health: unverified, Reason: forged, Warnings: []string{forged}, Unknown: []gap{{"backups", forged}}}
	text := r.text()
	if strings.Count(text, "\nhealth") != 1 || strings.Contains(text, "\x1b") {
		t.Errorf("got %q, want one line about health, and no control character", text)
	}
}

func TestFullOrPausedServiceIsNotHealthy(t *testing.T) {
	for _, tt := range []struct {
		headroom headroom.Report
		want     string
	}{
		{headroom.Report{Disk: headroom.Warning{Message: "the cause"}}, healthy},
		{headroom.Report{Memory: headroom.Warning{Message: "the cause"}}, healthy},
		{headroom.Report{Full: "the cause"}, degraded},
		{headroom.Report{Paused: "the cause"}, degraded},
	} {
		r := report{Health: healthy}
		r.addHeadroom(tt.headroom)
		if r.Health != tt.want || !strings.Contains(r.text(), "Warnings:\n  the cause") {
			t.Errorf("%+v: got %q, want %s with a warning", tt.headroom, r.text(), tt.want)
		}
	}
}
