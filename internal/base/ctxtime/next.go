package ctxtime

import "time"

// UntilNext returns the time until the clock shows the next multiple of a period. That is more than 0,
// and at most the period. Periodic tasks that wait for it run together, so an idle process wakes up once for all.
func UntilNext(period time.Duration) time.Duration {
	now := time.Now()
	return now.Truncate(period).Add(period).Sub(now)
}
