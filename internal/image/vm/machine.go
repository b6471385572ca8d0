package vm

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// The accelerators.
const (
	KVM = "kvm"
	TCG = "tcg" // software emulation
)

// Limits of a machine.
const (
	CPUsMax   = 255       // more need an IOMMU
	MemoryMin = 256 << 20 // bytes
)

// HostAddress is the address at which a guest reaches 127.0.0.1 of its host.
const HostAddress = "10.0.2.2"

const (
	// snpPolicy allows simultaneous multithreading, and sets a bit that is reserved as 1. It allows neither
	// debugging nor a migration agent (SEV-SNP firmware ABI, "Guest Policy").
	snpPolicy = 0x30000
	// cBit is the bit of a page table entry that marks a private page, on Milan, Genoa and Turin. QEMU
	// compares it with the CPU's.
	cBit = 51
)

// Machine describes a machine.
type Machine struct {
	QEMU           string // path of qemu-system-x86_64, see Host
	Name           string // shown in the list of processes
	Kernel, Initrd string // files
	CommandLine    string
	Disk           string // file, see MakeDisk

	Accelerator string // KVM or TCG
	CPUs        int
	CPUType     string // QEMU's name. Virtual machines have a default
	MemoryBytes int64
	Forwards    []Forward

	// SNP makes the machine confidential. If it is nil, the machine is virtual.
	SNP *SNP
}

// SNP has what only a machine on AMD SEV-SNP needs. A virtual machine starts with QEMU's own firmware,
// because the image's firmware starts no kernel without measured hashes.
type SNP struct {
	Firmware string   // file
	HostData [32]byte // SHA-256 of the launch document
}

// Forward passes a TCP port of the host's 127.0.0.1 to a port of the guest.
type Forward struct{ Host, Guest int }

// cpuTypeForm has no comma, which would begin a list of features.
var cpuTypeForm = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// Check refuses CPUs, memory and accelerators with which no machine starts.
func (m Machine) Check() error {
	switch {
	case m.Accelerator != KVM && m.Accelerator != TCG:
		return fmt.Errorf("the accelerator is %q: use %s or %s", m.Accelerator, KVM, TCG)
	case m.CPUs < 1 || m.CPUs > CPUsMax:
		return fmt.Errorf("a machine cannot have %d CPUs: use 1 to %d", m.CPUs, CPUsMax)
	case m.MemoryBytes < MemoryMin:
		return fmt.Errorf("a machine cannot run in %d bytes of memory: use at least %d", m.MemoryBytes, MemoryMin)
	case m.CPUType != "" && !cpuTypeForm.MatchString(m.CPUType):
		return fmt.Errorf("the CPU type is %q: use one name of qemu-system-x86_64 -cpu help, such as EPYC-Milan", m.CPUType)
	case m.SNP != nil && m.Accelerator != KVM:
		return errors.New("SEV-SNP cannot be emulated: use the accelerator kvm")
	case m.SNP != nil && m.CPUType == "":
		return errors.New("a machine on SEV-SNP needs a CPU type, which is part of its measurement")
	}
	return nil
}

// Args returns the arguments of QEMU. It writes the first serial port to file descriptor 3, and the second
// to 4. It writes the guest's frames to 5, and sends on only those that it reads from 6. Its monitor (QMP) is on
// standard input and output.
func (m Machine) Args() ([]string, error) {
	if err := m.Check(); err != nil {
		return nil, err
	}
	// In JSON, no character of a path has a meaning. The default cache passes each flush of the guest on
	// as fdatasync.
	disk, err := json.Marshal(map[string]string{"driver": "file", "node-name": "data", "filename": m.Disk})
	if err != nil {
		return nil, err
	}
	network := "user,id=net,ipv6=off"
	for _, f := range m.Forwards {
		network += fmt.Sprintf(",hostfwd=tcp:127.0.0.1:%d-:%d", f.Host, f.Guest)
	}
	memory := strconv.FormatInt(m.MemoryBytes>>20, 10) + "M"
	machine, virtio := "q35,vmport=off,smm=off,sata=off,smbus=off", ",disable-legacy=on"
	args := []string{"-nodefaults", "-no-user-config", "-display", "none", "-no-reboot"}
	if m.SNP != nil {
		machine += ",confidential-guest-support=snp,memory-backend=ram"
		virtio += ",iommu_platform=on" // devices reach only the pages that the guest shares
		args = append(args, "-bios", m.SNP.Firmware,
			"-object", "memory-backend-memfd,id=ram,share=on,size="+memory,
			"-object", fmt.Sprintf("sev-snp-guest,id=snp,policy=%#x,cbitpos=%d,reduced-phys-bits=1,kernel-hashes=on,host-data=%s",
				snpPolicy, cBit, base64.StdEncoding.EncodeToString(m.SNP.HostData[:])))
	}
	cpu := "max"
	if m.Accelerator == TCG { // SHA-256 takes half the time without emulated AVX
		cpu += ",avx=off,avx2=off"
	}
	if m.Name != "" {
		args = append(args, "-name", "guest="+escape(m.Name))
	}
	return append(args,
		"-machine", machine, "-accel", m.Accelerator, "-cpu", cmp.Or(m.CPUType, cpu), "-smp", strconv.Itoa(m.CPUs), "-m", memory,
		"-sandbox", "on,obsolete=deny,elevateprivileges=deny,spawn=deny",
		"-kernel", m.Kernel, "-initrd", m.Initrd, "-append", m.CommandLine,
		// By default, QEMU pauses a machine when the host's disk is full. The node has to see the error.
		"-blockdev", string(disk), "-device", "virtio-blk-pci,drive=data,werror=report,rerror=report"+virtio,
		"-netdev", network, "-device", "virtio-net-pci,netdev=net,romfile="+virtio,
		"-chardev", "file,id=sent,path=/dev/fd/5", "-chardev", "pipe,id=allowed,path=/dev/fd/6",
		"-object", "filter-redirector,id=filter,netdev=net,queue=rx,outdev=sent,indev=allowed",
		"-chardev", "file,id=log,path=/dev/fd/3", "-serial", "chardev:log",
		"-chardev", "file,id=status,path=/dev/fd/4", "-serial", "chardev:status",
		"-chardev", "stdio,id=monitor", "-mon", "chardev=monitor,mode=control",
	), nil
}

// escape makes a text one value in a list of QEMU's options.
func escape(value string) string { return strings.ReplaceAll(value, ",", ",,") }
