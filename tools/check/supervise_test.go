//go:build linux

package main

import (
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

func TestOrphansCount(t *testing.T) {
	// The kernel ends the orphan after one second of CPU time. tail waits for that, and uses almost none.
	const script = `orphan=$( (ulimit -t 1; while :; do :; done) >/dev/null & echo $!); tail -s 0.1 --pid "$orphan" -f /dev/null`
	used, status, err := measure(script)
	testkit.NoError(t, err)
	if used < time.Second/2 || status != 0 {
		t.Errorf("got %v and status %d, want about a second and 0", used, status)
	}
}

func TestFailureIsPassedOn(t *testing.T) {
	for script, want := range map[string]int{"exit 3": 3, "kill -KILL $$": -1} {
		_, status, err := measure(script)
		testkit.NoError(t, err)
		if status != want {
			t.Errorf("%s: got status %d, want %d", script, status, want)
		}
	}
}
