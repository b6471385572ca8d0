package tee

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/tpm"
)

func (m Machine) openTPM() (io.ReadWriteCloser, error) {
	if m.TPM != nil {
		return m.TPM()
	}
	return tpm.Open()
}

// probeAzure returns nil if the TPM has the report of Azure's firmware on SEV-SNP. The error wraps
// errAbsent if there is no TPM, or a plain one.
func (m Machine) probeAzure() error {
	device, err := m.openTPM()
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", tpm.DevicePath, errAbsent)
	}
	if err != nil {
		return fmt.Errorf("cannot use the TPM: %w", err)
	}
	defer device.Close() //nolint:errcheck // nothing was changed
	hcl, err := tpm.Client{Device: device}.ReadNV(azurecvm.ReportIndex)
	if err != nil && !errors.Is(err, tpm.ErrNoHandle) {
		return fmt.Errorf("cannot use the TPM: %w", err)
	}
	if err == nil { // Azure's other machines have a report too
		_, err = azurecvm.SNPReport(hcl)
	}
	if err != nil {
		return fmt.Errorf("the report of an Azure confidential virtual machine: %w (%w)", errAbsent, err)
	}
	return nil
}

// attestAzure returns evidence from the TPM. The firmware mutex is held.
func (g *Guest) attestAzure(ctx context.Context, data [64]byte) (attest.Quote, error) {
	document, err := hex.DecodeString(g.cfg.LaunchDocumentSHA256)
	if err != nil || len(document) != 32 {
		return attest.Quote{}, fmt.Errorf("attestation.launch_document_sha256 is %.80q, not 64 hex digits", g.cfg.LaunchDocumentSHA256)
	}
	device, err := g.machine.openTPM()
	if err != nil {
		return attest.Quote{}, fmt.Errorf("cannot use the TPM: %w", err)
	}
	evidence, report, err := azurecvm.Collect(device, [32]byte(document), data)
	if err = errors.Join(err, device.Close()); err != nil {
		return attest.Quote{}, fmt.Errorf("request evidence from Azure's TPM: %w", err)
	}
	endorsements, err := g.endorse(ctx, report, nil)
	if err != nil {
		return attest.Quote{}, err
	}
	g.last = endorsements
	return attest.Quote{Format: attest.FormatAzureCVMv2, Evidence: evidence, Endorsements: endorsements}, nil
}
