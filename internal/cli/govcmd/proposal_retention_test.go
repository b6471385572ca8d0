package govcmd

import (
	"testing"
	"time"
)

func TestPeriodIsNeverShorterThanMeant(t *testing.T) {
	for text, want := range map[string]int64{"90s": 90, "12h": 43200, "30d": 2592000, "7y": 2557 * 86400, "6m": 0, "30": 0, "": 0, "d": 0, "0d": 0, "-1d": 0, "1.5y": 0} {
		got, err := parsePeriod(text)
		if got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: got %d, %v, want %d", text, got, err, want)
		}
	}
	for text, years := range map[string]int{"1y": 1, "4y": 4, "5y": 5, "10y": 10} {
		seconds, _ := parsePeriod(text)
		for year := 2027; year < 2031; year++ {
			start := time.Date(year, 2, 1, 0, 0, 0, 0, time.UTC)
			if start.Unix()+seconds < start.AddDate(years, 0, 0).Unix() {
				t.Errorf("%s from %d: got %d seconds, which end too early", text, year, seconds)
			}
		}
	}
}
