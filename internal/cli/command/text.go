package command

import (
	"synod/internal/verify/report"
)

// Counted is report.Counted.
func Counted[N ~int | ~int64 | ~uint64](n N, noun string) string { return report.Counted(n, noun) }

// ShortID is report.ShortID.
func ShortID(id string) string { return report.ShortID(id) }

// Beginning shortens a text for an error message.
func Beginning(s string) string {
	if len(s) > 20 {
		return s[:20] + "…"
	}
	return s
}

// Prefixed returns prefix + s, or "" if s is empty.
func Prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}
