package tpm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// DevicePath is Linux's device of the first TPM, with its resource manager.
const DevicePath = "/dev/tpmrm0"

// Open opens DevicePath. The error wraps fs.ErrNotExist if the machine has no TPM.
func Open() (io.ReadWriteCloser, error) {
	f, err := os.OpenFile(DevicePath, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	// Fd makes the file blocking. Otherwise Linux returns no bytes, not EAGAIN, until the
	// response is ready.
	f.Fd()
	return f, nil
}

// Client sends commands to a TPM that the firmware has started.
type Client struct {
	// Device takes each command in one write.
	Device io.ReadWriter
}

// ErrNoHandle means that the TPM has no such key or index.
var ErrNoHandle = errors.New("no such key or index")

const (
	commandNVRead       = 0x14e
	commandQuote        = 0x158
	commandNVReadPublic = 0x169
	commandPCRRead      = 0x17e
	commandPCRExtend    = 0x182

	headerSize  = 10
	responseMax = 4096 // Linux's buffer
	nvChunk     = 512  // bytes in one read; TPMs allow at least this
	attemptsMax = 5
)

var errMalformed = errors.New("the TPM's response is malformed")

// Extend returns the value of a register after it was extended with a digest.
func Extend(pcr, digest [sha256.Size]byte) [sha256.Size]byte {
	return sha256.Sum256(append(pcr[:], digest[:]...))
}

func checkPCRs(pcrs ...int) error {
	for _, i := range pcrs {
		if i < 0 || i >= pcrCount {
			return fmt.Errorf("a TPM has PCR 0 to %d, not %d", pcrCount-1, i)
		}
	}
	return nil
}

// ReadPCR returns the value of a register.
func (c Client) ReadPCR(pcr int) (value [sha256.Size]byte, err error) {
	if err := checkPCRs(pcr); err != nil {
		return value, err
	}
	r, err := c.run(commandPCRRead, nil, false, appendSelection(nil, pcr))
	if err != nil {
		return value, fmt.Errorf("read PCR %d: %w", pcr, err)
	}
	r.u32() // counts updates
	selected, count, digest := r.selection(), r.u32(), r.sized()
	if !r.done() || !slices.Equal(selected, []int{pcr}) || count != 1 || len(digest) != len(value) {
		return value, fmt.Errorf("read PCR %d: the TPM returned no value: enable its SHA-256 bank", pcr)
	}
	return [sha256.Size]byte(digest), nil
}

// ExtendPCR extends a register with a digest. A TPM without the SHA-256 bank ignores it, so
// read the register too.
func (c Client) ExtendPCR(pcr int, digest [sha256.Size]byte) error {
	if err := checkPCRs(pcr); err != nil {
		return err
	}
	values := append(be.AppendUint16(be.AppendUint32(nil, 1), algSHA256), digest[:]...)
	if _, err := c.run(commandPCRExtend, []uint32{uint32(pcr)}, true, values); err != nil { //nolint:gosec // checked above
		return fmt.Errorf("extend PCR %d: %w", pcr, err)
	}
	return nil
}

// ReadNV returns the whole content of an index of the non-volatile memory, as its owner.
func (c Client) ReadNV(index uint32) ([]byte, error) {
	fail := func(err error) ([]byte, error) { return nil, fmt.Errorf("read the TPM's index %#08x: %w", index, err) }
	r, err := c.run(commandNVReadPublic, []uint32{index}, false, nil)
	if err != nil {
		return fail(err)
	}
	public := reader{b: r.sized()}
	public.bytes(4 + 2 + 4) // index, hash, attributes
	public.sized()          // policy
	size := public.u16()
	if !public.done() {
		return fail(errMalformed)
	}
	content := make([]byte, 0, size)
	for at := uint16(0); at < size; {
		n := min(size-at, nvChunk)
		r, err := c.run(commandNVRead, []uint32{handleOwner, index}, true, be.AppendUint16(be.AppendUint16(nil, n), at))
		if err != nil {
			return fail(err)
		}
		part := r.sized()
		if !r.done() || len(part) != int(n) {
			return fail(errMalformed)
		}
		content, at = append(content, part...), at+n
	}
	return content, nil
}

// Quote returns a TPMS_ATTEST over registers and qualifying data, and its TPMT_SIGNATURE by the
// key with this handle, in the key's own scheme.
func (c Client) Quote(key uint32, qualifying [sha256.Size]byte, pcrs []int) (quote, signature []byte, err error) {
	if err := checkPCRs(pcrs...); err != nil {
		return nil, nil, err
	}
	parameters := be.AppendUint16(append(be.AppendUint16(nil, sha256.Size), qualifying[:]...), algNull)
	r, err := c.run(commandQuote, []uint32{key}, true, appendSelection(parameters, pcrs...))
	if err == nil {
		if quote = r.sized(); r.short {
			err = errMalformed
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("get a quote by the TPM's key %#08x: %w", key, err)
	}
	return quote, r.b, nil
}

// run sends a command and returns the parameters of its response. If authorized, the first
// handle gets an empty password.
func (c Client) run(code uint32, handles []uint32, authorized bool, parameters []byte) (*reader, error) {
	tag, body := uint16(tagNoSessions), []byte(nil)
	for _, h := range handles {
		body = be.AppendUint32(body, h)
	}
	if authorized {
		session := append(be.AppendUint32(nil, handlePassword), 0, 0, 0, 0, 0) // no nonce, attributes or password
		tag, body = tagSessions, append(be.AppendUint32(body, 9), session...)
	}
	body = append(body, parameters...)
	size := uint32(headerSize + len(body)) //nolint:gosec // less than 100 bytes
	command := append(be.AppendUint32(be.AppendUint32(be.AppendUint16(nil, tag), size), code), body...)
	for attempt := 1; ; attempt++ {
		response, err := c.exchange(command)
		if err != nil {
			return nil, err
		}
		const yielded, testing, retry, handle, numberBits = 0x908, 0x90a, 0x922, 0x08b, 0xf00
		switch result := be.Uint32(response[6:]); {
		case (result == yielded || result == testing || result == retry) && attempt < attemptsMax:
			continue
		case result&^numberBits == handle:
			return nil, ErrNoHandle
		case result != 0:
			return nil, fmt.Errorf("the TPM responded with error %#x", result)
		}
		r := &reader{b: response[headerSize:]}
		if authorized { // the session follows the parameters
			if r.b = r.bytes(int(min(r.u32(), responseMax))); r.short {
				return nil, errMalformed
			}
		}
		return r, nil
	}
}

// exchange returns a response with at least its header. A device returns it in one read, a
// socket may need several.
func (c Client) exchange(command []byte) ([]byte, error) {
	if _, err := c.Device.Write(command); err != nil {
		return nil, err
	}
	response := make([]byte, responseMax)
	n, err := io.ReadAtLeast(c.Device, response, headerSize)
	if err != nil {
		return nil, err
	}
	size := int64(be.Uint32(response[2:]))
	if size < int64(n) || size > responseMax {
		return nil, errMalformed
	}
	if _, err := io.ReadFull(c.Device, response[n:size]); err != nil {
		return nil, err
	}
	return response[:size], nil
}
