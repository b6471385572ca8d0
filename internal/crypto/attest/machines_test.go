package attest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest/snp"
)

// recordedReport reads a report of a real CPU. Other tests verify these.
func recordedReport(t *testing.T, name string) *snp.Report {
	t.Helper()
	b, err := os.ReadFile("testdata/snp/" + name + ".report") //nolint:gosec // test data
	if err != nil {
		t.Fatal(err)
	}
	r, _ := snp.Verifier{}.Explain(b, nil, nil, time.Now())
	return r
}

func TestPolicyLimitsMachines(t *testing.T) {
	milan, genoa := recordedReport(t, "tav-milan"), recordedReport(t, "tav-genoa")
	turin, vlek := recordedReport(t, "tav-turin"), recordedReport(t, "trustee-vlek")
	p := Policy{SNP: SNPPolicy{Chips: []string{milan.Chip(), "59790fb1c39f35c1", strings.Repeat("0", 128), ""}}}
	for name, c := range map[string]struct {
		report *snp.Report
		want   error
	}{"listed": {milan, nil}, "listed Turin": {turin, nil}, "not listed": {genoa, ErrChip}, "a provider's key": {vlek, ErrChip}} {
		if got := p.checkChip(c.report); !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
	for _, c := range []struct {
		report *snp.Report
		flags  map[string]bool
		want   error
	}{
		{milan, map[string]bool{"smt_enabled": true, "tsme_enabled": false, "ecc_enabled": true, "rapl_disabled": false, "ciphertext_hiding_enabled": false, "alias_check_complete": true, "tio_enabled": false}, nil},
		{genoa, map[string]bool{"tsme_enabled": true}, nil},
		{milan, map[string]bool{"smt_enabled": false}, ErrPlatformFlags},
		{recordedReport(t, "kms"), map[string]bool{"alias_check_complete": true}, ErrPlatformFlags},
		{milan, map[string]bool{"of_a_later_release": false}, ErrPlatformFlags},
	} {
		p := Policy{SNP: SNPPolicy{PlatformFlags: c.flags}}
		if got := p.checkPlatformFlags(c.report); !errors.Is(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.flags, got, c.want)
		}
	}
}
