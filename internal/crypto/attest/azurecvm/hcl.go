package azurecvm

import (
	"bytes"
	"crypto/rsa"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"

	"synod/internal/crypto/attest/snp"
)

// hclReport is the report of Azure's firmware (Host Compatibility Layer): a header, the
// hardware's report, and the claims that it binds.
type hclReport struct {
	report []byte // of SEV-SNP
	claims []byte // JSON
}

// Places in an HCL report; numbers are little-endian.
const (
	hclMagic        = "HCLA"
	hclReportAt     = 0x20
	hclDataAt       = hclReportAt + snp.ReportSize // size, version, type, hash, size of the claims
	hclClaimsAt     = hclDataAt + 20
	hclTypeSNP      = 2
	hclHashSHA256   = 1
	attestationKey  = "HCLAkPub"
	modulusBytesMax = 1024
)

func parseHCL(b []byte) (hclReport, error) {
	if len(b) < hclClaimsAt || string(b[:4]) != hclMagic {
		return hclReport{}, errors.New("hclReport is not an HCL report")
	}
	number := func(i int) uint32 { return binary.LittleEndian.Uint32(b[hclDataAt+4*i:]) }
	if kind := number(2); kind != hclTypeSNP {
		return hclReport{}, fmt.Errorf("the HCL report is about hardware of type %d; only SEV-SNP (%d) is supported", kind, hclTypeSNP)
	}
	if hash := number(3); hash != hclHashSHA256 {
		return hclReport{}, fmt.Errorf("the HCL report has the unknown hash %d; only SHA-256 (%d) is supported", hash, hclHashSHA256)
	}
	size := int64(number(4))
	if size > int64(len(b)-hclClaimsAt) {
		return hclReport{}, fmt.Errorf("the HCL report has %d bytes of claims, but ends after %d", size, len(b)-hclClaimsAt)
	}
	return hclReport{report: b[hclReportAt:hclDataAt], claims: b[hclClaimsAt:][:size]}, nil
}

// SNPReport returns the hardware's report in an HCL report, unverified.
func SNPReport(hcl []byte) ([]byte, error) {
	h, err := parseHCL(hcl)
	return h.report, err
}

// attestationKey returns the TPM's key from the claims, if the verified report binds them, and
// whether the TPM's state is stored. Older firmware does not say so, and stores it.
func (h hclReport) attestationKey(report *snp.Report) (key *rsa.PublicKey, persisted bool, err error) {
	if bound := append(digest(h.claims), make([]byte, 32)...); !bytes.Equal(report.Bytes(snp.ReportData), bound) {
		return nil, false, errors.New("the report does not bind the runtime claims")
	}
	var claims struct {
		Keys []struct {
			ID   string `json:"kid"`
			Type string `json:"kty"`
			E    string `json:"e"`
			N    string `json:"n"`
		} `json:"keys"`
		Machine struct {
			Persisted bool `json:"tpm-persisted"`
		} `json:"vm-configuration"`
	}
	claims.Machine.Persisted = true
	if err := json.Unmarshal(h.claims, &claims); err != nil {
		return nil, false, fmt.Errorf("read the runtime claims: %w", err)
	}
	for _, k := range claims.Keys {
		if k.ID != attestationKey || k.Type != "RSA" {
			continue
		}
		n, errN := base64.RawURLEncoding.DecodeString(k.N)
		e, errE := base64.RawURLEncoding.DecodeString(k.E)
		if errN != nil || errE != nil || len(n) > modulusBytesMax || len(e) > 4 || len(e) == 0 {
			return nil, false, fmt.Errorf("the runtime claims have a malformed key %s", attestationKey)
		}
		return &rsa.PublicKey{N: new(big.Int).SetBytes(n), E: int(new(big.Int).SetBytes(e).Int64())}, claims.Machine.Persisted, nil
	}
	return nil, false, fmt.Errorf("the runtime claims have no RSA key %s", attestationKey)
}
