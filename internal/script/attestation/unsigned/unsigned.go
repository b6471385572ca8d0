// Package unsigned is the simulation of evidence for `synod app test`, package apptest and the sandbox. Its evidence is
// JSON that describes a machine. Nothing signs it, so it needs no root that a verifier could come to trust.
//
// No node's binary links this package, and a test checks that.
package unsigned

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// machine is the evidence. The texts are hexadecimal, except for the platform.
type machine struct {
	Platform    attest.Platform `json:"platform"`
	Measurement string          `json:"measurement"`
	HostData    string          `json:"hostData"`
	ReportData  string          `json:"reportData"`
	CPUID       string          `json:"cpuid"`
	TCB         string          `json:"tcb"`
	Evaluation  uint32          `json:"evaluation"`
	Debug       bool            `json:"debug"`
}

// Examine is an attestation.Simulation. The policy and the report data are judged as those of real evidence.
func Examine(v attest.Verifier, report []byte, want attest.ReportData) (attest.Claims, []attest.Step) {
	m := machine{Platform: attest.PlatformSNP, CPUID: "00a00f11", TCB: "db18000000000004", Evaluation: 18}
	decoder := json.NewDecoder(bytes.NewReader(report))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&m)
	if err != nil {
		return invalid(snp.CheckReport, err)
	}
	claims, data, err := m.claims()
	if err != nil {
		return invalid(snp.CheckReport, err)
	}
	if m.Debug {
		return invalid(snp.CheckGuest, errors.New("debugging must not be enabled"))
	}
	steps := v.Judge(attest.Quote{}, &claims, data, want)
	return claims, steps
}

func invalid(check snp.Check, err error) (attest.Claims, []attest.Step) {
	return attest.Claims{}, []attest.Step{{Check: check, Err: fmt.Errorf("%w: %w", attest.ErrInvalid, err)}}
}

func (m machine) claims() (attest.Claims, []byte, error) {
	c := attest.Claims{Platform: m.Platform, Measurement: make([]byte, 48)}
	data := make([]byte, 64)
	if len(m.ReportData) == 64 {
		m.ReportData += hex.EncodeToString(data[32:])
	}
	err := errors.Join(fill(c.Measurement, "measurement", m.Measurement), fill(c.HostData[:], "hostData", m.HostData), fill(data, "reportData", m.ReportData))
	if err != nil {
		return c, nil, err
	}
	switch m.Platform {
	case attest.PlatformSNP:
		c.SNP, err = m.report()
	case attest.PlatformTDX:
		c.TDX = &attest.TDX{SEPTVEDisabled: true, UpToDate: true, Evaluation: m.Evaluation}
		copy(c.TDX.ConfigID[:], c.HostData[:])
	default:
		err = fmt.Errorf("platform is %.40q: use SNP or TDX", m.Platform)
	}
	return c, data, err
}

// report has no chip's ID, and none of the platform's flags.
func (m machine) report() (*snp.Report, error) {
	var tcb snp.TCB
	err := fill(tcb[:], "tcb", m.TCB)
	if err != nil {
		return nil, err
	}
	slices.Reverse(tcb[:])
	_, err = snp.ProductOf(m.CPUID)
	if err != nil {
		return nil, err
	}
	eax, _ := strconv.ParseUint(m.CPUID, 16, 32) // ProductOf has read it
	return &snp.Report{
		Platform: tcb, Reported: tcb, Committed: tcb, Launch: tcb,
		CPUFamily: uint8(eax>>8&0xf + eax>>20&0xff), CPUModel: uint8(eax>>12&0xf0 | eax>>4&0xf), CPUStepping: uint8(eax & 0xf), //nolint:gosec // masked
	}, nil
}

func fill(to []byte, name, text string) error {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != len(to) {
		return fmt.Errorf("%s is %.140q: use %d hexadecimal digits", name, text, 2*len(to))
	}
	copy(to, b)
	return nil
}
