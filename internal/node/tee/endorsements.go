package tee

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
	"synod/internal/store/wholefile"
)

// endorse returns the certificates of the CPU that signed a report: VCEK, ASK and ARK
// in PEM. The firmware mutex is held.
func (g *Guest) endorse(ctx context.Context, report, table []byte) ([]byte, error) {
	parsed, err := g.fits(report, g.last)
	if err == nil {
		return g.last, nil
	}
	if errors.Is(err, errReport) {
		return nil, err
	}
	if parsed.SigningKey != 0 {
		return nil, errProviderKey
	}
	cache := g.cacheFile(parsed)
	for _, source := range []struct {
		name string
		read func() ([]byte, error)
	}{
		{"file", func() ([]byte, error) { return g.fromFile(parsed) }},
		{"cache", func() ([]byte, error) { return hostfile.ReadBytes(cache, collateralMax) }},
		{"host", func() ([]byte, error) { return fromTable(table) }},
	} {
		pem, err := source.read()
		if err == nil && pem != nil {
			if _, err = g.fits(report, pem); err == nil {
				return pem, nil
			}
		}
		if err != nil && !isMissing(err) {
			g.log.LogAttrs(ctx, slog.LevelWarn, "cannot use the endorsements of the CPU; trying the next source",
				slog.String("source", source.name), slog.String("err", err.Error()))
		}
	}
	pem, err := g.fetch(ctx, report, parsed)
	if err != nil {
		return nil, err
	}
	g.keep(ctx, cache, pem)
	return pem, nil
}

var (
	// errReport says that no endorsements would help.
	errReport = errors.New("the SEV-SNP firmware returned a report that nobody can verify")
	// errProviderKey says that no service would accept the report.
	errProviderKey = errors.New("a key of the cloud provider signs the reports of this machine (VLEK), so they do not identify the CPU, and no service accepts them: " +
		"use a machine on which the CPU's own key signs, on Amazon EC2 a Dedicated Host")
)

// fits checks that endorsements belong to a report. What the report says about the guest is
// checked later.
func (g *Guest) fits(report, pem []byte) (*snp.Report, error) {
	parsed, steps := snp.Verifier{Roots: g.machine.Roots}.Explain(report, pem, nil, time.Now())
	switch last := steps[len(steps)-1]; {
	case last.Err == nil, last.Check == snp.CheckGuest:
		return parsed, nil
	case last.Check == snp.CheckReport:
		return parsed, fmt.Errorf("%w: %w: %s", errReport, last.Err, snp.Unsupported(parsed))
	default:
		return parsed, last.Err
	}
}

// collateral is JSON with endorsements, as Azure's containers have it in a file, and as THIM
// responds.
type collateral struct {
	VCEK  string `json:"vcekCert"`
	Chain string `json:"certificateChain"`
	TCB   string `json:"tcbm"` // what they endorse, hex
}

func (c *collateral) pem() []byte { return []byte(strings.TrimSpace(c.VCEK) + "\n" + c.Chain) }

// fromFile returns the endorsements in attestation.snp_endorsements_file, or nil if there is
// no such file. They can be older than the firmware, which the host may update at any time.
func (g *Guest) fromFile(r *snp.Report) ([]byte, error) {
	text, file := g.read("snp_endorsements_file", g.cfg.EndorsementsFile, "host-amd-cert-base64")
	if text == nil {
		return nil, nil
	}
	var c collateral
	if err := json.Unmarshal(text, &c); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if !strings.EqualFold(c.TCB, r.Reported.String()) {
		return nil, fmt.Errorf("%s endorses TCB %.20q, but the firmware reports %s", file, c.TCB, r.Reported)
	}
	return c.pem(), nil
}

// cacheFile is the file for the endorsements of a CPU with its present firmware.
func (g *Guest) cacheFile(r *snp.Report) string {
	return filepath.Join(g.cfg.EndorsementsCache, fmt.Sprintf("%x_%s.pem", r.VCEKChipID(), r.Reported))
}

// keep writes endorsements to the cache. A node works without it.
func (g *Guest) keep(ctx context.Context, file string, content []byte) {
	err := ledger.Disk().MkdirAll(filepath.Dir(file))
	if err == nil {
		err = wholefile.Write(file, content, 0o644)
	}
	if err != nil {
		g.log.LogAttrs(ctx, slog.LevelWarn, "cannot keep the endorsements of the CPU; the next start fetches them again",
			slog.String("setting", "attestation.snp_endorsements_cache_directory"), slog.String("err", err.Error()))
	}
}

// fetch asks the configured servers, one after the other.
func (g *Guest) fetch(ctx context.Context, report []byte, r *snp.Report) ([]byte, error) {
	if len(g.cfg.EndorsementsServers) == 0 {
		return nil, errors.New("no source has the endorsements of this CPU: add a server to attestation.snp_endorsements_servers, or name a file in attestation.snp_endorsements_file, or let the host supply VCEK, ASK and ARK")
	}
	var failures []error
	for _, s := range g.cfg.EndorsementsServers {
		pem, err := g.ask(ctx, s, r)
		if err == nil {
			if _, err = g.fits(report, pem); err == nil {
				return pem, nil
			}
		}
		failures = append(failures, fmt.Errorf("%s (%s): %w", s.URL, s.Type, err))
		if ctx.Err() != nil {
			break
		}
	}
	return nil, fmt.Errorf("no server in attestation.snp_endorsements_servers has the endorsements of this CPU: %w", errors.Join(failures...))
}
