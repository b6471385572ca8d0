package tee

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/store/hostfile"
)

const (
	// collateralInterval is how long a node uses Intel's collateral before it looks for newer one.
	collateralInterval = 24 * time.Hour
	// collateralRetryInterval is the pause after a failure, while the old collateral is current.
	collateralRetryInterval = 10 * time.Minute
)

func (m Machine) isTDXGuest() bool {
	if m.IsTDXGuest != nil {
		return m.IsTDXGuest()
	}
	return tdx.IsGuest()
}

// attestTDX returns a quote with current collateral. The firmware mutex is held.
func (g *Guest) attestTDX(ctx context.Context, data [64]byte) (attest.Quote, error) {
	quote, _, err := g.request(data)
	if err != nil {
		return attest.Quote{}, fmt.Errorf("request a quote of Intel TDX, for which the host must run Intel's quote generation service: %w", err)
	}
	if _, err := g.verifyTDX(quote, nil); err != nil { // no collateral would help
		return attest.Quote{}, fmt.Errorf("%w: %w", attest.ErrInvalid, err)
	}
	if _, err := g.verifyTDX(quote, g.last); err != nil || !time.Now().Before(g.renew) {
		if err := g.renewCollateral(ctx, quote); err != nil {
			g.last, g.renew = nil, time.Time{}
			return attest.Quote{}, err
		}
	}
	return attest.Quote{Format: attest.FormatTDX, Evidence: quote, Endorsements: g.last}, nil
}

// verifyTDX returns what collateral says about a quote. Firmware may be out of date: the evidence
// then says so, and the grace period of whoever checks it decides.
func (g *Guest) verifyTDX(quote, collateral []byte) (tdx.Claims, error) {
	claims, _, steps := tdx.Verifier{Roots: g.machine.Roots, AllowOutOfDate: true}.Explain(quote, collateral, time.Now())
	if claims == nil {
		return tdx.Claims{}, steps[len(steps)-1].Err
	}
	return *claims, nil
}

// renewCollateral sets g.last to collateral for a quote: that of the file, else that of a server.
// The last one serves while it is current and no server has a better one.
func (g *Guest) renewCollateral(ctx context.Context, quote []byte) error {
	subject, err := tdx.SubjectOf(quote)
	if err != nil {
		return err
	}
	failures := []error{errors.New("no source has Intel's collateral for this CPU: add a server to attestation.tdx_collateral_servers, or name a current file in attestation.tdx_collateral_file")}
	if file, name := g.read("tdx_collateral_file", g.cfg.TDXCollateralFile, ""); file != nil {
		if _, err = g.verifyTDX(quote, file); err == nil {
			g.last, g.renew = file, time.Now().Add(collateralInterval)
			return nil
		}
		failures = append(failures, fmt.Errorf("%s: %w", name, err))
	}
	cache := filepath.Join(g.cfg.EndorsementsCache, fmt.Sprintf("tdx_%s_%s.collateral", subject.Family, subject.Authority))
	if len(g.last) == 0 {
		g.last, _ = hostfile.ReadBytes(cache, tdx.CollateralMax) // the servers have it too
	}
	known, err := g.verifyTDX(quote, g.last)
	current := err == nil && len(g.last) > 0
	for _, s := range g.cfg.TDXCollateralServers {
		if current {
			s.RetriesMax = 0 // nobody should wait for what is not needed yet
		}
		var offered tdx.Claims
		collateral, err := g.askIntel(ctx, s, subject)
		if err == nil {
			offered, err = g.verifyTDX(quote, collateral)
		}
		switch {
		case errors.Is(err, tdx.ErrRejected): // older collateral must not hide this
			g.keep(ctx, cache, collateral)
			return fmt.Errorf("%w: %w", attest.ErrInvalid, err)
		case err == nil && offered.Evaluation < known.Evaluation:
			err = fmt.Errorf("its collateral has the TCB evaluation data number %d, the known one has %d", offered.Evaluation, known.Evaluation)
		case err == nil:
			g.keep(ctx, cache, collateral)
			g.last, g.renew = collateral, time.Now().Add(collateralInterval)
			return nil
		}
		failures = append(failures, fmt.Errorf("%s: %w", s.URL, err))
	}
	if !current {
		return errors.Join(failures...)
	}
	g.renew = time.Now().Add(collateralRetryInterval)
	if err := errors.Join(failures[1:]...); err != nil {
		g.log.LogAttrs(ctx, slog.LevelWarn, "cannot renew Intel's collateral; using the last one until it expires", slog.String("err", err.Error()))
	}
	return nil
}
