package bench

import (
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// One slow response delays the requests behind it. An open loop counts their waiting, and a closed
// loop does not.
func TestOpenLoopCountsWaiting(t *testing.T) {
	const ms = time.Millisecond
	for rate, want := range map[int][]time.Duration{
		100: {ms, 35 * ms, 26 * ms, 17 * ms, 8 * ms, ms},
		0:   {ms, 35 * ms, ms, ms, ms, ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := Load{Connections: 1, Duration: 60 * ms, Rate: rate}
			got, err := l.send(t.Context(), time.Now(), 0, func(n int) error {
				took := ms
				if n == 1 {
					took = 35 * ms
				}
				time.Sleep(took)
				return nil
			})
			if err != nil || rate > 0 && len(got) != len(want) || !slices.Equal(got[:len(want)], want) {
				t.Errorf("%d a second: %v, %v; want %v", rate, got, err, want)
			}
		})
	}
}

// Bytes that follow each other are each delayed once.
func TestBytesAreDelayedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, from := net.Pipe()
		to, out := net.Pipe()
		go delayed(to, from, time.Second, func() { _ = to.Close() })
		start := time.Now()
		for _, part := range []string{"a", "b", "c"} {
			if _, err := io.WriteString(in, part); err != nil {
				t.Fatal(err)
			}
		}
		got := make([]byte, 3)
		if _, err := io.ReadFull(out, got); err != nil || string(got) != "abc" || time.Since(start) != time.Second {
			t.Errorf("%q after %s, %v", got, time.Since(start), err)
		}
		_ = in.Close()
		if rest, err := io.ReadAll(out); err != nil || len(rest) > 0 {
			t.Errorf("at the end: %q, %v", rest, err)
		}
	})
}
