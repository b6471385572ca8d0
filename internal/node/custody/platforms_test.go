package custody

import (
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// A twin's row can be older than Intel's collateral is valid.
func TestTwinsOnTDX(t *testing.T) {
	tier.Check(t)
	root, err := simulated.NewRoot()
	testkit.NoError(t, err)
	cpu, err := root.NewTDXCPU()
	testkit.NoError(t, err)
	quote, err := cpu.Quote(simulated.TD{}, [64]byte{})
	testkit.NoError(t, err)
	expired, err := cpu.Collateral(simulated.Collateral{Evaluation: 18, Issued: time.Now().AddDate(0, -3, 0)})
	testkit.NoError(t, err)
	own, err := verify(attest.Verifier{SNP: snp.Verifier{Roots: root}}, synod.NodeID(strings.Repeat("0", 64)),
		tables.QuoteInfo{Format: string(attest.FormatTDX), Quote: quote, Endorsements: expired.Encode()})
	testkit.NoError(t, err)
	for refusal, change := range map[string]func(*attest.Claims){
		"":                func(c *attest.Claims) { c.TDX.Evaluation++ },
		"older than 18":   func(c *attest.Claims) { c.TDX.Evaluation-- },
		"lacks Intel":     func(c *attest.Claims) { c.TDX.UpToDate = false },
		"is out of date":  func(c *attest.Claims) { c.TDX.UpToDate, c.TDX.TCBDate = false, simulated.TCBDate },
		"MRCONFIGID":      func(c *attest.Claims) { c.TDX.ConfigID[47]++ },
		"SEPT_VE_DISABLE": func(c *attest.Claims) { c.TDX.SEPTVEDisabled = false },
		"its platform":    func(c *attest.Claims) { c.Platform, c.TDX = attest.PlatformSNP, nil },
	} {
		other := own
		other.TDX = new(*own.TDX)
		change(&other)
		if err := twins(&own, &other); (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("got %v, want the refusal %q", err, refusal)
		}
	}
}

func TestTwinOfANodeThatIsOutOfDateIsNoOlder(t *testing.T) {
	own := &attest.TDX{Evaluation: 20, TCBDate: "2030-05-14"}
	for other, twin := range map[attest.TDX]bool{
		{Evaluation: 20, TCBDate: "2030-05-14"}: true,
		{Evaluation: 20, UpToDate: true}:        true,
		{Evaluation: 20, TCBDate: "2029-11-13"}: false,
		{Evaluation: 19, UpToDate: true}:        false,
	} {
		err := twinsOnTDX(own, &other)
		if (err == nil) != twin {
			t.Errorf("evaluation %d, TCB date %q: got %v", other.Evaluation, other.TCBDate, err)
		}
	}
}

func TestTwinOnAzureStoresItsTPMOnlyIfTheFirstNodeDoes(t *testing.T) {
	root, err := simulated.NewRoot()
	testkit.NoError(t, err)
	chip, err := root.NewChip(simulated.Model{ID: [64]byte{1}})
	testkit.NoError(t, err)
	report, err := chip.Report(simulated.Guest{}, [64]byte{})
	testkit.NoError(t, err)
	firmware, err := attest.Verifier{SNP: snp.Verifier{Roots: root}}.Verify(
		attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: chip.Endorsements()}, attest.ReportData{})
	testkit.NoError(t, err)
	machine := func(stored bool) *attest.Claims {
		return &attest.Claims{Platform: attest.PlatformAzureCVM, SNP: firmware.SNP, Azure: &attest.AzureCVM{TPMPersisted: stored}}
	}
	for _, c := range []struct{ first, other, twin bool }{{false, false, true}, {false, true, false}, {true, false, true}, {true, true, true}} {
		if err := twins(machine(c.first), machine(c.other)); (err == nil) != c.twin {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
