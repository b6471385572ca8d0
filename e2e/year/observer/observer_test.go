package observer

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestObserverImportsOnlyTheStandardLibrary(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-tags", "e2e", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil || strings.TrimSpace(string(out)) != "synod/e2e/year/observer" {
		t.Fatalf("got the packages %s (%v), want only the observer", out, err)
	}
}

var start = time.Now().Add(-time.Hour)

func second(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }

// steady returns the evidence of a time in which nothing changes.
func steady(seconds int, writeError error, c Condition, alert bool) (e evidence) {
	for i := range seconds {
		e.probes = append(e.probes, probe{began: second(i), ended: second(i), err: writeError})
		e.statuses = append(e.statuses, Status{At: second(i), Conditions: []Condition{c}})
	}
	if alert {
		e.notifications = []notification{{ID: Rules[c.Type] + "-1", State: "began", received: second(1)}}
	}
	return e
}

func TestOnlyTrueClaimsPass(t *testing.T) {
	refused := errors.New("refused")
	up := Condition{Type: "Available", Status: "True", Severity: "Ok"}
	down := Condition{Type: "Available", Status: "False", Severity: "Error"}
	served, unserved := availability{ServedSeconds: 120}, availability{DownSeconds: 60, UnknownSeconds: 60}
	for name, c := range map[string]struct {
		evidence evidence
		figures  availability
		want     string
	}{
		"all is well":           {steady(120, nil, up, false), served, ""},
		"a reported outage":     {steady(120, refused, down, true), unserved, ""},
		"a status that lags":    {steady(30, refused, up, false), served, ""},
		"a hidden outage":       {steady(120, refused, up, false), unserved, "Available was True"},
		"an invented outage":    {steady(120, nil, down, true), served, "Available was False"},
		"no alert":              {steady(120, refused, down, false), unserved, "without the alert"},
		"an endless alert":      {steady(120, nil, up, true), served, "without a fault"},
		"an outage as service":  {steady(120, refused, down, true), served, "the availability"},
		"service as an outage":  {steady(120, nil, up, false), unserved, "the availability"},
		"time that is left out": {steady(120, nil, up, false), availability{ServedSeconds: 90}, "the availability"},
	} {
		o := &Observer{evidence: c.evidence}
		err := errors.Join(o.CheckClaims(start), c.evidence.checkAvailability(c.figures, start, second(120)))
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestOnlyTheBackupsWindowMayBeLost(t *testing.T) {
	older, newer := Entry{"older", "2.1"}, Entry{"newer", "2.2"}
	for name, c := range map[string]struct {
		entries       []Entry
		disksLost, ok bool
	}{
		"all are there":           {[]Entry{older, newer}, false, true},
		"one is lost":             {[]Entry{older}, false, false},
		"one is there twice":      {[]Entry{older, newer, {"newer", "2.3"}}, false, false},
		"one has moved":           {[]Entry{older, {"newer", "3.2"}}, true, false},
		"lost within the window":  {[]Entry{older}, true, true},
		"lost outside the window": {nil, true, false},
	} {
		o := New(Config{Logf: t.Logf})
		o.evidence = steady(120, nil, Condition{Type: "BackupRecent", Status: "True"}, false)
		o.writes = []write{{contents: "older", transaction: "2.1", at: second(58)}, {contents: "newer", transaction: "2.2", at: second(60)}}
		if c.disksLost {
			o.DisksLost(second(120))
		}
		_, err := o.CheckWrites(c.entries, second(200))
		if (err == nil) != c.ok {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTimeBeforeTheFirstSampleIsNoFault(t *testing.T) {
	o := &Observer{}
	o.ServerStarts()
	unchecked := []Condition{{Type: "BackupRecent", Status: "Unknown", Severity: "Warning"}}
	at := time.Now()
	for sample, wantFault := range []bool{false, true} {
		at = at.Add(2 * lagMax)
		o.evidence.statuses = append(o.evidence.statuses, Status{At: at, Conditions: unchecked})
		err := o.CheckClaims(start)
		if (err != nil) != wantFault {
			t.Errorf("after sample %d: got %v, want a missing alert: %t", sample, err, wantFault)
		}
	}
}
