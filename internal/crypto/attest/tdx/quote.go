package tdx

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
)

// quoteMax limits a quote, in bytes; they have 5 KB, in a buffer of 8000.
const quoteMax = 64 << 10

// Values in a quote's header, and the types of its parts.
const (
	keyP256     = 2
	teeTDX      = 0x81
	intelVendor = "939a7233f79c4ca9940a0db3957f0607"

	bodyTDX10    = 2
	bodyTDX15    = 3
	bodyExtended = 4

	certificationChain   = 5
	certificationEnclave = 6
)

// Sizes, in bytes.
const (
	body10Size    = 584
	body15Size    = 648
	extendedSize  = 885
	enclaveSize   = 384
	signatureSize = 64 // r and s; a public key has as many
)

// quote has the parts of a quote. Nothing in it is verified.
type quote struct {
	version        uint16
	signed         []byte // header and body
	body           body
	signature, key []byte

	enclave          enclaveReport
	enclaveSignature []byte
	authentication   []byte // the enclave's report binds it together with the key
	chain            []byte // PEM
}

// body is the guest's report: of TDX 1.0, of 1.5, or the extended one of 1.5. Each begins like the
// one before (Intel: sgx_quote_5.h).
type body []byte

func (b body) moduleSigner() []byte     { return b[64:112] }
func (b body) moduleAttributes() []byte { return b[112:120] }
func (b body) attributes() uint64       { return binary.LittleEndian.Uint64(b[120:]) }
func (b body) mrtd() [48]byte           { return [48]byte(b[136:]) }
func (b body) configID() [48]byte       { return [48]byte(b[184:]) }
func (b body) rtmr(i int) [48]byte      { return [48]byte(b[328+48*i:]) }
func (b body) reportData() [64]byte     { return [64]byte(b[520:]) }

// These are empty in reports that end before them. Between the last two is a random ID of the guest.
func (b body) serviceTD() []byte         { return b.part(600, body15Size) }
func (b body) vmID() []byte              { return b.part(body15Size, 649) }
func (b body) devicesAndHistory() []byte { return b.part(681, extendedSize) }

func (b body) part(from, to int) []byte { return b[min(from, len(b)):min(to, len(b))] }

// versions returns TEE_TCB_SVN of the guest's start. In TDX 1.5, the present one follows: the host
// can update the TDX module while guests run.
func (b body) versions() [][16]byte {
	if len(b) >= body15Size {
		return [][16]byte{[16]byte(b), [16]byte(b[body10Size:])}
	}
	return [][16]byte{[16]byte(b)}
}

// enclaveReport is the SGX report of the quoting enclave.
type enclaveReport []byte

func (e enclaveReport) miscSelect() []byte { return e[16:20] }
func (e enclaveReport) attributes() []byte { return e[48:64] }
func (e enclaveReport) signer() []byte     { return e[128:160] }
func (e enclaveReport) product() int       { return int(binary.LittleEndian.Uint16(e[256:])) }
func (e enclaveReport) version() int       { return int(binary.LittleEndian.Uint16(e[258:])) }
func (e enclaveReport) data() []byte       { return e[320:] }

// reader reads numbers, little-endian, and byte strings. After the first error all results are zero.
type reader struct {
	b     []byte
	short bool
}

func (r *reader) bytes(n uint32) []byte {
	if r.short = r.short || int64(n) > int64(len(r.b)); r.short {
		return make([]byte, min(n, 4))
	}
	part := r.b[:n:n]
	r.b = r.b[n:]
	return part
}

func (r *reader) u16() uint16   { return binary.LittleEndian.Uint16(r.bytes(2)) }
func (r *reader) u32() uint32   { return binary.LittleEndian.Uint32(r.bytes(4)) }
func (r *reader) sized() []byte { return r.bytes(r.u32()) }

// done reports whether exactly all bytes were read.
func (r *reader) done() bool { return !r.short && len(r.b) == 0 }

var errCut = errors.New("the quote is malformed: its parts do not have the sizes that it gives")

// parseQuote ignores bytes after the quote: drivers return their whole buffer.
func parseQuote(b []byte) (*quote, error) {
	if len(b) > quoteMax {
		return nil, fmt.Errorf("the quote has %d bytes, more than %d", len(b), quoteMax)
	}
	r := reader{b: b}
	q := &quote{version: r.u16()}
	key, tee := r.u16(), r.u32()
	r.bytes(4) // reserved
	vendor := hex.EncodeToString(r.bytes(16))
	r.bytes(20) // the enclave's own data
	switch {
	case r.short:
		return nil, errCut
	case q.version != 4 && q.version != 5:
		return nil, fmt.Errorf("the quote has version %d, only versions 4 and 5 are supported", q.version)
	case tee != teeTDX:
		return nil, fmt.Errorf("the quote is about a TEE of type %#x, not TDX (%#x)", tee, teeTDX)
	case key != keyP256:
		return nil, fmt.Errorf("the quote has a key of type %d, only ECDSA on P-256 (%d) is supported", key, keyP256)
	case vendor != intelVendor:
		return nil, fmt.Errorf("the quoting enclave is of the vendor %s, not Intel", vendor)
	}
	size := uint32(body10Size)
	if q.version == 5 {
		kind := r.u16()
		size = r.u32()
		known := kind == bodyTDX10 && size == body10Size || kind == bodyTDX15 && size == body15Size || kind == bodyExtended && size == extendedSize
		if !known {
			return nil, fmt.Errorf("the quote has a body of type %d with %d bytes, only reports of TDX 1.0 and 1.5 are supported", kind, size)
		}
	}
	q.body = r.bytes(size)
	q.signed = b[:len(b)-len(r.b)]

	s := reader{b: r.sized()}
	q.signature, q.key = s.bytes(signatureSize), s.bytes(signatureSize)
	outer := s.u16()
	c := reader{b: s.sized()}
	q.enclave, q.enclaveSignature, q.authentication = c.bytes(enclaveSize), c.bytes(signatureSize), c.bytes(uint32(c.u16()))
	inner := c.u16()
	q.chain = bytes.TrimRight(c.sized(), "\x00")
	switch {
	case r.short || !s.done() || !c.done():
		return nil, errCut
	case outer != certificationEnclave || inner != certificationChain:
		return nil, fmt.Errorf("the quote has certification data of types %d and %d, not the CPU's certificates (%d and %d): the host's operator has to register the machine with Intel",
			outer, inner, certificationEnclave, certificationChain)
	}
	return q, nil
}

// Bits of the guest's attributes (Intel TDX module ABI, ATTRIBUTES).
const (
	attributesDebug     = 0xffff // the host debugs or profiles the guest
	attributesServiceTD = 1 << 17
	attributesNoVE      = 1 << 28 // SEPT_VE_DISABLE
	attributesMigration = 1 << 29
	// attributesHarmless are features for the guest's own use: ICSSD, LASS, PKS, Key Locker and
	// performance counters. No measurement covers the attributes, and a later bit may open the guest.
	attributesHarmless = attributesNoVE | 1<<16 | 1<<27 | 1<<30 | 1<<31 | 1<<63
)

// check refuses guests that others can look into or copy, and TDX modules that Intel has not
// signed.
func (b body) check() error {
	switch attributes := b.attributes(); {
	case attributes&attributesDebug != 0:
		return errors.New("the guest's attributes allow debugging, so the host can read its memory")
	case attributes&attributesMigration != 0:
		return errors.New("the guest's attributes allow migration, so another guest can receive its memory")
	case attributes&attributesServiceTD != 0 || !zero(b.serviceTD()):
		return errors.New("a service TD is bound to the guest, so another guest can read and change its settings")
	case !zero(b.vmID()):
		return errors.New("the guest is nested in a partitioned TD, so the software above it can read its memory")
	case !zero(b.devicesAndHistory()): // Intel's quoting enclave leaves these zero
		return errors.New("the guest has devices or the history of a service TD in its report: start it without them")
	case attributes&^attributesHarmless != 0:
		return fmt.Errorf("the guest's attributes have the unknown bits %#x: start the guest without them", attributes&^attributesHarmless)
	case !zero(b.moduleSigner()) || !zero(b.moduleAttributes()):
		return errors.New("the TDX module is not Intel's production module")
	}
	return nil
}

func zero(b []byte) bool {
	return !slices.ContainsFunc(b, func(x byte) bool { return x != 0 })
}
