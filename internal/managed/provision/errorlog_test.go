package provision

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLastingErrorIsLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		w := &worker{m: &Manager{o: Options{Log: slog.New(slog.NewTextHandler(&log, nil))}}}
		rounds := time.Tick(200 * time.Millisecond)
		for range 5 * 150 {
			w.logError(t.Context(), "status", errors.New("full"))
			w.logError(t.Context(), "operation", errors.New("full"))
			<-rounds
		}
		w.logError(t.Context(), "status", errors.New("locked"))
		for text, want := range map[string]int{"msg=operation": 3, "err=full": 6, "err=locked": 1} {
			got := strings.Count(log.String(), text)
			if got != want {
				t.Errorf("after 150 s, %d lines have %s, want %d", got, text, want)
			}
		}
	})
}
