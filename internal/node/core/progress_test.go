package core

import (
	"bytes"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/base/progress"
	"synod/internal/node/logfmt"
)

// A managed service reads these lines, whatever level its nodes have.
func TestProgressShowsInTheStateAndInEveryLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		p := NewProgress(slog.New(logfmt.New(&log, logfmt.Options{Level: slog.LevelError})))
		ctx, done := p.Show(t.Context())
		m := progress.Begin(ctx, "loading the snapshot", 4e6)
		time.Sleep(3 * time.Second)
		m.Add(1e6)
		want := progress.Status{Step: "loading the snapshot", Done: 1e6, Total: 4e6, Left: 9 * time.Second}
		if got, _ := progress.LastIn(log.Bytes()); got != want || p.String() != want.String() {
			t.Errorf("the log has %q and the state %q, want %q", &log, p.String(), want)
		}
		done()
		if p.String() != "" {
			t.Errorf("after the work, the state has %q", p.String())
		}
	})
}
