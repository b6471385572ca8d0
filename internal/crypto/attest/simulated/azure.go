package simulated

import (
	"cmp"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"

	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tpm"
)

// Boot is what an Azure confidential virtual machine has measured when its node starts.
type Boot struct {
	// PCR2 has the UEFI drivers; zero stands for azurecvm.NoDrivers.
	PCR2                            [sha256.Size]byte
	PCR4, PCR9, PCR11, PCR12, PCR13 [sha256.Size]byte
	// Document is the digest of the launch document, with which PCR 14 is extended.
	Document [sha256.Size]byte
}

// PCRs returns the values of a TPM's registers after the start.
func (b Boot) PCRs() [24][sha256.Size]byte {
	return [24][sha256.Size]byte{
		2: cmp.Or(b.PCR2, azurecvm.NoDrivers), 4: b.PCR4, 9: b.PCR9, 11: b.PCR11, 12: b.PCR12, 13: b.PCR13,
		14: tpm.Extend([sha256.Size]byte{}, b.Document),
	}
}

// HCLReport returns what Azure's firmware puts at azurecvm.ReportIndex, for a TPM with this
// attestation key. It has less than 2048 bytes, so that swtpm can store it.
func (c *Chip) HCLReport(firmware Guest, key *rsa.PublicKey) ([]byte, error) {
	encode := base64.RawURLEncoding.EncodeToString
	claims := fmt.Appendf(nil, `{"keys":[{"kid":"HCLAkPub","key_ops":["sign"],"kty":"RSA","e":%q,"n":%q}],`+
		`"vm-configuration":{"console-enabled":true,"secure-boot":false,"tpm-enabled":true,"tpm-persisted":false},"user-data":""}`,
		encode(big.NewInt(int64(key.E)).Bytes()), encode(key.N.Bytes()))
	var data [64]byte
	digest := sha256.Sum256(claims)
	copy(data[:], digest[:])
	report, err := c.Report(firmware, data)
	if err != nil {
		return nil, err
	}
	numbers := func(all ...int) (b []byte) {
		for _, n := range all {
			b = binary.LittleEndian.AppendUint32(b, uint32(n)) //nolint:gosec // sizes of 2 KB
		}
		return b
	}
	const headerSize, dataSize, typeSNP, hashSHA256 = 32, 20, 2, 1
	header := numbers(2, headerSize+snp.ReportSize+dataSize+len(claims), 2, 0, 0, 0, 0) // version, size, type of request
	return slices.Concat([]byte("HCLA"), header, report, numbers(dataSize+len(claims), 1, typeSNP, hashSHA256, len(claims)), claims), nil
}
