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

func TestConfidentialMachineStartsVirtualNodesOnlyByChoice(t *testing.T) {
	for name, x := range map[string]struct {
		guest, temporary, attested, refused bool
		override                            string
	}{
		"a plain machine":     {},
		"a guest":             {guest: true, refused: true},
		"with attestation":    {guest: true, attested: true},
		"virtual is chosen":   {guest: true, override: "Virtual"},
		"SEV-SNP is chosen":   {guest: true, override: "SNP", refused: true},
		"a temporary service": {guest: true, temporary: true},
	} {
		t.Setenv("CCF_PLATFORM_OVERRIDE", x.override)
		s := &Server{Options: Options{Temporary: x.temporary}}
		if x.attested {
			s.Config.Nodes.Attestation = []byte("{}")
		}
		err := s.refuseUnusedHardware(x.guest)
		if (err != nil) != x.refused {
			t.Errorf("%s: got %v, want refused: %t", name, err, x.refused)
		}
	}
}
