package tee

import (
	"context"
	"log/slog"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/config"
)

// FetchCertificates gets the certificates of another machine's chip, and checks them.
func (m Machine) FetchCertificates(ctx context.Context, s config.EndorsementsServer, subject *snp.Report) ([]byte, error) {
	pem, err := m.fetcher().ask(ctx, s, subject)
	if err != nil {
		return nil, err
	}
	return pem, snp.Verifier{Roots: m.Roots}.CheckEndorsements(subject, pem, time.Now())
}

// FetchCollateral gets Intel's collateral for another machine. Its signatures can be checked only with a quote.
func (m Machine) FetchCollateral(ctx context.Context, s config.CollateralServer, subject tdx.Subject) ([]byte, error) {
	collateral, err := m.fetcher().askIntel(ctx, s, subject)
	if err != nil {
		return nil, err
	}
	_, err = tdx.ParseCollateral(collateral)
	return collateral, err
}

func (m Machine) fetcher() *Guest { return &Guest{machine: m, log: slog.New(slog.DiscardHandler)} }
