package guest

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"strings"

	"synod/internal/crypto/attest/tpm"
	"synod/internal/image/launch"
)

// checkCommandLine refuses all but the image's command line. OVMF adds the name of the initrd to
// it: older versions of OVMF at the end, newer ones at the start.
func checkCommandLine(line string) error {
	const initrd = "initrd=initrd"
	switch line = strings.TrimSpace(line); line {
	case launch.CommandLine, launch.CommandLine + " " + initrd, initrd + " " + launch.CommandLine:
		return nil
	}
	return fmt.Errorf("the kernel's command line is not the image's: it is %.300q, want %q", line, launch.CommandLine)
}

// hardware has a machine's interfaces to evidence. Each is nil if the machine lacks it.
type hardware struct {
	hostData func() ([]byte, error) // of SEV-SNP
	tdx      tdxRegisters
	tpm      pcrs
}

// tdxRegisters are the measurement registers of a TDX guest, by their names in sysfs.
type tdxRegisters interface {
	Read(name string) ([]byte, error)
	Extend(name string, digest [sha512.Size384]byte) error
}

// pcrs is a TPM's bank for SHA-256.
type pcrs interface {
	ReadPCR(pcr int) ([sha256.Size]byte, error)
	ExtendPCR(pcr int, digest [sha256.Size]byte) error
}

const (
	mrConfigID  = "mrconfigid"
	rtmr3       = "rtmr3:sha384"
	documentPCR = 14
)

// usesConfigfs reports whether the CPU gives evidence. A TPM beside it is then the host's.
func (h hardware) usesConfigfs() bool { return h.hostData != nil || h.tdx != nil }

// bind makes all evidence of this machine cover the document. It uses every interface, because the
// host can add a TPM of its own to any machine.
func (h hardware) bind(document []byte) error {
	digest := sha256.Sum256(document)
	if h.hostData != nil {
		data, err := h.hostData()
		if err != nil {
			return fmt.Errorf("read the host data of SEV-SNP: %w", err)
		}
		if !bytes.Equal(data, digest[:]) {
			return fmt.Errorf("%s has the SHA-256 %x, but the host data is %x: start the machine with the document's digest as host data", launch.DocumentFile, digest, data)
		}
	}
	if h.tdx != nil {
		if err := bindTDX(h.tdx, document); err != nil {
			return fmt.Errorf("bind %s on TDX: %w", launch.DocumentFile, err)
		}
	}
	if h.tpm != nil {
		if err := bindTPM(h.tpm, digest); err != nil {
			return fmt.Errorf("bind %s in the TPM: %w", launch.DocumentFile, err)
		}
	}
	return nil
}

func bindTDX(r tdxRegisters, document []byte) error {
	var zero, want [sha512.Size384]byte
	digest := sha256.Sum256(document)
	copy(want[:], digest[:])
	id, err := r.Read(mrConfigID)
	switch {
	case err != nil:
		return err
	case !bytes.Equal(id, want[:]) && !bytes.Equal(id, zero[:]):
		return fmt.Errorf("MRCONFIGID is %x, want zero, or the document's SHA-256 and 16 zero bytes: %x", id, want)
	}
	// Also with MRCONFIGID: a filled register would claim a second document.
	if err := wantRTMR3(r, zero); err != nil || bytes.Equal(id, want[:]) {
		return err
	}
	event := sha512.Sum384(document)
	if err := r.Extend(rtmr3, event); err != nil {
		return err
	}
	return wantRTMR3(r, sha512.Sum384(append(zero[:], event[:]...)))
}

func wantRTMR3(r tdxRegisters, want [sha512.Size384]byte) error {
	got, err := r.Read(rtmr3)
	if err == nil && !bytes.Equal(got, want[:]) {
		err = fmt.Errorf("RTMR3 is %x, want %x: use firmware that leaves this register alone", got, want)
	}
	return err
}

func bindTPM(t pcrs, digest [sha256.Size]byte) error {
	var zero [sha256.Size]byte
	if err := wantPCR(t, zero); err != nil {
		return err
	}
	if err := t.ExtendPCR(documentPCR, digest); err != nil {
		return err
	}
	return wantPCR(t, tpm.Extend(zero, digest))
}

func wantPCR(t pcrs, want [sha256.Size]byte) error {
	got, err := t.ReadPCR(documentPCR)
	if err == nil && got != want {
		err = fmt.Errorf("PCR %d is %x, want %x: boot the image directly, without a loader such as shim", documentPCR, got, want)
	}
	return err
}
