package azurecvm

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tpm"
)

// evidenceMax limits the evidence, in bytes; it has 5 KB.
const evidenceMax = 64 << 10

// Where Azure's firmware puts its report and its attestation key in the TPM.
const (
	ReportIndex = 0x01400001
	KeyHandle   = 0x81000003
)

// Evidence is the JSON in attest.Quote.Evidence. The certificates of the chip are in
// attest.Quote.Endorsements, as for reports.
type Evidence struct {
	// HCLReport is the content of the TPM's NV index ReportIndex.
	HCLReport []byte `json:"hclReport"`
	// TPMQuote and TPMSignature are TPMS_ATTEST and TPMT_SIGNATURE, made with the key at
	// KeyHandle over the SHA-256 registers PCRs.
	TPMQuote     []byte `json:"tpmQuote"`
	TPMSignature []byte `json:"tpmSignature"`
	// ReportData is what the quote binds: its qualifying data is the SHA-256 of these 64 bytes.
	ReportData []byte `json:"reportData"`
	// Registers has the values of PCRs, by number. Version 1 has neither this nor the next.
	Registers map[int][]byte `json:"pcrs,omitempty"`
	// Document is the SHA-256 of the launch document.
	Document []byte `json:"launchDocumentSha256,omitempty"`
}

// The checks of this package. Those of the report follow the first.
const (
	checkFormat    snp.Check = "format"
	CheckClaims    snp.Check = "runtime claims" // the report binds the TPM's key
	CheckQuote     snp.Check = "TPM quote"      // the TPM's key binds the registers and the report data
	CheckRegisters snp.Check = "registers"      // nothing ran but the image, with the launch document
)

// Verifier verifies evidence.
type Verifier struct {
	// SNP has the settings for the report. VMPLMax is ignored: the report must come from Azure's
	// firmware, at VMPL 0.
	SNP snp.Verifier
	// V1 expects evidence of version 1, not 2.
	V1 bool
}

// Result is what evidence proves.
type Result struct {
	Report      *snp.Report
	Claims      *Claims // nil in version 1
	Measurement []byte
	HostData    [sha256.Size]byte
	ReportData  [64]byte
}

// Explain checks evidence; the other arguments are those of snp.Verifier.Explain. The steps end
// with the first that fails. Only if none does, there is a result.
func (v Verifier) Explain(evidence, endorsements []byte, endorsedTCB *string, now time.Time) (_ *Result, steps []snp.Step) {
	step := func(c snp.Check, detail string, err error) bool {
		steps = append(steps, snp.Step{Check: c, Detail: detail, Err: err})
		return err == nil
	}
	e, hcl, err := parse(evidence, v.V1)
	if !step(checkFormat, "evidence of an Azure confidential virtual machine", err) {
		return nil, steps
	}
	v.SNP.VMPLMax = new(uint32(0))
	report, more := v.SNP.Explain(hcl.report, endorsements, endorsedTCB, now)
	if steps = append(steps, more...); steps[len(steps)-1].Err != nil {
		return nil, steps
	}
	key, persisted, err := hcl.attestationKey(report)
	detail, pcrs := "the report binds the virtual TPM's key", PCRs
	if v.V1 {
		pcrs = pcrsV1
	} else if persisted {
		detail += ", which Azure keeps with the machine's state"
	}
	if !step(CheckClaims, detail, err) {
		return nil, steps
	}
	quote, err := tpm.VerifyQuote(key, e.TPMQuote, e.TPMSignature, pcrs)
	if err == nil && !bytes.Equal(quote.Qualifying, digest(e.ReportData)) {
		err = fmt.Errorf("the quote binds other data: %x, not the digest of the report data", quote.Qualifying)
	}
	if !step(CheckQuote, fmt.Sprintf("registers %v have the digest %x", pcrs, quote.Registers), err) {
		return nil, steps
	}
	firmware := [48]byte(report.Bytes(snp.Measurement))
	r := &Result{Report: report, Measurement: firmware[:], HostData: quote.Registers, ReportData: [64]byte(e.ReportData)}
	if v.V1 {
		return r, steps
	}
	if !step(CheckRegisters, "no driver, command line or file from outside the image", e.checkRegisters(quote.Registers)) {
		return nil, steps
	}
	r.Claims = &Claims{Firmware: firmware, PCR4: e.pcr(4), PCR9: e.pcr(9), PCR11: e.pcr(11), TPMPersisted: persisted}
	r.Measurement, r.HostData = r.Claims.Measurement(), [sha256.Size]byte(e.Document)
	return r, steps
}

func digest(b []byte) []byte {
	sum := sha256.Sum256(b)
	return sum[:]
}

func parse(b []byte, v1 bool) (e Evidence, hcl hclReport, err error) {
	if len(b) > evidenceMax {
		return e, hcl, fmt.Errorf("the evidence has %d bytes, more than %d", len(b), evidenceMax)
	}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&e); err != nil {
		return e, hcl, fmt.Errorf("the evidence is not the JSON object of a confidential virtual machine: %w", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return e, hcl, errors.New("the evidence has text after the JSON object")
	}
	switch {
	case len(e.ReportData) != 64:
		return e, hcl, fmt.Errorf("reportData has %d bytes, not 64: %s", len(e.ReportData), hex.EncodeToString(e.ReportData[:min(len(e.ReportData), 64)]))
	case v1 && (e.Registers != nil || e.Document != nil):
		return e, hcl, errors.New("evidence of version 1 has neither pcrs nor launchDocumentSha256")
	case !v1 && !e.complete():
		return e, hcl, fmt.Errorf("the evidence must have launchDocumentSha256 and exactly the pcrs %v, 32 bytes each", PCRs)
	}
	hcl, err = parseHCL(e.HCLReport)
	return e, hcl, err
}
