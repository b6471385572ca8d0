package jobs

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestOnlyValidProgressIsListed(t *testing.T) {
	for fields, want := range map[string]string{
		`"phase": "check", "percent": 0`:            "checking rows, 0%",
		`"phase": "rewrite", "percent": 100`:        "rewriting rows, 100%",
		`"phase": "failed", "percent": 100`:         "some rows fail the check",
		`"next_ms": 0`:                              "",
		`"phase": "check"`:                          "",
		`"phase": "check", "percent": 101`:          "",
		`"phase": "check", "percent": -1`:           "",
		`"phase": "check", "percent": 1.5`:          "",
		`"phase": "check", "percent": "1"`:          "",
		`"phase": ["check"], "percent": 1`:          "",
		`"phase": "private\u001b[2J", "percent": 1`: "",
	} {
		all, err := List(t.Context(), serve(t, "", respond(http.StatusOK, `{"jobs": [{"name": "a", "due": true, `+fields+`}]}`)))
		if err != nil || len(all) != 1 {
			t.Fatalf("%s: got %v, %v", fields, all, err)
		}
		if got := all[0].Progress; got.Text() != want || want == "" && got != (Progress{}) {
			t.Errorf("%s: got %+v, want %q", fields, got, want)
		}
	}
}

func TestEventsFollowTheProgressOfATable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"table.bids": 4})
		m.progress = func(name string) Progress { return Progress{PhaseRewrite, new(100 - 25*m.left[name])} }
		var got []string
		err := Drain(t.Context(), Options{Dial: m.dial, OnEvent: func(e Event) {
			got = append(got, e.Progress.Text())
			m.after(progressEvery, func() {})
		}})
		want := []string{"rewriting rows, 0%", "rewriting rows, 0%", "rewriting rows, 50%", ""}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	})
}

func TestTheFirstFailureOfACheckHasTheAdvice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"table.bids": 4})
		phase := PhaseCheck
		m.progress = func(string) Progress { return Progress{phase, new(0)} }
		err := Drain(t.Context(), Options{Dial: m.dial, OnEvent: func(Event) {
			phase = PhaseFailed
			m.status["table.bids"] = http.StatusInternalServerError
		}})
		if !strings.Contains(fmt.Sprint(err), FailedAdvice) || !strings.Contains(FailedAdvice, "deploy the newer code again") {
			t.Errorf("got %v, want the advice", err)
		}
	})
}
