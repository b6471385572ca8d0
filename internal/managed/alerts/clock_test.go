package alerts

import (
	"strings"
	"testing"
	"time"

	"synod/internal/managed/notify"
)

func TestAlertFromTheFutureHasNoNegativeDuration(t *testing.T) {
	var a Alerts
	var got string
	a.o.Notify = func(n notify.Notification) error {
		got = n.Text
		return nil
	}
	now := time.Now()
	a.send(Alert{BeganAt: now.Add(time.Hour), EndedAt: now}, notify.Ended, now, "")
	if !strings.Contains(got, "unknown") {
		t.Errorf("got %q, want an unknown duration", got)
	}
}
