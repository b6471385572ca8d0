package progress

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestLogHasOnlyLongWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		ctx := Log(t.Context(), func(line string) { lines = append(lines, line) })
		Begin(ctx, "reading", 1e6).Add(1e6)
		m := Begin(ctx, "copying", 5e6)
		for range 5 {
			time.Sleep(time.Second)
			m.Add(1e6)
		}
		want := []string{
			"Progress: copying: 40 % of 5.0 MB, about 3s left (2000000/5000000)",
			"Progress: copying: 80 % of 5.0 MB, about 1s left (4000000/5000000)",
			"Progress: copying: 100 % of 5.0 MB (5000000/5000000)",
		}
		if !slices.Equal(lines, want) {
			t.Errorf("got %q, want %q", lines, want)
		}
	})
}

func TestLastInReadsWhatLogWrites(t *testing.T) {
	const node, app = "2026-05-01T12:00:00.000000Z        100 [info ] -:0    | ", "2026-05-01T12:00:00.000000Z        100 [info ][app] -:0 | "
	for _, want := range []Status{
		{Step: "fetching the snapshot", Done: 7, Total: 3e9, Left: 61 * time.Minute},
		{Step: "reading the ledger", Done: 7, Total: 9, Left: time.Second, Entries: true},
		{Step: "copying", Done: 7},
	} {
		synctest.Test(t, func(t *testing.T) {
			var line string
			ctx := Log(t.Context(), func(l string) { line = l })
			time.Sleep(LogEvery)
			Report(ctx, want)
			for log, found := range map[string]bool{
				line: true, node + "Progress: earlier: 0.0 MB (1/0)\n" + node + line + "\r\n" + node + "other\n": true,
				app + line: false, app + node + line: false, line[:len(line)-2]: false, "": false,
			} {
				if got, ok := LastIn([]byte(log)); ok != found || ok && got != want {
					t.Errorf("%q: got %+v, %t; want %+v, %t", log, got, ok, want, found)
				}
			}
		})
	}
}
