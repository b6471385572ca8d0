package tpm

import "encoding/binary"

// Constants of the specification (part 2).
const (
	tagNoSessions = 0x8001
	tagSessions   = 0x8002
	tagQuote      = 0x8018
	generated     = 0xff544347 // begins all that the TPM itself has made and signed

	algSHA256 = 0x000b
	algNull   = 0x0010
	algRSASSA = 0x0014
	algRSAPSS = 0x0016

	handleOwner    = 0x40000001
	handlePassword = 0x40000009

	pcrCount = 24
)

var be = binary.BigEndian

// reader reads numbers, big-endian, and byte strings with their length. After the first
// error all results are zero.
type reader struct {
	b     []byte
	short bool
}

func (r *reader) bytes(n int) []byte {
	if r.short = r.short || n > len(r.b); r.short {
		return make([]byte, min(n, 8))
	}
	part := r.b[:n]
	r.b = r.b[n:]
	return part
}

func (r *reader) u16() uint16   { return be.Uint16(r.bytes(2)) }
func (r *reader) u32() uint32   { return be.Uint32(r.bytes(4)) }
func (r *reader) sized() []byte { return r.bytes(int(r.u16())) }

// done reports whether exactly all bytes were read.
func (r *reader) done() bool { return !r.short && len(r.b) == 0 }

// selection reads a TPML_PCR_SELECTION. The result is nil unless it has the SHA-256 bank alone.
func (r *reader) selection() (pcrs []int) {
	banks, bank, mask := r.u32(), r.u16(), r.bytes(int(r.bytes(1)[0]))
	if banks != 1 || bank != algSHA256 {
		return nil
	}
	for i := range 8 * len(mask) {
		if mask[i/8]>>(i%8)&1 != 0 {
			pcrs = append(pcrs, i)
		}
	}
	return pcrs
}

// appendSelection appends a TPML_PCR_SELECTION. The caller has checked the numbers.
func appendSelection(b []byte, pcrs ...int) []byte {
	var mask [pcrCount / 8]byte
	for _, i := range pcrs {
		mask[i/8] |= 1 << (i % 8)
	}
	return append(append(be.AppendUint16(be.AppendUint32(b, 1), algSHA256), pcrCount/8), mask[:]...)
}
