package server

import (
	"errors"
	"strings"
	"testing"
)

// TestDoctorReportsUnusedOrMissingHardware: neither hardware that is not used nor evidence that cannot be had stays unnoticed.
func TestDoctorReportsUnusedOrMissingHardware(t *testing.T) {
	missing := errors.New("no device")
	for _, x := range []struct {
		wanted, guest bool
		device        error
		result, what  string
	}{
		{false, false, missing, "ok", "nodes are virtual"},
		{false, true, missing, "warning", "this machine has AMD SEV-SNP, but the nodes do not use it"},
		{false, true, nil, "warning", "this machine has AMD SEV-SNP, but the nodes do not use it"},
		{true, true, nil, "ok", "nodes prove on AMD SEV-SNP"},
		{true, true, missing, "failed", "no device"},
		{true, false, missing, "failed", "no device"},
	} {
		if f := evidence(x.wanted, x.guest, x.device); f.Result != x.result || !strings.Contains(f.What, x.what) {
			t.Errorf("got %+v, want %+v", f, x)
		}
	}
}
