package words

import "time"

// Period returns a number of seconds in the largest unit that is exact: "30 days", "36 hours", "90 seconds".
func Period(seconds int64) string {
	const hour, day = 60 * 60, 24 * 60 * 60
	switch {
	case seconds%day == 0:
		return Counted(seconds/day, "day")
	case seconds%hour == 0:
		return Counted(seconds/hour, "hour")
	}
	return Counted(seconds, "second")
}

// Instant returns a time in UTC, in whole seconds.
func Instant(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }
