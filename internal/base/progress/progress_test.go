package progress

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestMeterReportsShareAndEstimate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		m := Begin(Listen(t.Context(), func(s Status) { lines = append(lines, s.String()) }), "copying", 4e6)
		time.Sleep(3 * time.Second)
		m.Add(1e6)
		m.Add(1e6) // too soon for another report
		if _, err := io.Copy(io.Discard, m.Reader(strings.NewReader(strings.Repeat("x", 2e6)))); err != nil {
			t.Fatal(err)
		}
		want := []string{"copying: 0 % of 4.0 MB", "copying: 25 % of 4.0 MB, about 9s left", "copying: 100 % of 4.0 MB"}
		if !slices.Equal(lines, want) {
			t.Errorf("got %q, want %q", lines, want)
		}
	})
}

func TestWatchEndsOnlyWorkThatStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		heard := 0
		ctx, cancel := Watch(Listen(t.Context(), func(Status) { heard++ }), time.Minute)
		defer cancel()
		m := Begin(ctx, "copying", 0)
		for range 100 {
			time.Sleep(59 * time.Second)
			m.Add(1)
		}
		if ctx.Err() != nil || heard != 101 {
			t.Fatalf("after slow work: %v, and %d reports", context.Cause(ctx), heard)
		}
		stood := time.Now()
		time.Sleep(30 * time.Second)
		m.Add(0)
		<-ctx.Done()
		if time.Since(stood) != time.Minute || !errors.Is(context.Cause(ctx), ErrStalled) {
			t.Errorf("ended after %s with %v", time.Since(stood), context.Cause(ctx))
		}
	})
}

func TestPaceEndsOnlyATrickle(t *testing.T) {
	for rate, want := range map[int64]time.Duration{1: lagMax, RateMin / 2: 2 * lagMax, RateMin: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var p Pace
			began := time.Now()
			for err := errors.Join(p.Add(0), p.Add(1e10)); err == nil && time.Since(began) < time.Hour; err = p.Add(rate) {
				time.Sleep(time.Second)
			}
			if took := time.Since(began).Truncate(time.Minute); took != want {
				t.Errorf("%d bytes a second: ended after %v, want %v", rate, took, want)
			}
		})
	}
}

func TestNoEstimateComesFromTheFirstBytes(t *testing.T) {
	for _, tc := range []struct {
		done          int64
		elapsed, want time.Duration
	}{{1, time.Second, 0}, {5, time.Second, 19 * time.Second}, {1, time.Minute, 99 * time.Minute}} {
		got := Estimate(tc.done, 100, tc.elapsed)
		if got != tc.want {
			t.Errorf("%d %% in %s: got %s, want %s", tc.done, tc.elapsed, got, tc.want)
		}
	}
}

func TestMeterEndsAtItsTotal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done []int64
		m := Begin(Listen(t.Context(), func(s Status) { done = append(done, s.Done) }), "copying", 10)
		m.Add(7)
		m.Add(7)
		m.Add(7)
		if !slices.Equal(done, []int64{0, 10}) {
			t.Errorf("got %v, want the beginning, and the total once", done)
		}
	})
}
