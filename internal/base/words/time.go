package words

import (
	"fmt"
	"time"
)

const hour, day = 60 * 60, 24 * 60 * 60

// Years returns the seconds of a number of years. They have as many leap days as they can have, because a period is
// often a legal minimum.
func Years(count int64) int64 { return (count*365 + (count+3)/4) * day }

// Period returns a number of seconds in the largest unit that is exact: "30 days", "36 hours", "90 seconds". From a
// year on, it adds the years: "2557 days (7 years)", "500 days (about 1.4 years)".
func Period(seconds int64) string {
	const tenthOfYear = 36525 * day / 1000
	years := seconds / (365 * day)
	switch {
	case years < 1:
		return exactPeriod(seconds)
	case seconds == Years(years):
		return fmt.Sprintf("%s (%s)", exactPeriod(seconds), Counted(years, "year"))
	}
	tenths := (seconds + tenthOfYear/2) / tenthOfYear
	return fmt.Sprintf("%s (about %d.%d years)", exactPeriod(seconds), tenths/10, tenths%10)
}

func exactPeriod(seconds int64) string {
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
