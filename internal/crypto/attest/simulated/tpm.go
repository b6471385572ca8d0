package simulated

import (
	"bytes"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/tpm"
)

// TPM responds to the commands of tpm.Client, as the device does. It is for one goroutine at a time.
type TPM struct {
	PCRs [24][sha256.Size]byte
	// Report is at azurecvm.ReportIndex, and Key at azurecvm.KeyHandle. A plain TPM has neither.
	Report []byte
	Key    *rsa.PrivateKey

	response bytes.Buffer
}

// Results of commands (Trusted Platform Module Library, part 2).
const (
	tpmCommandCode = 0x143
	tpmHandle      = 0x18b
	tpmRange       = 0x146
	tpmSize        = 0x142
)

// Read returns the response to the last command.
func (t *TPM) Read(b []byte) (int, error) { return t.response.Read(b) }

// Close does nothing.
func (t *TPM) Close() error { return nil }

// Write runs one command.
func (t *TPM) Write(command []byte) (int, error) {
	be := binary.BigEndian
	tag := uint16(0x8001)
	out, result := t.run(command)
	if result == 0 && be.Uint16(command) == 0x8002 { // with a session
		tag, out = 0x8002, slices.Concat(be.AppendUint16(nil, 0), sized16(out), []byte{0, 0, 1, 0, 0})
	}
	t.response.Reset()
	t.response.Write(be.AppendUint32(be.AppendUint32(be.AppendUint16(nil, tag), uint32(10+len(out))), result)) //nolint:gosec // 1 KB
	t.response.Write(out)
	return len(command), nil
}

func sized16(b []byte) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(b))), b...) //nolint:gosec // 1 KB
}

// run returns the parameters of the response. The client's commands have fixed sizes.
func (t *TPM) run(c []byte) (out []byte, result uint32) {
	const nvRead, quote, nvReadPublic, pcrRead, pcrExtend = 0x14e, 0x158, 0x169, 0x17e, 0x182
	const session = 4 + 9
	be := binary.BigEndian
	if len(c) < 14 || int64(be.Uint32(c[2:])) != int64(len(c)) {
		return nil, tpmSize
	}
	switch code, handle, rest := be.Uint32(c[6:]), be.Uint32(c[10:]), c[14:]; {
	case code == pcrRead && len(rest) == 6:
		values := t.selected(rest[3:])
		return slices.Concat(make([]byte, 4), c[10:], []byte{0, 0, 0, 1}, sized16(values)), 0
	case code == pcrExtend && len(rest) == session+6+sha256.Size && handle < 24:
		t.PCRs[handle] = tpm.Extend(t.PCRs[handle], [sha256.Size]byte(rest[session+6:]))
		return nil, 0
	case code == nvReadPublic:
		if handle != azurecvm.ReportIndex || t.Report == nil {
			return nil, tpmHandle
		}
		public := slices.Concat(c[10:14], []byte{0, 0x0b, 0x20, 0x02, 0, 0x02, 0, 0}, sized16(t.Report)[:2])
		return append(sized16(public), sized16(nil)...), 0
	case code == nvRead && len(rest) == 4+session+4:
		size, at := int(be.Uint16(rest[4+session:])), int(be.Uint16(rest[4+session+2:]))
		if be.Uint32(rest) != azurecvm.ReportIndex || at+size > len(t.Report) {
			return nil, tpmRange
		}
		return sized16(t.Report[at:][:size]), 0
	case code == quote && len(rest) == session+2+sha256.Size+2+10:
		if handle != azurecvm.KeyHandle || t.Key == nil {
			return nil, tpmHandle
		}
		return t.quote(rest[session:][:2+sha256.Size], rest[len(rest)-10:])
	}
	return nil, tpmCommandCode
}

// selected returns the values of the registers in a mask of 3 bytes.
func (t *TPM) selected(mask []byte) (values []byte) {
	for i, value := range t.PCRs {
		if mask[i/8]>>(i%8)&1 != 0 {
			values = append(values, value[:]...)
		}
	}
	return values
}

func (t *TPM) quote(qualifying, selection []byte) ([]byte, uint32) {
	const clock, failure = 25, 0x101
	registers := sha256.Sum256(t.selected(selection[7:]))
	attest := slices.Concat([]byte("\xffTCG\x80\x18"), sized16(nil), qualifying, make([]byte, clock), selection, sized16(registers[:]))
	digest := sha256.Sum256(attest)
	signature, err := rsa.SignPKCS1v15(nil, t.Key, crypto.SHA256, digest[:])
	if err != nil {
		return nil, failure
	}
	return slices.Concat(sized16(attest), []byte{0, 0x14, 0, 0x0b}, sized16(signature)), 0
}
