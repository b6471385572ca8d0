package snp

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestTCBRowMatchesCCFsVectors has CCF's vectors (CCF:
// src/pal/test/snp_attestation_validation.cpp).
func TestTCBRowMatchesCCFsVectors(t *testing.T) {
	for _, tc := range []struct {
		family, model, stepping uint8
		tcb, cpuid, row         string
	}{
		{0x19, 0x01, 1, "d315000000000004", "00a00f11", `{"boot_loader":4,"hexstring":"d315000000000004","microcode":211,"snp":21,"tee":0}`},
		{0x19, 0x11, 1, "541700000000000a", "00a10f11", `{"boot_loader":10,"hexstring":"541700000000000a","microcode":84,"snp":23,"tee":0}`},
		{0x1a, 0x01, 1, "1100000022334455", "00b00f11", `{"boot_loader":68,"fmc":85,"hexstring":"1100000022334455","microcode":17,"snp":34,"tee":51}`},
	} {
		tcb, err := parseTCB(tc.tcb)
		if err != nil {
			t.Fatal(err)
		}
		r := &Report{CPUFamily: tc.family, CPUModel: tc.model, CPUStepping: tc.stepping, Reported: tcb, Platform: tcb, Committed: tcb, Launch: tcb}
		row, err := r.TCBRow(tcb)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := json.Marshal(row); err != nil || string(text) != tc.row || r.CPUID() != tc.cpuid {
			t.Errorf("CPUID %s, row %s, %v; want %s, %s", r.CPUID(), text, err, tc.cpuid, tc.row)
		}
		if err := row.Check(r); err != nil {
			t.Errorf("its own row: %v", err)
		}
	}
	if _, err := (&Report{CPUFamily: 0x17}).TCBRow(TCB{}); err == nil {
		t.Error("a row for a CPU without SEV-SNP")
	}
}

func TestMinimumAppliesToEachTCB(t *testing.T) {
	present := TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}
	mixed := TCB{4, 0, 0, 0, 0, 0, 0x02, 0xdc} // newer microcode does not make up for older firmware
	for _, name := range []string{"reported", "current", "committed", "launch"} {
		r := &Report{CPUFamily: 0x19, Reported: present, Platform: present, Committed: present, Launch: present}
		*map[string]*TCB{"reported": &r.Reported, "current": &r.Platform, "committed": &r.Committed, "launch": &r.Launch}[name] = mixed
		minimum, err := r.TCBRow(present)
		if err != nil {
			t.Fatal(err)
		}
		want := name + " TCB dc02000000000004 is too old: snp is 2"
		if err := minimum.Check(r); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		if got, want := r.LowestTCB().String(), "db02000000000004"; got != want {
			t.Errorf("old %s TCB: the lowest is %s, want %s", name, got, want)
		}
	}
}
