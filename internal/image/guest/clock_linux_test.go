package guest

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"synod/internal/image/clock"
	"synod/internal/lab/testkit"
)

// noTime stands for an attempt at which no server responds.
const noTime = time.Duration(-1)

// scripted is a timekeeper that measures given offsets, and then ends its context. It sets no clock.
type scripted struct {
	timekeeper
	logged    bytes.Buffer
	requests  []unix.Timex
	published []string // before each attempt
}

func script(t *testing.T, offsets ...time.Duration) (context.Context, *scripted) {
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	s := &scripted{}
	s.log, s.file = slog.New(slog.NewTextHandler(&s.logged, nil)), filepath.Join(t.TempDir(), "clock.json")
	s.adjust = func(request *unix.Timex) (int, error) {
		s.requests = append(s.requests, *request)
		return 0, nil
	}
	s.measure = func(context.Context) (clock.Measurement, error) {
		text, _ := os.ReadFile(s.file) // missing at first
		s.published = append(s.published, string(text))
		if len(s.published) == len(offsets) {
			cancel()
		}
		ahead := offsets[len(s.published)-1]
		if ahead == noTime {
			return clock.Measurement{}, errors.New("the servers are silent")
		}
		return clock.Measurement{Ahead: ahead}, nil
	}
	return ctx, s
}

func TestClockIsSteppedAtBootAndSlewedAfterwards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := script(t, noTime, 250*time.Millisecond, 250*time.Millisecond, noTime, noTime, -2*time.Second, -time.Millisecond)
		testkit.NoError(t, s.boot(ctx, true))
		s.keep(ctx)
		want := []unix.Timex{
			{Modes: unix.ADJ_SETOFFSET, Time: unix.Timeval{Sec: -1, Usec: 750_000}},
			{Modes: unix.ADJ_OFFSET_SINGLESHOT, Offset: -250_000},
			{Modes: unix.ADJ_SETOFFSET, Time: unix.Timeval{Sec: 2}},
			{Modes: unix.ADJ_OFFSET_SINGLESHOT, Offset: 1000},
		}
		if !slices.Equal(s.requests, want) {
			t.Errorf("got %+v, want %+v", s.requests, want)
		}
		const lost, quarter = `{"synchronized":false}`, `{"synchronized":true,"offset_seconds":0.25}`
		if !slices.Equal(s.published, []string{"", lost, quarter, quarter, lost, lost, `{"synchronized":true,"offset_seconds":-2}`}) {
			t.Errorf("the node saw %q", s.published)
		}
		if strings.Count(s.logged.String(), "the servers are silent") != 1 {
			t.Errorf("want the outage once in the log:\n%s", &s.logged)
		}
	})
}

func TestBootWithoutTimeEnds(t *testing.T) {
	for _, required := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, s := script(t, slices.Repeat([]time.Duration{noTime}, 100)...)
			start := time.Now()
			err := s.boot(ctx, required)
			if time.Since(start) != timeWait || len(s.requests) > 0 || (err != nil) != required {
				t.Errorf("required %v: got %v after %v, and the requests %v", required, err, time.Since(start), s.requests)
			}
			if !required && !strings.Contains(s.logged.String(), "starts with the host's clock") {
				t.Errorf("want a warning, got %q", &s.logged)
			}
		})
	}
}

func TestClockThatCannotBeSetIsNotSynchronized(t *testing.T) {
	ctx, s := script(t, time.Hour)
	s.adjust = func(*unix.Timex) (int, error) { return 0, unix.EINVAL }
	err := s.correct(ctx, slewMax)
	text := testkit.Must(os.ReadFile(s.file))
	if !errors.Is(err, unix.EINVAL) || string(text) != `{"synchronized":false}` {
		t.Errorf("got %v and %s", err, text)
	}
}
