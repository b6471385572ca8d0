package tee

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/config"
)

// reporter asks the firmware for a report over data. table has certificates that the host has
// added, and may be empty.
type reporter func(data [64]byte) (report, table []byte, err error)

// Guest is the confidential guest that this process runs in. It is an attest.Driver.
type Guest struct {
	machine  Machine
	cfg      *config.Attestation
	log      *slog.Logger
	platform attest.Platform

	policy *securityPolicy // nil: not known
	uvm    []byte          // endorsements of the utility VM; nil: none

	warned sync.Once // about host data that is zero

	outlook tdx.Outlook // the last result of Outlook

	firmware sync.Mutex // guards the fields below, and the TPM
	request  reporter   // nil on Azure
	last     []byte     // the newest endorsements of the CPU: PEM, or Intel's collateral
	renew    time.Time  // when to look for newer collateral
}

// securityPolicy is what the host was to run, as the operator or the cloud says. The report
// has its digest.
type securityPolicy struct {
	text string
	file string
}

// newGuest reads the files that belong to the evidence. As in CCF, an unreadable file is
// only logged: the check that needs it fails later.
func newGuest(m Machine, cfg *config.Attestation, log *slog.Logger, platform attest.Platform, request reporter) (*Guest, error) {
	g := &Guest{machine: m, cfg: cfg, log: log, platform: platform, request: request}
	if platform != attest.PlatformSNP {
		return g, nil
	}
	if text, file := g.read("snp_security_policy_file", cfg.SecurityPolicyFile, "security-policy-base64"); text != nil {
		if !utf8.Valid(text) {
			return nil, fmt.Errorf("attestation.snp_security_policy_file: the decoded policy in %s is not UTF-8 text", file)
		}
		g.policy = &securityPolicy{string(text), file}
	}
	g.uvm, _ = g.read("snp_uvm_endorsements_file", cfg.UVMEndorsementsFile, "reference-info-base64")
	return g, nil
}

// Platform returns the platform that Find has found.
func (g *Guest) Platform() attest.Platform { return g.platform }

// SealingKey returns an error: on SEV-SNP, attest.Seal gets the key from the guest device.
func (g *Guest) SealingKey() (attest.SealingKey, error) {
	if g.platform != attest.PlatformSNP {
		return attest.SealingKey{}, attest.ErrNoSealingKey
	}
	return attest.SealingKey{}, fmt.Errorf("SEV-SNP derives sealing keys through %s only: give the node this device", snp.DevicePath)
}

// Attest returns evidence over data.
func (g *Guest) Attest(ctx context.Context, data attest.ReportData) (attest.Quote, error) {
	return g.AttestFresh(ctx, data, [32]byte{})
}

// AttestFresh returns new evidence over data and a nonce. It waits for the firmware, which
// cannot be interrupted. Until ctx ends, it may fetch the endorsements of the CPU.
func (g *Guest) AttestFresh(ctx context.Context, data attest.ReportData, nonce [32]byte) (attest.Quote, error) {
	g.firmware.Lock()
	defer g.firmware.Unlock()
	var both [64]byte
	copy(both[:], data[:])
	copy(both[len(data):], nonce[:])
	switch g.platform {
	case attest.PlatformTDX:
		return g.attestTDX(ctx, both)
	case attest.PlatformAzureCVM:
		return g.attestAzure(ctx, both)
	default:
		return g.attestSNP(ctx, both)
	}
}

// attestSNP returns a report with its endorsements. The firmware mutex is held.
func (g *Guest) attestSNP(ctx context.Context, data [64]byte) (attest.Quote, error) {
	report, table, err := g.request(data)
	if err != nil {
		return attest.Quote{}, fmt.Errorf("request a report from the SEV-SNP firmware: %w", err)
	}
	q := attest.Quote{Format: attest.FormatSNP, Evidence: report, UVMEndorsements: g.uvm}
	if q.Endorsements, err = g.endorse(ctx, report, table); err != nil {
		return attest.Quote{}, err
	}
	g.last = q.Endorsements
	return q, nil
}

// Proof is what a node's own evidence proves.
type Proof struct {
	attest.Claims
	// SecurityPolicy is the text whose digest the host data is, "" if it is not known.
	SecurityPolicy string
}

// Check verifies evidence of this guest, as a node does before it shows it to others: that it
// is valid, and that the security policy and the endorsements of the utility VM belong to it.
// Which code may run is for the service to decide.
func (g *Guest) Check(q attest.Quote, data attest.ReportData) (Proof, error) {
	uvm := q.UVMEndorsements
	q.UVMEndorsements = nil // verified below: here, nobody says yet who may endorse it
	claims, err := attest.Verifier{SNP: snp.Verifier{Roots: g.machine.Roots}, AllowOutOfDate: true}.Verify(q, data)
	if err != nil {
		return Proof{}, err
	}
	if claims.TDX != nil && !claims.TDX.HasCollateral() {
		return Proof{}, fmt.Errorf("%w: the evidence lacks Intel's collateral", attest.ErrTCB)
	}
	// In clouds the host data of TDX is zero, and the image's init extends RTMR3 in its place.
	unbound := claims.Platform == attest.PlatformSNP || claims.TDX != nil && claims.TDX.RTMR[3] == [48]byte{}
	if unbound && claims.HostData == [32]byte{} {
		g.warned.Do(func() { g.log.LogAttrs(context.Background(), slog.LevelWarn, snp.ZeroHostData) })
	}
	p := Proof{Claims: claims}
	if g.policy != nil {
		if digest := sha256.Sum256([]byte(g.policy.text)); digest != claims.HostData {
			return Proof{}, fmt.Errorf("the security policy in %s has the SHA-256 %x, but the host data in the evidence is %x: name the policy that the guest was started with in attestation.snp_security_policy_file",
				g.policy.file, digest, claims.HostData)
		}
		p.SecurityPolicy = g.policy.text
	}
	if uvm != nil {
		u, err := snp.DescribeUVM(uvm, claims.Measurement)
		if err != nil {
			return Proof{}, fmt.Errorf("endorsements of the utility VM (attestation.snp_uvm_endorsements_file): %w", err)
		}
		p.UVM = &u
	}
	return p, nil
}

// read returns the decoded content of a file with base64. If the configuration does not name
// it, it is the file that Azure's confidential containers have, if they have one. It returns nil
// if there is none, or if it cannot be read.
func (g *Guest) read(key, name, azure string) (content []byte, file string) {
	dir, inAzure := g.machine.lookupEnv(azureDirectory)
	switch {
	case name != "":
		file = g.machine.expandPath(name)
	case inAzure && dir != "" && azure != "":
		file = dir + "/" + azure
	default:
		return nil, ""
	}
	text, err := readText(file)
	if err == nil {
		content, err = base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	}
	if err == nil && len(content) == 0 {
		err = errors.New("the file is empty")
	}
	if err != nil {
		if name != "" || !isMissing(err) {
			g.log.LogAttrs(context.Background(), slog.LevelWarn, "cannot read a file with parts of the node's evidence",
				slog.String("setting", "attestation."+key), slog.String("file", file), slog.String("err", err.Error()))
		}
		return nil, file
	}
	return content, file
}
