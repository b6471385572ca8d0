package command

import (
	"fmt"
	"time"
)

// ParseTime reads a time with its zone, or a day, which stands for its start in UTC.
func ParseTime(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		t, err := time.Parse(layout, text)
		if err == nil {
			return t.UTC(), nil
		}
	}
	return time.Time{}, fmt.Errorf("%.60q is not a time: use a day in UTC such as 2026-05-01, or a time with its zone such as 2026-05-01T12:00:00Z", text)
}
