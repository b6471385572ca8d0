package tee

import (
	"context"
	"errors"
	"log/slog"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/config"
)

// Outlook returns what Intel says about this machine, which must have TDX. It renews the collateral
// if that is due. The early collateral is never kept: evidence with it would be refused months too soon.
// What no server tells today stays as it was, so that an outage ends no warning. One goroutine may call it.
func (g *Guest) Outlook(ctx context.Context) *tdx.Outlook {
	q, err := g.Attest(ctx, attest.ReportData{}) // no key has this hash
	switch {
	case err == nil:
		g.outlook = tdx.Outlook{Present: g.rate(q.Evidence, q.Endorsements), Early: g.rateEarly(ctx, q.Evidence, g.outlook.Early)}
		claims, _ := g.verifyTDX(q.Evidence, q.Endorsements) // they are zero after an error
		g.outlook.Expires = claims.Expires
	case errors.Is(err, tdx.ErrRejected):
		g.outlook.Present = &tdx.Rating{Rejected: true}
	case ctx.Err() == nil:
		g.log.LogAttrs(ctx, slog.LevelWarn, "cannot check the firmware against Intel's collateral", slog.String("err", err.Error()))
	}
	return new(g.outlook)
}

// rateEarly returns the newest rating that a server has, or the known one if that is newer still. It asks all
// servers, because older caches ignore the parameter, and respond with the standard collateral.
func (g *Guest) rateEarly(ctx context.Context, quote []byte, known *tdx.Rating) *tdx.Rating {
	subject, err := tdx.SubjectOf(quote)
	if err != nil {
		return known
	}
	newest := known
	for _, s := range g.cfg.TDXCollateralServers {
		s.Update, s.RetriesMax = config.CollateralEarly, 0
		collateral, err := g.askIntel(ctx, s, subject)
		if err != nil {
			g.log.LogAttrs(ctx, slog.LevelInfo, "cannot get Intel's early collateral", slog.String("server", s.URL), slog.String("err", err.Error()))
			continue
		}
		rating := g.rate(quote, collateral)
		switch {
		case rating == nil:
		case rating.Rejected:
			return rating
		case newest == nil || rating.Evaluation >= newest.Evaluation: // the host may have been updated since
			newest = rating
		}
	}
	return newest
}

// rate returns nil if the collateral is not valid.
func (g *Guest) rate(quote, collateral []byte) *tdx.Rating {
	claims, err := g.verifyTDX(quote, collateral)
	switch {
	case errors.Is(err, tdx.ErrRejected):
		return &tdx.Rating{Rejected: true}
	case err != nil:
		return nil
	}
	return &tdx.Rating{Evaluation: claims.Evaluation, TCBDate: claims.TCBDate}
}
