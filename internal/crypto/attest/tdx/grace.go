package tdx

import (
	"fmt"
	"time"

	"synod/internal/base/expiry"
)

// GracePeriod accepts firmware with the TCB status OutOfDate for a time. After one of Intel's TCB
// updates, unchanged machines have this status until their hosts are updated. Both values are days
// in UTC, such as 2026-01-31, so valid ones compare as texts.
type GracePeriod struct {
	// TCBDate is the oldest tcbDate that is accepted. Intel certifies that a TCB level has the fixes
	// of all security advisories up to that date.
	TCBDate string `json:"tcbDate"`
	// Until is the first day on which such firmware is refused again.
	Until string `json:"until"`
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// IsDay reports whether a text is a day, such as 2026-01-31.
func IsDay(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// Covers reports whether firmware with this TCB date is new enough, whatever the time. g may be nil.
func (g *GracePeriod) Covers(tcbDate string) bool {
	return g != nil && IsDay(g.TCBDate) && IsDay(tcbDate) && tcbDate >= g.TCBDate
}

// hasEnded reports whether the period is over. One without a valid end has never begun.
func (g *GracePeriod) hasEnded(at time.Time) bool { return !IsDay(g.Until) || day(at) >= g.Until }

// Check returns nil if firmware that is out of date, with this TCB date, is accepted at a time. g may be nil.
func (g *GracePeriod) Check(tcbDate string, at time.Time) error {
	switch {
	case g == nil:
		return fmt.Errorf("no grace period accepts the TCB date %.10s", tcbDate)
	case !g.Covers(tcbDate):
		return fmt.Errorf("the grace period accepts TCB dates from %.10s, not %.10s", g.TCBDate, tcbDate)
	case g.hasEnded(at):
		return fmt.Errorf("the grace period ended on %.10s", g.Until)
	}
	return nil
}

// Admits is Check for verified claims. A clock can be the host's, but the collateral proves that its
// own date has passed, so the later of the two counts.
func (g *GracePeriod) Admits(c *Claims, now time.Time) error {
	return g.Check(c.TCBDate, later(now, c.Issued))
}

// Ending returns "ends on DAY" shortly before the end, "ended on DAY" after it, and otherwise "". g may be nil.
func (g *GracePeriod) Ending(now time.Time) string {
	switch {
	case g == nil:
		return ""
	case g.hasEnded(now):
		return fmt.Sprintf("ended on %.10s", g.Until)
	case g.hasEnded(now.Add(expiry.Notice)):
		return "ends on " + g.Until
	}
	return ""
}

// Warning says what members have to do about the end of their grace period, or is "". g may be nil.
func (g *GracePeriod) Warning(now time.Time) string {
	ending := g.Ending(now)
	if ending == "" {
		return ""
	}
	return "the grace period for Intel TDX " + ending + ": replace the nodes on hosts that are out of date, " +
		"and pass remove_tdx_grace_period, or extend it with set_tdx_grace_period"
}
