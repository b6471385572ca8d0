package custody

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-sev-guest/abi"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/store/founding"
)

func TestMitigationCountsOnlyIfTheGuestHasAlwaysHadIt(t *testing.T) {
	root := testkit.Must(simulated.NewRoot())
	verifier := attest.Verifier{SNP: snp.Verifier{Roots: root}}
	machine := func(launch, now uint64) (attest.Quote, attest.Claims) {
		chip := testkit.Must(root.NewChip(simulated.Model{ID: [64]byte{1}, LaunchMitigations: launch, Mitigations: now}))
		report := testkit.Must(chip.Report(simulated.Guest{}, [64]byte{}))
		read := testkit.Must(abi.ReportToProto(report))
		if read.GetLaunchMitVector() != launch || read.GetCurrentMitVector() != now {
			t.Fatalf("go-sev-guest finds the vectors %#x and %#x", read.GetLaunchMitVector(), read.GetCurrentMitVector())
		}
		quote := attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: chip.Endorsements()}
		return quote, testkit.Must(verifier.Verify(quote, attest.ReportData{}))
	}
	const fix = 1 << 33
	_, fixed := machine(fix, fix)
	strict := verifier
	strict.Policy = &attest.Policy{SNP: attest.SNPPolicy{
		HostData: map[string]string{strings.Repeat("0", 64): ""}, Measurements: []string{strings.Repeat("0", 96)},
		TCBVersions:   map[string]snp.MinimumTCB{fixed.SNP.CPUID(): testkit.Must(fixed.SNP.TCBRow(fixed.SNP.LowestTCB()))},
		PlatformFlags: map[string]bool{"mitigation_33": true},
	}}
	for name, c := range map[string]struct {
		launch, now uint64
		counts      bool
	}{
		"always": {fix, fix, true}, "among others": {fix | 1, fix | 3, true},
		"never": {0, 0, false}, "after the start": {0, fix, false}, "no longer": {fix, 0, false}, "another": {2, 2, false},
	} {
		quote, claims := machine(c.launch, c.now)
		_, err := strict.Verify(quote, attest.ReportData{})
		if (err == nil) != c.counts || !c.counts && !errors.Is(err, attest.ErrPlatformFlags) {
			t.Errorf("%s: the policy gives %v", name, err)
		}
		err = twins(&fixed, &claims)
		if (err == nil) != c.counts {
			t.Errorf("%s: as a twin, it gets %v", name, err)
		}
		recorded := strings.Fields(founding.FirmwareOf(claims.SNP).Flags)
		if slices.Contains(recorded, "mitigation_33") != c.counts {
			t.Errorf("%s: the record has %q", name, recorded)
		}
	}
}
