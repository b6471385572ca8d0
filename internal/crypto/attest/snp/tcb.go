package snp

import (
	"fmt"
)

// part is one security version of a TCB: where it lies, and the extension of the chip's
// certificate that has its lowest value (document 57230, tables 10 and 11).
type part struct {
	name      string
	at        int
	extension int
}

// parts are those of a product's TCB.
func (p Product) parts() []part {
	if p == Turin {
		return []part{{"fmc", 0, 9}, {"boot_loader", 1, 1}, {"tee", 2, 2}, {"snp", 3, 3}, {"microcode", 7, 8}}
	}
	return []part{{"boot_loader", 0, 1}, {"tee", 1, 2}, {"snp", 6, 3}, {"microcode", 7, 8}}
}

// MinimumTCB is a row of public:ccf.gov.nodes.snp.tcb_versions: the lowest version of each
// part; nil where the row does not have the part. Hexstring is for people.
type MinimumTCB struct {
	BootLoader *uint32 `json:"boot_loader,omitempty"`
	FMC        *uint32 `json:"fmc,omitempty"`
	Hexstring  *string `json:"hexstring,omitempty"`
	Microcode  *uint32 `json:"microcode,omitempty"`
	SNP        *uint32 `json:"snp,omitempty"`
	TEE        *uint32 `json:"tee,omitempty"`
}

// named returns the member for a part.
func (m *MinimumTCB) named(part string) **uint32 {
	switch part {
	case "boot_loader":
		return &m.BootLoader
	case "fmc":
		return &m.FMC
	case "tee":
		return &m.TEE
	case "snp":
		return &m.SNP
	default:
		return &m.Microcode
	}
}

// namedTCB is one of the versions in a report, with advice for one that is too old.
type namedTCB struct {
	name   string
	tcb    TCB
	advice string
}

// versions returns all versions that a minimum applies to (document 56860).
// Firmware can be replaced under a running guest. So a guest may have been broken into under its
// launch TCB, and the host can still go back to the committed one. Correct firmware reports no more
// than the committed and the current TCB; the check does not depend on this.
func (r *Report) versions() []namedTCB {
	const update = "update the host's firmware"
	return []namedTCB{
		{"reported", r.Reported, update},
		{"current", r.Platform, update},
		{"committed", r.Committed, "commit the host's firmware"},
		{"launch", r.Launch, "restart the guest"},
	}
}

// LowestTCB returns the lowest value of each part among the reported, current, committed and
// launch TCB. It is the highest minimum that the report meets.
func (r *Report) LowestTCB() TCB {
	lowest := r.Reported
	for _, v := range r.versions() {
		for i := range lowest {
			lowest[i] = min(lowest[i], v.tcb[i])
		}
	}
	return lowest
}

// TCBRow returns a version of the report's CPU as a row that accepts this version and later
// ones.
func (r *Report) TCBRow(t TCB) (MinimumTCB, error) {
	p, err := r.Product()
	if err != nil {
		return MinimumTCB{}, err
	}
	return rowOf(p, t), nil
}

func rowOf(p Product, t TCB) MinimumTCB {
	row := MinimumTCB{Hexstring: new(t.String())}
	for _, part := range p.parts() {
		*row.named(part.name) = new(uint32(t[part.at]))
	}
	return row
}

// ParseMinimumTCB reads what MinimumTCB.Version returns.
func ParseMinimumTCB(cpuid, version string) (MinimumTCB, error) {
	p, err := ProductOf(cpuid)
	if err != nil {
		return MinimumTCB{}, err
	}
	t, err := parseTCB(version)
	return rowOf(p, t), err
}

// Version returns the row for a CPU as a version in hexadecimal, as the action
// set_snp_minimum_tcb_version_hex expects it.
func (m MinimumTCB) Version(cpuid string) (string, error) {
	p, err := ProductOf(cpuid)
	if err != nil {
		return "", err
	}
	var t TCB
	for _, part := range p.parts() {
		level := *m.named(part.name)
		if level == nil || *level > 255 {
			return "", fmt.Errorf("the minimum TCB version for CPUID %s needs %s, from 0 to 255", cpuid, part.name)
		}
		t[part.at] = byte(*level)
	}
	return t.String(), nil
}

// Check compares each TCB of a report with the row, part by part. CCF compares only the reported
// one. As in CCF, a row must have exactly the parts of the CPU's product.
func (m MinimumTCB) Check(r *Report) error {
	for _, v := range r.versions() {
		if err := m.check(r, v); err != nil {
			return err
		}
	}
	return nil
}

func (m MinimumTCB) check(r *Report, v namedTCB) error {
	row, err := r.TCBRow(v.tcb)
	if err != nil {
		return err
	}
	for _, name := range []string{"fmc", "boot_loader", "tee", "snp", "microcode"} {
		lowest, got := *m.named(name), *row.named(name)
		switch {
		case lowest == nil && got == nil:
		case lowest == nil:
			return fmt.Errorf("the minimum TCB version for CPUID %s has no %s, but the CPU reports one (%d)", r.CPUID(), name, *got)
		case got == nil:
			return fmt.Errorf("the minimum TCB version for CPUID %s has %s %d, but the CPU reports none", r.CPUID(), name, *lowest)
		case *got < *lowest:
			return fmt.Errorf("%s TCB %s is too old: %s is %d, the minimum for CPUID %s is %d: %s", v.name, v.tcb, name, *got, r.CPUID(), *lowest, v.advice)
		}
	}
	return nil
}
