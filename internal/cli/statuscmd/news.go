package statuscmd

import (
	"context"

	"synod/internal/member/changes"
)

// readNews finds what members have decided since the last call.
func (s *survey) readNews(ctx context.Context) error {
	if !s.showsNews || s.conn.Conflict() != nil || s.report.Health == unavailable {
		return nil //nolint:nilerr // the conflict is reported already, and nothing may move the member's state on
	}
	news, err := changes.SinceLastVisit(ctx, s.env.State(), s.client, s.own)
	s.report.Passed = news.Passed
	s.report.Warnings = append(s.report.Warnings, news.Unexplained...)
	return err
}
