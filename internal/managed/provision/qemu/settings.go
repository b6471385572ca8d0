package qemu

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"synod/internal/base/hint"
	"synod/internal/image/launch"
	"synod/internal/image/measure"
	"synod/internal/image/vm"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/release"
)

// DefaultMemoryBytes is the memory of a machine, unless it is configured.
const DefaultMemoryBytes = 1 << 30

// Config has the keys of nodes.machine in the server's configuration.
type Config struct {
	QEMU        string `json:"qemu"`        // path; default: qemu-system-x86_64 on the PATH
	Accelerator string `json:"accelerator"` // kvm or tcg; default: kvm if the host has it
	CPUs        int    `json:"cpus"`        // default 2
	CPUType     string `json:"cpuType"`     // default: the host's on SEV-SNP, else all that QEMU offers
	MemoryBytes int64  `json:"memoryBytes"` // default 1 GiB
	DiskBytes   int64  `json:"diskBytes"`   // default 16 GiB; the file grows as it is used
	// MinimumTCB is the oldest firmware of SEV-SNP that gets the operator's recovery share, as release.SNPMinimumTCB
	// has it. It is no part of a release, so it can still be set after a disaster.
	MinimumTCB string `json:"minimumTCB"`
	// Time names the time servers in the launch document. There is no default, because it would change the
	// launch documents that members have allowed.
	Time *launch.Time `json:"time"`
}

// emulatedElection is the election timeout of emulated machines, which are many times slower.
const emulatedElection = 15 * time.Second

// Settings are what a configuration comes to on a host.
type Settings struct {
	Config // with defaults
	Host   vm.Host
	// Demanded: the configuration allows no virtual machines.
	Demanded bool
	// Template is for the releases that are added from now on.
	Template Template
}

// Template is what a release has besides its image.
type Template struct {
	release.Machine
	Document string `json:"document"` // the launch document
}

// Choose returns the settings for a host. Machines are confidential if the host can run such. If o has an
// attestation, they have to be.
func Choose(c Config, h vm.Host, o process.Options) (Settings, error) {
	if err := cmp.Or(h.NoQEMU, h.NoE2fsprogs); err != nil {
		return Settings{}, err
	}
	if c.Accelerator == "" {
		if c.Accelerator = vm.KVM; h.NoKVM != nil {
			c.Accelerator = vm.TCG
		}
	}
	c.QEMU, c.CPUs = h.QEMU, cmp.Or(c.CPUs, 2)
	c.MemoryBytes, c.DiskBytes = cmp.Or(c.MemoryBytes, DefaultMemoryBytes), cmp.Or(c.DiskBytes, 16<<30)
	s := Settings{Config: c, Host: h, Demanded: o.Attestation != nil}
	confidential := s.NotConfidential() == nil
	if confidential {
		s.CPUType = cmp.Or(c.CPUType, h.CPUType)
	}
	s.Template.Machine = release.Machine{Confidential: confidential, CPUs: s.CPUs, CPUType: s.CPUType}
	switch err := s.machine(s.Template.Machine).Check(); {
	case err != nil:
		return s, fmt.Errorf("nodes.machine: %w", err)
	case c.DiskBytes < vm.DiskMin:
		return s, fmt.Errorf("nodes.machine.diskBytes is %d: use at least %d", c.DiskBytes, vm.DiskMin)
	case o.Limits.MemoryBytes != 0 && o.Limits.MemoryBytes <= c.MemoryBytes:
		return s, fmt.Errorf("nodes.memoryBytes is %d, so the kernel would kill a machine that uses its %d: raise it, or lower nodes.machine.memoryBytes", o.Limits.MemoryBytes, c.MemoryBytes)
	case c.Accelerator == vm.KVM && h.NoKVM != nil:
		return s, fmt.Errorf("nodes.machine.accelerator is kvm, but: %w", h.NoKVM)
	case s.Demanded && !confidential:
		return s, fmt.Errorf("nodes.attestation demands SEV-SNP, but: %w", s.NotConfidential())
	}
	if err := measure.CheckCPUType(s.CPUType); confidential && err != nil {
		return s, fmt.Errorf("nodes.machine.cpuType: %w", err)
	}
	if _, err := (release.Code{}).OrMinimumTCB(c.MinimumTCB).Policy(); err != nil {
		return s, fmt.Errorf(`nodes.machine.minimumTCB is %q, want a CPUID and a version, such as "00a00f11 db18000000000004": %w`, c.MinimumTCB, err)
	}
	document, err := s.document(o)
	s.Template.Document = string(document)
	return s, err
}

// NotConfidential returns the first reason why machines cannot run on SEV-SNP, or nil.
func (s Settings) NotConfidential() error {
	switch {
	case len(s.Host.NoSNP) > 0:
		return s.Host.NoSNP[0]
	case s.Host.NoKVM != nil:
		return s.Host.NoKVM
	case s.Accelerator != vm.KVM:
		return hint.Add(errors.New("the machines are emulated"), "remove nodes.machine.accelerator from the configuration")
	}
	return nil
}

// machine returns a machine without its files.
func (s Settings) machine(m release.Machine) vm.Machine {
	return vm.Machine{QEMU: s.QEMU, Accelerator: s.Accelerator, MemoryBytes: s.MemoryBytes, CPUs: m.CPUs, CPUType: m.CPUType}
}

// document returns the launch document of new releases.
func (s Settings) document(o process.Options) ([]byte, error) {
	if s.Accelerator == vm.TCG {
		o.ElectionTimeout = cmp.Or(o.ElectionTimeout, emulatedElection)
	}
	config := o.NodeConfig(driver.NodeSpec{Kind: driver.KindJoin, CertificateDays: 1, Join: driver.Join{Target: vm.HostAddress + ":1"}})
	if s.Template.Confidential {
		attestation := object{"require_hardware": true, "snp_endorsements_servers": []object{{"type": "AMD"}}}
		if s.Demanded {
			if err := json.Unmarshal(o.Attestation, &attestation); err != nil {
				return nil, fmt.Errorf("nodes.attestation is not a JSON object: %w", err)
			}
		}
		if attestation["require_hardware"] != true {
			return nil, errors.New("nodes.attestation.require_hardware must be true for machines: remove the key")
		}
		for key := range attestation { // launch.Split would drop it
			if launch.NamesPath(key) {
				return nil, fmt.Errorf("nodes.attestation.%s names a path, and a machine reads no file of its host: remove the key", key)
			}
		}
		config["attestation"] = attestation
	}
	if s.Time != nil {
		config["time"] = s.Time
	}
	document, _, err := split(config, ports{1, 2, 3}, o.LogLevel)
	return document, err
}

type object = map[string]any

// ports are the three ports of a node.
type ports struct{ Main, Joins, Nodes int }

// guestPorts are part of the launch documents of existing releases.
var guestPorts = ports{Main: 8000, Nodes: 8001, Joins: 8002}

// split moves a configuration of package process into a machine with these ports on the host, and divides it.
func split(config object, host ports, logLevel string) (document, values []byte, err error) {
	network := config["network"].(object)
	interfaces := network["rpc_interfaces"].(object)
	place := func(o any, guest int, published string) {
		o.(object)["bind_address"], o.(object)["published_address"] = fmt.Sprintf("0.0.0.0:%d", guest), published
	}
	place(interfaces["main"], guestPorts.Main, host.addresses()["main"])
	place(interfaces["joins"], guestPorts.Joins, host.addresses()["joins"])
	place(network["node_to_node_interface"], guestPorts.Nodes, fmt.Sprintf("%s:%d", vm.HostAddress, host.Nodes))
	certificate := config["node_certificate"].(object)
	certificate["subject_alt_names"] = append(certificate["subject_alt_names"].([]string), "iPAddress:"+vm.HostAddress)
	text, err := json.Marshal(config)
	if err != nil {
		return nil, nil, err
	}
	return launch.Split(text, logLevel)
}

// addresses returns the content of process.AddressesFile. Only other guests connect to joins.
func (p ports) addresses() map[string]string {
	return map[string]string{"main": fmt.Sprintf("127.0.0.1:%d", p.Main), "joins": fmt.Sprintf("%s:%d", vm.HostAddress, p.Joins)}
}
