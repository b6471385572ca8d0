package core

import (
	"context"
	"crypto/ecdsa"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/config"
	"synod/internal/node/tee"
	"synod/internal/store/sealing"
	"synod/internal/store/tables"
)

// Platform makes evidence of this node's code, and the key that seals secrets on this
// machine. Start fills it; any goroutine reads.
type Platform struct {
	cfg     *config.Config
	log     *slog.Logger
	machine tee.Machine

	driver   attest.Driver
	Guest    *tee.Guest // the driver if there is a TEE; nil on the virtual platform
	Evidence attestation
	Fresh    freshness
	Revoked  *tee.Revocations // nil on the virtual platform, unless the configuration requires lists

	sealingName string // describes the sealing key, for people
	sealingErr  error  // why there is no such key
}

// attestation is this node's evidence and what it says.
type attestation struct {
	Key    *ecdsa.PublicKey // the node key, which the evidence covers
	Quote  tables.QuoteInfo
	Claims tee.Proof
}

// NewPlatform returns the platform of a node on machine. Call Find and then Attest.
func NewPlatform(cfg *config.Config, log *slog.Logger, machine tee.Machine) *Platform {
	return &Platform{cfg: cfg, log: log, machine: machine}
}

// Find finds what makes evidence here, and seals.
func (p *Platform) Find() error {
	var err error
	if p.Guest, err = p.machine.Find(&p.cfg.Attestation, p.log); err != nil {
		return &Error{ExitValidation, fmt.Errorf("find the node's platform: %w", err)}
	}
	if p.Guest != nil || p.cfg.Attestation.RequireRevocationLists {
		p.Revoked = tee.NewRevocations(p.machine, &p.cfg.Attestation, p.log)
	}
	if p.Guest != nil {
		if err := p.cfg.ValidateOnHardware(); err != nil {
			return &Error{ExitValidation, err}
		}
		p.driver = p.Guest
		// There is no evidence yet. Every firmware derives the key of version 0; it seals nothing.
		return p.checkSealing(func(string) (attest.SealingKey, error) { return p.SealingKey(snp.TCB{}.String()) })
	}
	digest, err := executableDigest()
	if err != nil {
		return fmt.Errorf("hash the executable to attest: %w", err)
	}
	p.driver, err = attest.NewVirtual(digest, p.machine.VirtualDir, os.Getpid())
	if err != nil {
		return fmt.Errorf("prepare attestation: %w", err)
	}
	return p.checkSealing(p.SealingKey)
}

// executableDigest is made once, because a sandbox runs all its nodes in one process.
var executableDigest = sync.OnceValues(func() (string, error) {
	executable, err := os.Executable()
	if err != nil {
		return "", err
	}
	return sha256hex.File(executable)
})

// Attest makes evidence over the node's key. The virtual platform proves
// nothing, and the log says so.
func (p *Platform) Attest(key *ecdsa.PublicKey) error {
	data, err := attest.ReportDataOf(key)
	if err != nil {
		return err
	}
	quote, err := p.driver.Attest(context.Background(), data)
	if err != nil {
		return fmt.Errorf("attest the node's key: %w", err)
	}
	var claims tee.Proof
	if p.Guest != nil {
		claims, err = p.Guest.Check(quote, data)
	} else {
		claims.Claims, err = attest.Verify(quote, data)
	}
	if err != nil {
		return fmt.Errorf("check the node's own evidence: %w", err)
	}
	// A node that joins or recovers is judged by others, who may have a grace period. A new service has none.
	if claims.TDX != nil && !claims.TDX.UpToDate && p.cfg.Command.Type == config.CommandStart {
		return fmt.Errorf("the firmware has the TCB status OutOfDate by Intel's evaluation %d: start a new service on a host that is up to date", claims.TDX.Evaluation)
	}
	p.Evidence = attestation{Key: key, Quote: QuoteInfo(quote), Claims: claims}
	begin := "Initial node attestation (" + string(p.driver.Platform()) + "): "
	code := []slog.Attr{slog.String("measurement", hex.EncodeToString(claims.Measurement)), slog.String("host_data", hex.EncodeToString(claims.HostData[:]))}
	switch {
	case claims.TDX != nil:
		p.log.LogAttrs(context.Background(), slog.LevelInfo, begin+"the quote of Intel TDX is valid",
			append(code, slog.Uint64("tcb_evaluation", uint64(claims.TDX.Evaluation)), slog.Bool("up_to_date", claims.TDX.UpToDate))...)
	case claims.SNP != nil:
		p.log.LogAttrs(context.Background(), slog.LevelInfo, begin+"the report of the SEV-SNP firmware is valid",
			append(code, slog.String("cpuid", claims.SNP.CPUID()), slog.String("tcb", claims.SNP.LowestTCB().String()), slog.String("chip_id", claims.SNP.Chip()))...)
	default:
		p.log.LogAttrs(context.Background(), slog.LevelInfo, begin+"virtual evidence is for development and proves nothing")
	}
	return nil
}

// QuoteInfo returns evidence in the form that the tables have.
func QuoteInfo(q attest.Quote) tables.QuoteInfo {
	return tables.QuoteInfo{
		Format: string(q.Format), Quote: q.Evidence, Endorsements: q.Endorsements,
		UVMEndorsements: q.UVMEndorsements, EndorsedTCB: q.EndorsedTCB,
	}
}

// Verifier verifies evidence of other nodes.
func (p *Platform) Verifier(policy *attest.Policy) attest.Verifier {
	v := attest.Verifier{Policy: policy, SNP: snp.Verifier{Roots: p.machine.Roots}}
	if p.Revoked != nil {
		v.SNP = p.Revoked.Verifier()
	}
	return v
}

// VerifierForApplication is Verifier. It also has the node fetch AMD's lists for the CPUs of the policy.
func (p *Platform) VerifierForApplication(policy *attest.Policy) attest.Verifier {
	for cpuid := range policy.SNP.TCBVersions {
		product, err := snp.ProductOf(cpuid)
		if err == nil && p.Revoked != nil {
			p.Revoked.Want(product)
		}
	}
	return p.Verifier(policy)
}

// MissingRevocationLists returns the number of allowed products of AMD without a current
// revocation list.
func (p *Platform) MissingRevocationLists() int {
	if p.Revoked == nil {
		return 0
	}
	return len(p.Revoked.Missing())
}

// CanSeal reports whether the platform has sealing keys at all.
func (p *Platform) CanSeal() bool { return !errors.Is(p.sealingErr, attest.ErrNoSealingKey) }

// SealingKey is what seals on this machine, for this node's code. A new key is for the TCB of the
// node's evidence, which the join policy judges. A later report does not count: the host can lower
// the reported TCB of a running guest, to a version whose keys are known.
func (p *Platform) SealingKey(tcb string) (attest.SealingKey, error) {
	if own := p.Evidence.Claims.SNP; own != nil && tcb == "" {
		tcb = own.LowestTCB().String()
	}
	return attest.SealOn(p.machine.OpenDevice, p.driver, tcb)
}

// checkSealing looks at the platform's key. It ends the start of a node that is configured
// to seal, or to come back from what is sealed, if it cannot have that. A guest that can be
// debugged may run: it seals nothing. So may one on a platform without such keys, unless it is to resume:
// an image names the same directories on all platforms.
func (p *Platform) checkSealing(platform sealing.Platform) error {
	key, err := platform("")
	p.sealingName, p.sealingErr = key.Source, err
	if !p.CanSeal() && p.cfg.Command.Recover.SealedResume {
		return &Error{ExitValidation, fmt.Errorf("command.recover.sealed_resume is true: %w", err)}
	}
	if !p.CanSeal() || (p.cfg.OutputFiles.SealedLedgerSecretLocation == "" && p.cfg.Command.Recover.PreviousSealedSecretLocation == "") {
		return nil
	}
	if errors.Is(err, attest.ErrDebugGuest) {
		p.log.LogAttrs(context.Background(), slog.LevelWarn, "sealing is disabled on this node", slog.String("err", err.Error()))
		return nil
	}
	if err != nil {
		return &Error{ExitValidation, fmt.Errorf("no sealing key: %w: allow the node to use the device, or update the firmware, "+
			"or remove output_files.sealed_ledger_secret_location and command.recover.previous_sealed_ledger_secret_location from the configuration", err)}
	}
	return nil
}

// SealingSource says what this machine's sealing key is, for people: "none" with the
// reason if there is none. The platform is not asked again: anybody may want to know, and
// hosts let a guest ask its firmware rarely.
func (p *Platform) SealingSource() (string, error) {
	if p.sealingErr != nil {
		return "none", p.sealingErr
	}
	return p.sealingName, nil
}

// AttestStatement makes evidence over a founding statement, and checks it: the host passes the
// firmware's response on.
func (p *Platform) AttestStatement(ctx context.Context, data attest.ReportData) (attest.Quote, error) {
	if p.Guest == nil { // the driver would replace the file with the node's own evidence
		return attest.VirtualQuote(hex.EncodeToString(p.Evidence.Claims.HostData[:]), data)
	}
	quote, err := p.Guest.Attest(ctx, data)
	if err != nil {
		return quote, err
	}
	now, err := p.Guest.Check(quote, data)
	if err != nil {
		return quote, err
	}
	return quote, sameMachine(&p.Evidence.Claims.Claims, &now.Claims)
}

// sameMachine returns an error if two reports of this guest differ in what policies judge. Members check
// the statement's report, but the node's first one decides on twins, sealing and a new minimum TCB. The
// host can lower the reported TCB, or show older collateral, for the first alone.
func sameMachine(first, now *attest.Claims) error {
	was, is := judged(first), judged(now)
	for i, f := range was {
		if f != is[i] {
			return fmt.Errorf("the %s has changed from %s to %s since the node's first report", f[0], f[1], is[i][1])
		}
	}
	return nil
}

// judged returns the names and values of what policies judge. The platform is first, and decides the rest of the list.
func judged(c *attest.Claims) [][2]string {
	facts := [][2]string{{"platform", string(c.Platform)}, {"measurement", hex.EncodeToString(c.Measurement)}, {"host data", hex.EncodeToString(c.HostData[:])}}
	if t := c.TDX; t != nil {
		return append(facts, [2]string{"TCB evaluation", fmt.Sprint(t.Evaluation)}, [2]string{"status up to date", strconv.FormatBool(t.UpToDate)}, [2]string{"TCB date", t.TCBDate})
	}
	facts = append(facts, [2]string{"TCB", c.SNP.LowestTCB().String()}, [2]string{"CPUID", c.SNP.CPUID()}, [2]string{"chip", c.SNP.Chip()})
	for _, name := range snp.PlatformFlags() {
		set, _ := c.SNP.PlatformFlag(name)
		facts = append(facts, [2]string{"flag " + name, strconv.FormatBool(set)})
	}
	return append(facts, [2]string{"mitigations", strings.Join(c.SNP.Mitigations(), " ")})
}

// FreshInterval is the shortest time between two requests to the firmware for callers. Hosts
// let a guest ask rarely, and anybody may ask a node.
const FreshInterval = time.Second

// freshness lets one caller at a time have fresh evidence.
type freshness struct {
	mu   sync.Mutex
	last time.Time
}

// Begin reports whether a caller may ask the firmware now. If so, the caller calls end.
func (f *freshness) Begin() bool {
	if !f.mu.TryLock() {
		return false
	}
	if time.Since(f.last) < FreshInterval {
		f.mu.Unlock()
		return false
	}
	return true
}

func (f *freshness) End() {
	f.last = time.Now()
	f.mu.Unlock()
}
