package statuscmd

import (
	"context"
	"errors"

	"synod/internal/member/changes"
)

// readNews finds what members have decided since the last call.
func (s *survey) readNews(ctx context.Context) error {
	if !s.showsNews || s.conn.Conflict() != nil || s.report.Health == unavailable {
		return nil //nolint:nilerr // the conflict is reported already, and nothing may move the member's state on
	}
	news, err := changes.SinceLastVisit(ctx, s.env.State(), s.client, s.own)
	s.report.Passed = news.Passed
	next := "Ask the other members, or audit the ledger. If the change is right, run: synod status --accept-changes"
	if s.acceptsChanges && len(news.Unexplained) > 0 {
		next = "You have accepted it"
		err = errors.Join(err, changes.Accept(ctx, s.env.State(), s.client, news.Unexplained))
	}
	for _, change := range news.Unexplained {
		s.warn("%s. %s", change, next)
	}
	return err
}
