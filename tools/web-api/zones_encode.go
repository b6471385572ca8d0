package main

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	hour = 3600
	week = 7 * 24 * hour

	// A zone that changes after this year does so for ever. moment-timezone lists those changes up to 2499.
	lastIrregularYear = 2200
	// Within this many years, a rule meets each of its seven dates.
	sampledYears = 100

	clockLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// yearlyChange is a rule such as "the last Sunday of March at 01:00 UTC". It counts from 1 March, so that
// leap days do not matter.
type yearlyChange struct {
	earliest   int64 // seconds after 1 March
	timeOfWeek int64
	clock      clock
}

func yearOf(at int64) int { return time.Unix(at, 0).UTC().Year() }

func firstOfMarch(year int) int64 { return time.Date(year, time.March, 1, 0, 0, 0, 0, time.UTC).Unix() }

// in returns the period that the rule starts in a year.
func (c yearlyChange) in(year int) period {
	earliest := firstOfMarch(year) + c.earliest
	wait := ((c.timeOfWeek-earliest)%week + week) % week
	return period{earliest + wait, c.clock}
}

// lastChange finds the rule of the last period, from every second period before it.
func lastChange(periods []period) yearlyChange {
	last := periods[len(periods)-1]
	c := yearlyChange{earliest: math.MaxInt64, timeOfWeek: last.start % week, clock: last.clock}
	for i := range sampledYears {
		start := periods[len(periods)-1-2*i].start
		c.earliest = min(c.earliest, start-firstOfMarch(yearOf(start)))
	}
	return c
}

// splitYearly replaces the last periods with two rules that give exactly those periods. The rules hold from
// the start of the last period that it returns.
func splitYearly(periods []period) ([]period, []yearlyChange, error) {
	end := len(periods)
	year := yearOf(periods[end-1].start)
	if year <= lastIrregularYear {
		return periods, nil, nil
	}
	first, second := lastChange(periods[:end-1]), lastChange(periods)
	for end > 2 && periods[end-2] == first.in(year) && periods[end-1] == second.in(year) {
		end -= 2
		year--
	}
	if year > lastIrregularYear {
		return nil, nil, errors.New("its future does not follow two yearly rules")
	}
	return periods[:end+1], []yearlyChange{first, second}, nil
}

// encodeHistory returns the JSON of the type History in src/intl/zone-history.ts.
func encodeHistory(periods []period) (string, error) {
	periods, changes, err := splitYearly(periods)
	if err != nil {
		return "", err
	}
	var clocks [][2]any
	indexOf := func(c clock) int {
		pair := [2]any{c.offset, c.name}
		if !slices.Contains(clocks, pair) {
			clocks = append(clocks, pair)
		}
		return slices.Index(clocks, pair)
	}
	last := periods[len(periods)-1]
	indexOf(last.clock)
	yearly := [][3]any{}
	for _, c := range changes {
		yearly = append(yearly, [3]any{c.earliest, c.timeOfWeek, indexOf(c.clock)})
	}
	var past strings.Builder
	for i := len(periods) - 2; i >= 0; i-- {
		past.WriteByte(clockLetters[indexOf(periods[i].clock)])
		if i > 0 {
			past.WriteString(encodeLength(periods[i+1].start - periods[i].start))
		}
	}
	text, err := json.Marshal([]any{clocks, last.start, yearly, past.String()})
	return string(text), err
}

func encodeLength(length int64) string {
	text := strconv.FormatInt(length/hour, 36)
	if length%hour != 0 {
		text += "." + strconv.FormatInt(length%hour, 36)
	}
	return text
}
