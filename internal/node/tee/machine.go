package tee

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/config"
)

// Machine is what a node finds its TEE with. The zero value is the machine that the process
// runs on. Tests simulate others.
type Machine struct {
	// TSM is where the kernel offers reports; nil is TSMPath.
	TSM TSM
	// Device opens the guest device; nil is snp.OpenDevice.
	Device func() (*snp.Device, error)
	// IsGuest reports whether the kernel knows that it runs on SEV-SNP; nil is snp.IsGuest.
	IsGuest func() bool
	// IsTDXGuest is the same for TDX; nil is tdx.IsGuest.
	IsTDXGuest func() bool
	// TPM opens the TPM; nil is tpm.Open.
	TPM func() (io.ReadWriteCloser, error)
	// LookupEnv reads the environment; nil is os.LookupEnv.
	LookupEnv func(name string) (string, bool)
	// Web sends requests to endorsements servers; nil is the network.
	Web http.RoundTripper
	// Roots are the root keys of simulated CPUs; nil elsewhere.
	Roots snp.Roots
	// VirtualDir is where the virtual platform writes its evidence; "" is the working directory.
	// The names of these files have the process ID, so nodes that share a process need one each.
	VirtualDir string
	// Protect prepares the process for a TEE. Find calls it before it returns one, so no node
	// gets evidence without it. It is nil for nodes that share a process.
	Protect func() error
}

// overrideVariable selects the platform (CCF: include/ccf/pal/platform.h).
const overrideVariable = "CCF_PLATFORM_OVERRIDE"

// Its values.
const (
	overrideSNP     = "SNP"
	overrideVirtual = "Virtual"
)

// VirtualEnv is a line of an environment in which nodes use no TEE.
const VirtualEnv = overrideVariable + "=" + overrideVirtual

// Virtual returns this machine without its TEE, for services that need no evidence.
func Virtual() Machine {
	return Machine{LookupEnv: func(name string) (string, bool) {
		if name == overrideVariable {
			return overrideVirtual, true
		}
		return os.LookupEnv(name)
	}}
}

// ErrNoHardware says that the configuration wants hardware evidence, and that this machine
// cannot produce any.
var ErrNoHardware = errors.New("this machine produces no hardware evidence")

func (m Machine) lookupEnv(name string) (string, bool) {
	if m.LookupEnv != nil {
		return m.LookupEnv(name)
	}
	return os.LookupEnv(name)
}

// OpenDevice opens the guest device, which derives sealing keys. The error wraps
// snp.ErrNoDevice only if there is none.
func (m Machine) OpenDevice() (*snp.Device, error) {
	if m.Device != nil {
		return m.Device()
	}
	return snp.OpenDevice()
}

// Find returns the machine's TEE, or nil if the node is to run on the virtual platform. It
// returns an error if there is a TEE that this process cannot use, or if the configuration
// or the environment wants a TEE and there is none.
func (m Machine) Find(cfg *config.Attestation, log *slog.Logger) (*Guest, error) {
	override, _ := m.lookupEnv(overrideVariable)
	// CCF's nodes want these words, CCF's test infrastructure the same in lower case.
	switch {
	case override == "", strings.EqualFold(override, overrideSNP):
	case strings.EqualFold(override, overrideVirtual):
		if cfg.RequireHardware {
			return nil, fmt.Errorf("%w: %s is %s, but attestation.require_hardware is true: remove one of them", ErrNoHardware, overrideVariable, override)
		}
		return nil, nil
	default:
		return nil, fmt.Errorf("%s is %q: it can select only %s or %s. Remove it, and the node finds its platform", overrideVariable, override, overrideSNP, overrideVirtual)
	}
	platform, request, err := m.firmware()
	if errors.Is(err, errAbsent) {
		platform, err = m.withoutFirmware(cfg, err)
	}
	switch {
	case err != nil && !errors.Is(err, errAbsent):
		return nil, fmt.Errorf("%w. To run without hardware evidence, set %s=%s", err, overrideVariable, overrideVirtual)
	case err != nil && cfg.RequireHardware:
		return nil, fmt.Errorf("%w, but attestation.require_hardware is true: %w", ErrNoHardware, err)
	case err != nil && cfg.HardwareKey != "":
		return nil, fmt.Errorf("%w, but attestation.%s is for hardware: %w. To run without hardware evidence, set attestation.require_hardware to false",
			ErrNoHardware, cfg.HardwareKey, err)
	case err != nil && override != "":
		return nil, fmt.Errorf("%w, but %s is %s: %w", ErrNoHardware, overrideVariable, override, err)
	case err != nil:
		return nil, nil //nolint:nilerr // there is no TEE, and nobody wants one
	case override != "" && platform != attest.PlatformSNP:
		return nil, fmt.Errorf("%s is %s, but this machine's platform is %s: remove the variable", overrideVariable, override, platform)
	}
	if m.Protect != nil {
		if err := m.Protect(); err != nil {
			return nil, err
		}
	}
	return newGuest(m, cfg, log, platform, request)
}

// withoutFirmware returns the platform of a process that cannot ask the CPU for reports. Outside
// the measured image there is none: nothing has bound a launch document to the
// TPM. A host gains nothing by that: the node's evidence then says that it is virtual.
func (m Machine) withoutFirmware(cfg *config.Attestation, absent error) (attest.Platform, error) {
	if m.isTDXGuest() {
		return "", errors.New("this machine has Intel TDX, but this process cannot use " + TSMPath +
			": mount configfs writable, and give the node CAP_DAC_OVERRIDE; for a packaged unit, see /usr/share/synod/systemd/tdx.conf")
	}
	if cfg.LaunchDocumentSHA256 == "" {
		return "", absent
	}
	err := m.probeAzure()
	if errors.Is(err, errAbsent) {
		return "", errors.Join(absent, err)
	}
	return attest.PlatformAzureCVM, err
}

// Platform returns the platform on which nodes run here, or "Unknown" if there is a TEE that
// this process cannot use.
func (m Machine) Platform() attest.Platform {
	found, err := m.Find(&config.Attestation{}, slog.New(slog.DiscardHandler))
	switch {
	case err != nil:
		return "Unknown"
	case found == nil:
		return attest.PlatformVirtual
	default:
		return found.Platform()
	}
}

// errAbsent says that an interface to the firmware does not exist.
var errAbsent = errors.New("not found")

// firmware returns the platform and what asks for reports: configfs-tsm if it works, else the
// guest device. The error wraps errAbsent only if neither exists, and this is no guest of SEV-SNP:
// a container has both only if it was given them.
func (m Machine) firmware() (attest.Platform, reporter, error) {
	tsm := m.TSM
	if tsm == nil {
		tsm = configfs(TSMPath)
	}
	platform, tsmErr := probe(tsm)
	if tsmErr == nil {
		return platform, func(data [64]byte) ([]byte, []byte, error) { return request(tsm, platform, data) }, nil
	}
	device, err := m.OpenDevice()
	switch {
	case err == nil:
		// No extended request for the host's table: if the host fails it, Linux refuses all
		// further requests of this guest.
		return attest.PlatformSNP, func(data [64]byte) ([]byte, []byte, error) {
			report, err := device.Evidence(data)
			return report, nil, err
		}, nil
	case !errors.Is(err, snp.ErrNoDevice):
		return "", nil, errors.Join(present(tsmErr), err)
	case !errors.Is(tsmErr, errAbsent):
		return "", nil, tsmErr
	}
	isGuest := m.IsGuest
	if isGuest == nil {
		isGuest = snp.IsGuest
	}
	if isGuest() {
		return "", nil, fmt.Errorf("this machine has AMD SEV-SNP, but this process has neither %s nor %s: give the container the device, or load the kernel module sev-guest", TSMPath, snp.DevicePath)
	}
	return "", nil, errors.Join(tsmErr, err)
}

// present drops an error which says that something is absent.
func present(err error) error {
	if errors.Is(err, errAbsent) {
		return nil
	}
	return err
}
