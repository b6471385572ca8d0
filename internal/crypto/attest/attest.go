package attest

import (
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"

	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
)

// Format is the name of an evidence format, as in the table of nodes.
type Format string

// The formats. OE_SGX_v1 occurs only in old ledgers and is always refused. CCF does not have the
// last three.
const (
	FormatVirtual    Format = "Insecure_Virtual"
	FormatSNP        Format = "AMD_SEV_SNP_v1"
	FormatSGX        Format = "OE_SGX_v1"
	FormatTDX        Format = "INTEL_TDX_v1"         // see package attest/tdx
	FormatAzureCVM   Format = "AZURE_CVM_SEV_SNP_v1" // recorded evidence only; see Verifier.AzureV1
	FormatAzureCVMv2 Format = "AZURE_CVM_SEV_SNP_v2" // see package attest/azurecvm
)

// IsHardware reports whether nodes on hardware make evidence in this format.
func (f Format) IsHardware() bool { return f == FormatSNP || f == FormatTDX || f == FormatAzureCVMv2 }

// Platform returns the platform of a format, or "" if it has none that this binary knows.
func (f Format) Platform() Platform {
	switch f {
	case FormatVirtual:
		return PlatformVirtual
	case FormatSNP:
		return PlatformSNP
	case FormatTDX:
		return PlatformTDX
	case FormatAzureCVM, FormatAzureCVMv2:
		return PlatformAzureCVM
	default:
		return ""
	}
}

// Platform is the name of a platform in logs and responses.
type Platform string

// The platforms.
const (
	PlatformVirtual  Platform = "Virtual" // nodes without hardware evidence
	PlatformSNP      Platform = "SNP"
	PlatformTDX      Platform = "TDX"
	PlatformAzureCVM Platform = "AzureCVM"
)

// IsHardware reports whether the platform's evidence comes from a TEE.
func (p Platform) IsHardware() bool {
	return p == PlatformSNP || p == PlatformTDX || p == PlatformAzureCVM
}

// ReportData is the value that evidence binds to the code.
type ReportData [sha256.Size]byte

// Quote has evidence and the data that is needed to verify it.
type Quote struct {
	Format          Format
	Evidence        []byte
	Endorsements    []byte
	UVMEndorsements []byte
	EndorsedTCB     string // hex; "" if there is none
}

// Claims has the facts in verified evidence.
type Claims struct {
	Platform Platform
	// Measurement identifies the code. On SEV-SNP it is the launch digest; see also TDX and
	// AzureCVM. For virtual evidence it has the bytes of a fixed text. Its lower-case hex is a
	// node's code_digest.
	Measurement []byte
	// HostData is the value that the host has set at the start. On SEV-SNP it is the SHA-256
	// of the security policy, on TDX the first 32 bytes of MRCONFIGID, in Azure's confidential
	// virtual machines that of the launch document (in version 1, of the TPM's registers), for
	// virtual evidence that of the executable.
	HostData [sha256.Size]byte
	// SNP is the verified report: TCB, CPU, chip, guest policy, VMPL. It is nil
	// without SEV-SNP. Azure's confidential virtual machines have one too.
	SNP *snp.Report
	// UVM identifies the endorsement of the utility VM. It is nil if the evidence has none.
	UVM *snp.UVM
	// TDX has the registers of an Intel TDX guest. It is nil on other platforms.
	TDX *TDX
	// Azure has the registers of an Azure confidential virtual machine. It is nil on other
	// platforms, and in version 1.
	Azure *AzureCVM
}

// TDX has the measurements of an Intel TDX guest, and what Intel says of its firmware.
type TDX = tdx.Claims

// AzureCVM has the measurements of an Azure confidential virtual machine.
type AzureCVM = azurecvm.Claims

// Driver makes evidence on one platform.
type Driver interface {
	// Platform returns the same value at every call.
	Platform() Platform
	// Attest makes evidence over data. It may use devices and servers, and returns when ctx
	// ends.
	Attest(ctx context.Context, data ReportData) (Quote, error)
	// SealingKey returns the key that encrypts files for later processes with the same
	// code; see Seal.
	SealingKey() (SealingKey, error)
}

// The errors that callers can test for. If several apply, Verify returns the first in this
// order, which is CCF's.
var (
	// ErrUnsupported means that this binary cannot verify the format.
	ErrUnsupported = errors.New("evidence format is not supported")
	// ErrInvalid means that the evidence proves nothing: it is malformed, or no trusted
	// platform signed it, or the host can read the guest's memory.
	ErrInvalid = errors.New("evidence is invalid")
	// ErrHostData means that the policy does not list the host data.
	ErrHostData = errors.New("host data is not in the policy")
	// ErrUVM means that no trusted endorser has endorsed the utility VM.
	ErrUVM = errors.New("endorsements of the utility VM are not accepted")
	// ErrMeasurement means that the policy does not list the measurement.
	ErrMeasurement = errors.New("measurement is not in the policy")
	// ErrTCB means that the firmware is older than the policy's minimum, or that the policy
	// has no minimum for the CPU. On TDX, the collateral is missing or older than the minimum, or the
	// grace period does not accept the firmware.
	ErrTCB = errors.New("TCB version is not accepted")
	// ErrChip means that the policy lists chips, and not this one.
	ErrChip = errors.New("chip is not in the policy")
	// ErrPlatformFlags means that the machine is not set up as the policy requires.
	ErrPlatformFlags = errors.New("platform flags are not accepted")
	// ErrReportData means that the evidence belongs to another key, or has another nonce.
	ErrReportData = errors.New("evidence binds other report data")
	// ErrRefused is the error of every method of Refusing.
	ErrRefused = errors.New("evidence refused")
)

// ReportDataOf returns the SHA-256 of a public key in DER (SubjectPublicKeyInfo). In hex,
// it is the ID of the node.
func ReportDataOf(pub crypto.PublicKey) (ReportData, error) {
	der, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return ReportData{}, fmt.Errorf("encode public key: %w", err)
	}
	return sha256.Sum256(der), nil
}
