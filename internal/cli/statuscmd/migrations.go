package statuscmd

import (
	"context"
	"net/http"
	"slices"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/script/jobs"
)

const (
	// migrationLooks and migrationPause outlast the time in which a caller of jobs notices a deployment.
	migrationLooks = 10
	migrationPause = 500 * time.Millisecond
)

// readMigrations finds the tables whose migration has not ended. Nodes have no timer, so a migration
// that nobody calls stands still, while the service is healthy in all other ways.
func (s *survey) readMigrations(ctx context.Context) error {
	first, err := jobs.Migrations(ctx, s.client)
	if synod.HasStatus(err, http.StatusNotFound) { // a native application
		return nil
	}
	if err != nil || len(first) == 0 {
		return err
	}
	s.report.Migrations = first
	if slices.ContainsFunc(first, func(job jobs.Job) bool { return job.Phase == jobs.PhaseFailed }) {
		s.warn("a migration cannot end: %s. %s", jobs.Standing(first), jobs.FailedAdvice)
		return nil
	}
	for range migrationLooks {
		err = ctxtime.Sleep(ctx, migrationPause)
		if err != nil {
			return err
		}
		s.report.Migrations, err = jobs.Migrations(ctx, s.client)
		if err != nil || jobs.Standing(s.report.Migrations) != jobs.Standing(first) {
			return err
		}
	}
	s.warn("a migration has shown no progress in %s: %s. Until it ends, requests that need the table's new indexes get 503. "+
		"To advance it, or to see why it fails, run: synod app jobs", migrationLooks*migrationPause, jobs.Standing(first))
	return nil
}
