package main

import (
	"math"
	"strings"
	"time"
)

// clock is what a zone's clocks show for some time.
type clock struct {
	offset int64  // seconds ahead of UTC
	name   string // the short name in en-US, or "" if that is made from the offset
}

// period is a time with one clock. It ends where the next one starts.
type period struct {
	start int64 // seconds since 1970; the first period has none
	clock clock
}

// unpack reads a zone of moment-timezone: https://momentjs.com/timezone/docs/#/data-formats/packed-format/.
func unpack(packed string) []period {
	fields := strings.Split(packed, "|")
	zone := fields[0]
	abbreviations := strings.Fields(fields[1])
	offsets := strings.Fields(fields[2])
	lengths := strings.Fields(fields[4])
	var periods []period
	var start int64
	for i, digit := range fields[3] {
		if i > 0 {
			start += seconds(lengths[i-1])
		}
		index := strings.IndexRune(base60, digit)
		offset := -seconds(offsets[index])
		name := shortName(zone, abbreviations[index], offset, start)
		periods = append(periods, period{start, clock{offset, name}})
	}
	return periods
}

const base60 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWX"

// seconds reads minutes in base 60.
func seconds(text string) int64 {
	text, negative := strings.CutPrefix(text, "-")
	whole, fraction, _ := strings.Cut(text, ".")
	var n float64
	for _, digit := range whole + fraction {
		n = n*60 + float64(strings.IndexRune(base60, digit))
	}
	if negative {
		n = -n
	}
	return int64(math.Round(n * math.Pow(60, float64(1-len(fraction)))))
}

// americanHours has the abbreviations that en-US uses. With another offset, the same letters mean another time.
var americanHours = map[string]int64{
	"GMT": 0, "ADT": -3, "AST": -4, "EDT": -4, "EST": -5, "CDT": -5, "CST": -6, "MDT": -6, "MST": -7,
	"PDT": -7, "PST": -8, "AKDT": -8, "AKST": -9, "HDT": -9, "HST": -10,
}

// renamed has the cases in which CLDR does not follow IANA's abbreviation.
var renamed = map[string]map[string]string{
	"America/Adak":          {"HST": "HAST", "HDT": "HADT"},
	"America/Chihuahua":     {"MST": "", "MDT": ""},
	"America/Ciudad_Juarez": {"MST": "", "MDT": ""},
	"America/Dawson":        {"MST": ""},
	"America/Hermosillo":    {"MST": "", "MDT": ""},
	"America/Mazatlan":      {"MST": "", "MDT": ""},
	"America/Santo_Domingo": {"EST": ""},
	"America/Whitehorse":    {"MST": ""},
	"Antarctica/Troll":      {"-00": "GMT", "+00": "GMT"},
}

var juarezJoinsMountainTime = time.Date(2022, time.November, 30, 0, 0, 0, 0, time.UTC).Unix()

func shortName(zone, abbreviation string, offset, start int64) string {
	if zone == "America/Ciudad_Juarez" && start >= juarezJoinsMountainTime {
		return abbreviation
	}
	if name, ok := renamed[zone][abbreviation]; ok {
		return name
	}
	if hours, ok := americanHours[abbreviation]; ok && hours*hour == offset {
		return abbreviation
	}
	return ""
}
