package azurecvm

import (
	"crypto/sha256"
	"encoding/json"
	"io"

	"synod/internal/crypto/attest/tpm"
)

// Collect asks a machine's TPM for evidence of version 2 over data. document is the digest of the
// launch document. It also returns the report of SEV-SNP in the evidence, and verifies nothing.
func Collect(device io.ReadWriter, document [sha256.Size]byte, data [64]byte) (evidence, report []byte, err error) {
	c := tpm.Client{Device: device}
	e := Evidence{ReportData: data[:], Registers: map[int][]byte{}, Document: document[:]}
	if e.HCLReport, err = c.ReadNV(ReportIndex); err != nil {
		return nil, nil, err
	}
	if report, err = SNPReport(e.HCLReport); err != nil {
		return nil, nil, err
	}
	for _, i := range PCRs {
		value, err := c.ReadPCR(i)
		if err != nil {
			return nil, nil, err
		}
		e.Registers[i] = value[:]
	}
	if e.TPMQuote, e.TPMSignature, err = c.Quote(KeyHandle, sha256.Sum256(data[:]), PCRs); err != nil {
		return nil, nil, err
	}
	evidence, err = json.Marshal(e)
	return evidence, report, err
}
