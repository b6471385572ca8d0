package guest

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"

	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tpm"
)

// sysfsRegisters is a directory with registers (linux:
// Documentation/ABI/testing/sysfs-devices-virtual-misc-tdx_guest).
type sysfsRegisters string

const tdxDir sysfsRegisters = "/sys/devices/virtual/misc/tdx_guest/measurements/"

func (dir sysfsRegisters) Read(name string) ([]byte, error) {
	return os.ReadFile(string(dir) + name) //nolint:gosec // the init's own names of registers
}

func (dir sysfsRegisters) Extend(name string, digest [sha512.Size384]byte) error {
	return writeSetting(string(dir)+name, string(digest[:]))
}

// snpHostData asks the firmware. The host can neither read nor change the response.
func snpHostData() ([]byte, error) {
	device, err := snp.OpenDevice()
	if err != nil {
		return nil, err
	}
	report, err := device.Evidence([64]byte{})
	if err != nil {
		return nil, err
	}
	const at = 0xc0 // of HOST_DATA (AMD: document 56860, ATTESTATION_REPORT)
	return report[at : at+sha256.Size], nil
}

// bindDocument finds the machine's interfaces to evidence, and binds the document through them.
// The kernel says whether this is a confidential guest, so a missing device is an error there.
func (m *machine) bindDocument(ctx context.Context, document []byte) (h hardware, err error) {
	cpu, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return h, err
	}
	platform := "this machine is virtual, and its host can read its memory, unless its TPM is that of a confidential VM on Azure"
	if snp.IsGuest() {
		h.hostData, platform = snpHostData, "this machine is a guest of AMD SEV-SNP"
	}
	if slices.Contains(strings.Fields(string(cpu)), "tdx_guest") {
		h.tdx, platform = tdxDir, "this machine is a guest of Intel TDX"
	}
	device, err := tpm.Open()
	switch {
	case err == nil:
		defer func() { _ = device.Close() }()
		h.tpm = tpm.Client{Device: device}
	case !errors.Is(err, fs.ErrNotExist):
		return h, err
	case !h.usesConfigfs():
		platform = "this machine is virtual: its host can read its memory"
	}
	m.log.LogAttrs(ctx, slog.LevelInfo, platform)
	if err := h.bind(document); err != nil {
		return h, err
	}
	m.log.LogAttrs(ctx, slog.LevelInfo, fmt.Sprintf("the launch document has the SHA-256 %x", sha256.Sum256(document)))
	if h.tpm == nil {
		return h, nil
	}
	for _, pcr := range []int{4, 9, 11, 12, 13, documentPCR} {
		value, err := h.tpm.ReadPCR(pcr)
		if err != nil {
			return h, err
		}
		m.log.LogAttrs(ctx, slog.LevelInfo, fmt.Sprintf("PCR %d is %x", pcr, value))
	}
	return h, nil
}
