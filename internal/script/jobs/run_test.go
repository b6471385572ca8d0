package jobs

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// after lets the test's own clock advance, and then calls f.
func (m *mock) after(d time.Duration, f func()) {
	time.Sleep(d)
	m.locked(f)
}

func TestJobsTakeTurnsAndOneThatFailsStopsNoOther(t *testing.T) {
	for _, status := range []int{500, 503} {
		synctest.Test(t, func(t *testing.T) {
			m := newMock(map[string]int{"bad": 1, "long": 4, "often": -1, "short": 2})
			m.status["bad"] = status
			var order []string
			err := Drain(t.Context(), Options{Dial: m.dial, OnEvent: func(e Event) {
				if e.Err == nil {
					order = append(order, e.Job)
				}
			}})
			if want := []string{"long", "often", "short", "long", "short", "long", "long"}; !slices.Equal(order, want) {
				t.Errorf("got the steps %q, want %q", order, want)
			}
			if text := fmt.Sprint(err); !strings.Contains(text, "the job bad has failed") || strings.Contains(text, "private") {
				t.Errorf("got %s, want the job's name without its message", text)
			}
		})
	}
}

func TestDrainRetriesAJobThatAnotherOneMends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"expire": 1, "index": 3})
		m.status["expire"] = 500
		err := Drain(t.Context(), Options{Dial: m.dial, OnEvent: func(e Event) {
			if e.Done {
				clear(m.status)
			}
		}})
		if err != nil || m.left["expire"] != 0 {
			t.Errorf("got %v with the steps %v left, want all done", err, m.left)
		}
	})
}

func TestAJobThatStaysDueIsNoSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"expire": 1})
		m.status["expire"] = 200
		err := Drain(t.Context(), Options{Dial: m.dial})
		if !strings.Contains(fmt.Sprint(err), "expire is due, but does not run") {
			t.Errorf("got %v, want the job's name", err)
		}
	})
}

// With a short period, the job is due again in each list.
func TestAnotherCallerDoesNotMakeDrainFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"often": -1})
		m.overtaken = 3
		err := Drain(t.Context(), Options{Dial: m.dial})
		if err != nil {
			t.Error(err)
		}
	})
}

func TestAStepThatAnElectionUndoesIsNotDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"index": 1})
		m.downUntil = time.Now().Add(10 * time.Second)
		m.undo = 2
		var events []Event
		err := Drain(t.Context(), Options{Dial: m.dial, OnEvent: func(e Event) { events = append(events, e) }})
		if err != nil || m.left["index"] != 0 || !slices.Equal(events, []Event{{Job: "index", Steps: 1, Done: true}}) {
			t.Errorf("got %v, %v, want only the step that was committed", events, err)
		}
	})
}

func TestDrainGivesUpOnAServiceThatStaysDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(nil)
		m.downUntil = time.Now().Add(time.Hour)
		err := Drain(t.Context(), Options{Dial: m.dial})
		if !errors.Is(err, io.ErrUnexpectedEOF) || m.dials < 2 {
			t.Errorf("got %v after %d connections, want the cause after several", err, m.dials)
		}
	})
}

func TestAnApplicationWithoutTheMarkGetsNoRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unmarked := strings.Replace(markedEndpoints, `{"x-synod-jobs": true}`, `"text"`, 1)
		m := newMock(map[string]int{"endless": 1e9})
		m.endpoints = unmarked
		m.watch(t)
		m.after(time.Hour, func() {
			if len(m.calls) != 0 || m.discovery != 1 {
				t.Errorf("got the requests %q and %d to governance, want none and 1", m.calls, m.discovery)
			}
			m.endpoints = markedEndpoints
			m.checksum++
		})
		m.after(10*time.Second+time.Millisecond, func() {
			if steps := m.count("endless"); steps < 180 || steps > 201 {
				t.Errorf("got %d steps in the 10 s after a deployment, want 20 a second", steps)
			}
			m.endpoints = unmarked
			m.checksum++
			m.calls = nil
		})
		m.after(time.Hour, func() {
			if len(m.calls) != 0 {
				t.Errorf("got the requests %q after a rollback, want none", m.calls)
			}
		})
	})
}

func TestWatchSleepsUntilAJobIsDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"expire": 1})
		m.dueAt["expire"] = time.Now().Add(90 * time.Second)
		m.watch(t)
		m.after(91*time.Second, func() {
			if want := []string{"jobs", "jobs", "jobs", "expire", "jobs"}; !slices.Equal(m.calls, want) {
				t.Errorf("got the requests %q, want %q", m.calls, want)
			}
		})
	})
}

func TestWatchBacksOffUntilADeploymentMendsTheJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMock(map[string]int{"bad": 1})
		m.status["bad"] = 500
		m.watch(t)
		m.after(time.Hour, func() {
			if tries := m.count("bad"); tries < 12 || tries > 25 || len(m.failures) != 1 {
				t.Errorf("got %d attempts in an hour and the failures %v, want 12 to 25, and one", tries, m.failures)
			}
			clear(m.status)
			m.checksum++
		})
		m.after(2*time.Second, func() {
			if m.left["bad"] != 0 || len(m.failures) != 0 {
				t.Errorf("got the steps %v left and the failures %v, want none", m.left, m.failures)
			}
		})
	})
}
