package statuscmd

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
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

func TestServerRepeatsNoWarningAboutTheState(t *testing.T) {
	nearlyFull := headroom.Report{Memory: headroom.Warning{Reason: headroom.ReasonNearlyFull}}
	for _, tt := range []struct {
		own               headroom.Report
		condition, reason string
		forecast          bool
		want              bool
	}{
		{headroom.Report{Full: "full"}, model.ConditionStoreFull, "AtLimit", false, true},
		{nearlyFull, model.ConditionStoreFull, "AtLimit", false, false},
		{nearlyFull, model.ConditionMemoryLow, headroom.ReasonNearlyFull, false, true},
		{nearlyFull, model.ConditionMemoryLow, headroom.ReasonNearlyFull, true, false},
		{nearlyFull, model.ConditionMemoryLow, model.ReasonOvercommitted, false, false},
		{nearlyFull, model.ConditionDiskLow, headroom.ReasonNearlyFull, false, false},
	} {
		r := report{Nodes: &nodes{headroom: tt.own}}
		if got := r.saysAlready(model.Condition{Type: tt.condition, Reason: tt.reason, Forecast: tt.forecast}); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
