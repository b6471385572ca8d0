package statuscmd

import (
	"context"
	"net/http"
	"slices"

	"synod"
	"synod/internal/script/jobs"
)

// readMigrations finds the tables whose migration has not ended. One look cannot tell whether a migration advances,
// so it warns of what users notice either way.
func (s *survey) readMigrations(ctx context.Context) error {
	all, err := jobs.Migrations(ctx, s.client)
	if synod.HasStatus(err, http.StatusNotFound) { // a native application
		return nil
	}
	if err != nil {
		return err
	}
	s.report.Migrations = all
	closing := slices.DeleteFunc(slices.Clone(all), func(job jobs.Job) bool { return job.Serves })
	switch {
	case jobs.HasFailed(all):
		s.warn("a migration cannot end: %s. %s", jobs.Standing(all), jobs.FailedAdvice)
	case len(closing) > 0:
		s.warn("some requests get 503 until a migration has ended: %s. If it does not advance, run: synod app jobs", jobs.Standing(closing))
	}
	return nil
}
