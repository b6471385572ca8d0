package join

import (
	"context"
	"log/slog"
	"time"

	"synod/internal/node/core"
	"synod/internal/store/tables"
)

const (
	// outlookInterval is how often a node on TDX asks what Intel says about its machine.
	outlookInterval = 24 * time.Hour
	// outlookTimeout limits that, because fresh evidence waits while the node renews its collateral.
	outlookTimeout = time.Minute
)

// WatchTCB warns each day, on Intel TDX, if Intel has or will have the machine as out of date, and
// before the members' grace period ends.
func (s *PolicyWatch) WatchTCB(ctx context.Context) error {
	if s.Platform.Evidence.Claims.TDX == nil {
		return nil
	}
	tick := time.NewTicker(outlookInterval)
	defer tick.Stop()
	for {
		limited, cancel := context.WithTimeout(ctx, outlookTimeout)
		s.Outlook.Store(s.Platform.Guest.Outlook(limited))
		cancel()
		s.wake() // also because a grace period ends without a change of the policy
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// tcbWarnings returns the warnings for the newest outlook.
func (s *PolicyWatch) tcbWarnings(tx tables.Reader) []string {
	outlook := s.Outlook.Load()
	if outlook == nil {
		return nil
	}
	return outlook.Warnings(core.GracePeriod(tx), time.Now())
}

// CountTCBWarnings returns the number of warnings that hold now, or nil except on Intel TDX.
func (s *PolicyWatch) CountTCBWarnings() *int {
	if s.Outlook.Load() == nil {
		return nil
	}
	tx := s.Store.BeginCompacted()
	defer tx.Release()
	return new(len(s.tcbWarnings(tx)))
}

func (s *PolicyWatch) warnOfTCB(ctx context.Context, tx tables.Reader) {
	for _, warning := range s.tcbWarnings(tx) {
		s.Log.LogAttrs(ctx, slog.LevelWarn, "The firmware on Intel TDX needs attention", slog.String("reason", warning))
	}
}
