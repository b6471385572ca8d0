package core

import (
	"encoding/hex"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/tee"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Members can list one of Azure's images in place of its endorser. The host can still show the
// endorsements of that image, and their check of the recovery passes by the measurement.
func TestRecoveryAddsNotEvenAzuresEndorser(t *testing.T) {
	fine := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root, err := simulated.NewRoot()
	fine(err)
	chip, err := root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}})
	fine(err)
	report, err := chip.Report(simulated.Guest{Measurement: [48]byte{'a'}}, [64]byte{})
	fine(err)
	claims, err := attest.Verifier{SNP: snp.Verifier{Roots: root}}.Verify(
		attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: chip.Endorsements()}, attest.ReportData{})
	fine(err)
	claims.UVM = &snp.UVM{
		DID:  "did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1.2",
		Feed: "ContainerPlat-AMD-UVM", SVN: "100",
	}
	for _, recovering := range []bool{false, true} {
		tx := kv.New().Begin()
		fine(AllowSelf(tx, &tee.Proof{Claims: claims}, recovering))
		endorser := tx.Len(tables.SNPUVMEndorsements) > 0
		measurement := tx.Has(tables.SNPMeasurements, []byte(hex.EncodeToString(claims.Measurement)))
		if endorser == recovering || measurement != recovering {
			t.Errorf("recovering %v: got endorser %v and measurement %v, want %v and %v", recovering, endorser, measurement, !recovering, recovering)
		}
		tx.Release()
	}
}
