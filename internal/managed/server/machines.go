package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
	"synod/internal/image/pack"
	"synod/internal/image/vm"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/qemu"
	"synod/internal/managed/provision/release"
	"synod/internal/store/wholefile"
)

// The values of nodes.driver.
const (
	driverProcess = "process"
	driverQEMU    = "qemu"
)

// machinesFile exists in the data directory of a server whose nodes are machines. It has the qemu.Template of
// the server's last start.
const machinesFile = "machines.json"

// MachineTemplate returns what a release gets besides its image, or nil if the nodes of a data directory are
// no machines.
func MachineTemplate(data string) (*qemu.Template, error) {
	name := filepath.Join(data, machinesFile)
	text, err := os.ReadFile(name) //nolint:gosec // the server's own directory
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	t := &qemu.Template{}
	if err == nil {
		err = textfile.Unmarshal(text, t)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return t, nil
}

// checkDriver refuses settings that do not fit the driver, and another driver than that of the data directory.
func (s *Server) checkDriver() error {
	nodes := s.Config.Nodes
	machines := nodes.Driver == driverQEMU
	template, err := MachineTemplate(s.Data)
	releases, _ := os.ReadDir(s.path("releases")) // a new directory has none
	switch {
	case err != nil:
		return err
	case !machines && cmp.Or(nodes.Driver, driverProcess) != driverProcess:
		return fmt.Errorf("the driver is %q: use %s or %s", nodes.Driver, driverProcess, driverQEMU)
	case template != nil && !machines:
		return hint.Add(fmt.Errorf("the nodes of %s are QEMU machines", s.Data), "pass --driver qemu and --node-image, or another directory with --data")
	case template == nil && machines && len(releases) > 0:
		return hint.Add(fmt.Errorf("the nodes of %s are processes", s.Data), "pass another directory with --data, and restore backups of the networks there")
	case !machines && (nodes.Image != "" || nodes.LedgerImage != "" || nodes.Machine != qemu.Config{}):
		return hint.Add(errors.New("an image and nodes.machine need the driver qemu"), "pass --driver qemu, or set nodes.driver")
	case machines && s.Config.NodeBinary != "":
		return hint.Add(errors.New("the driver qemu runs no node binary"), "pack the binary with synod image build --node, and pass the image with --node-image")
	case machines && s.Config.LedgerBinary != "":
		return hint.Add(errors.New("the driver qemu runs no ledger binary"), "pack the binary with synod image build --node, and pass the image with --ledger-image")
	case machines && nodes.Image == "":
		return hint.Add(errors.New("the driver qemu needs an image"), "pass the image directory of a release with --node-image, or set nodes.image")
	}
	return nil
}

func (s *Server) nodeOptions() process.Options {
	nodes := s.Config.Nodes
	return process.Options{
		Dir: s.path("networks"), Parent: "/proc/self/exe", LogLevel: nodes.LogLevel, Attestation: nodes.Attestation,
		Limits: process.Limits{Cgroup: nodes.Cgroup, MemoryBytes: nodes.MemoryBytes, CPUs: nodes.CPUs},
	}
}

// openDriver adds the server's own release, and returns the driver.
func (s *Server) openDriver(ctx context.Context, r *running, releases *release.Store) (driver.Driver, error) {
	if s.personal { // it starts no node, so it needs no release
		var err error
		r.driver, err = process.New(s.nodeOptions())
		return r.driver, err
	}
	if err := s.checkDriver(); err != nil {
		return nil, err
	}
	releases.AskVersions(ctx)
	if s.Config.Nodes.Driver == driverQEMU {
		return s.openMachines(ctx, r, releases)
	}
	err := s.refuseUnusedHardware(isConfidential())
	if err != nil {
		return nil, err
	}
	binary, args, err := release.FindNode(s.Config.NodeBinary)
	if err != nil {
		return nil, err
	}
	ledger, err := release.FindLedger(s.Config.LedgerBinary)
	if err != nil {
		return nil, err
	}
	own, err := releases.AddBinaries(release.Release{Path: binary, Args: args, Ledger: ledger}, s.Version)
	if err != nil {
		return nil, hint.Add(err, "pass the node binary with --node-binary, and that of ledgers with --ledger-binary")
	}
	releases.SetCurrent(own.Name)
	if f := s.checkEvidence(ctx); f.Result != "ok" {
		s.log.WarnContext(ctx, f.What, "hint", f.Hint)
	}
	r.driver, err = process.New(s.nodeOptions())
	r.virtual = s.Config.Nodes.Attestation == nil
	return r.driver, err
}

func (s *Server) openMachines(ctx context.Context, r *running, releases *release.Store) (driver.Driver, error) {
	settings, err := qemu.Choose(s.Config.Nodes.Machine, vm.Probe(ctx, "/", s.Config.Nodes.Machine.QEMU), s.nodeOptions())
	if err != nil {
		return nil, err
	}
	err = s.refuseVirtualMachines(settings)
	if err != nil {
		return nil, err
	}
	if _, err := pack.Load(s.Config.Nodes.Image); err != nil { // before the directory is tied to the driver
		return nil, err
	}
	if err := wholefile.WriteJSON(s.path(machinesFile), settings.Template); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	own, err := settings.Template.AddRelease(releases, "", s.Version, s.Config.Nodes.Image, s.Config.Nodes.LedgerImage)
	if err != nil {
		return nil, err
	}
	releases.SetCurrent(own.Name)
	if f := machineEvidence(settings); f.Result == "ok" {
		s.log.InfoContext(ctx, f.What)
	} else {
		s.log.WarnContext(ctx, f.What, "hint", f.Hint)
	}
	d, err := qemu.New(s.nodeOptions(), settings)
	r.driver = d.Driver
	r.virtual = settings.NotConfidential() != nil
	return d, err
}

func machineEvidence(s qemu.Settings) Finding {
	if lack := s.NotConfidential(); lack != nil {
		return warning(hint.Of(lack), "the machines are virtual, and prove nothing: %v", lack)
	}
	if s.MinimumTCB == "" {
		return warning(`set nodes.machine.minimumTCB to the CPUID and the TCB version that synod selftest shows, such as "00a00f11 db18000000000004"`,
			"the machines are confidential, on AMD SEV-SNP, but without a minimum for their firmware the operator sends them no recovery share")
	}
	return ok("the machines are confidential, on AMD SEV-SNP: %d CPUs of type %s", s.CPUs, s.CPUType)
}

// checkMachines reports all that a host lacks for the driver qemu.
func (s *Server) checkMachines(h vm.Host) (found []Finding) {
	c, demanded := s.Config.Nodes.Machine, s.Config.Nodes.Attestation != nil
	add := func(check string, lack error, needed bool, good string) {
		f := ok("%s", good)
		if lack != nil {
			if f = warning(hint.Of(lack), "%v", lack); needed {
				f.Result = "failed"
			}
		}
		f.Check = check
		found = append(found, f)
	}
	add("qemu", h.NoQEMU, true, h.QEMU+": version "+h.Version)
	add("e2fsprogs", h.NoE2fsprogs, true, "mke2fs, e2fsck and debugfs are installed")
	add("kvm", h.NoKVM, demanded || c.Accelerator == vm.KVM, "this user may use /dev/kvm; a systemd unit with a DevicePolicy must also allow it, as the packaged one does")
	for _, lack := range h.NoSNP {
		add("sev-snp", lack, demanded, "")
	}
	if len(h.NoSNP) == 0 {
		add("sev-snp", nil, false, strings.TrimSpace(h.CPU))
	}
	if s.Config.Nodes.Image != "" {
		_, err := pack.Load(s.Config.Nodes.Image)
		add("image", err, true, s.Config.Nodes.Image)
	}
	if h.NoQEMU != nil || h.NoE2fsprogs != nil {
		return found
	}
	settings, err := qemu.Choose(c, h, s.nodeOptions())
	if add("machines", err, true, fmt.Sprintf("%d CPUs, %d MiB of memory, accelerator %s", settings.CPUs, settings.MemoryBytes>>20, settings.Accelerator)); err != nil {
		return found
	}
	const wanted = 4 // a network of three nodes, and one that replaces another
	var scarce error
	if h.MemoryBytes/wanted < settings.MemoryBytes {
		scarce = hint.Add(fmt.Errorf("%d MiB are available, and %d machines need %d", h.MemoryBytes>>20, wanted, settings.MemoryBytes>>20*wanted),
			"add memory, or lower nodes.machine.memoryBytes")
	}
	add("memory", scarce, false, fmt.Sprintf("%d MiB are available", h.MemoryBytes>>20))
	if s.Config.Operator.HandOff != "" {
		add("operator", hint.Add(errors.New("with operator.handOff the server cannot read the ledger of running machines: only paused networks can be backed up"),
			"let a command sign (operator.command)"), false, "")
	}
	f := machineEvidence(settings)
	err = s.refuseVirtualMachines(settings)
	if err != nil {
		f = failed(hint.Of(err), "%v", err)
	}
	f.Check = "evidence"
	return append(found, f)
}
