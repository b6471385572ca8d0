package vm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"synod/internal/base/hint"
)

// Host is what a computer offers to machines. Each error is nil, or says what the host lacks and has a
// hint (package hint).
type Host struct {
	QEMU, Version string // path and version of qemu-system-x86_64
	CPU           string // the CPU's name
	// CPUType is QEMU's name for the CPU; "" if it has no SEV-SNP.
	CPUType string
	// MemoryBytes is the available memory; 0 if it is unknown.
	MemoryBytes int64

	NoQEMU, NoE2fsprogs, NoKVM error
	// NoSNP lists all that confidential machines lack, besides QEMU and KVM.
	NoSNP []error
}

// Confidential reports whether the host can run machines on AMD SEV-SNP.
func (h Host) Confidential() bool { return h.NoQEMU == nil && h.NoKVM == nil && len(h.NoSNP) == 0 }

// The oldest versions of QEMU: for any machine, for SEV-SNP, and with the CPU type EPYC-Turin.
var (
	qemuMin   = []int{6, 2}
	qemuSNP   = []int{9, 1}
	qemuTurin = []int{10, 1}
)

var versionForm = regexp.MustCompile(`version ((\d+)\.(\d+)[.\d]*)`)

// Probe examines a host, and opens no device. root is "/", or a directory that stands for it. qemu is the path of
// QEMU, or "" to search for it.
func Probe(ctx context.Context, root, qemu string) Host {
	var h Host
	lookPath := func(name string) (string, error) {
		if filepath.IsAbs(name) {
			name = filepath.Join(root, name)
		} else if root != "/" {
			name = filepath.Join(root, "usr/bin", name)
		}
		path, err := exec.LookPath(name)
		if err != nil {
			return "", err
		}
		return filepath.Abs(path)
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(root, name)) //nolint:gosec // fixed names; a missing file reads as empty
		return string(text)
	}
	for _, tool := range []string{"mke2fs", "e2fsck", "debugfs"} {
		_, err := findTool(lookPath, tool)
		h.NoE2fsprogs = cmp.Or(h.NoE2fsprogs, err)
	}
	version := h.findQEMU(ctx, lookPath, cmp.Or(qemu, "qemu-system-x86_64"))
	if kB, err := strconv.ParseInt(strings.TrimSuffix(field(read("proc/meminfo"), "MemAvailable"), " kB"), 10, 64); err == nil {
		h.MemoryBytes = kB << 10
	}
	h.NoKVM = device(root, "/dev/kvm", "turn on virtualization in the computer's firmware, and load the module kvm_amd or kvm_intel")
	if root == "/" && runtime.GOARCH != "amd64" {
		h.NoKVM = hint.Add(fmt.Errorf("KVM on %s cannot run the image", runtime.GOARCH), "use a computer with an x86-64 CPU")
	}

	cpu := read("proc/cpuinfo")
	h.CPU, h.CPUType = cmp.Or(field(cpu, "model name"), "unknown"), cpuType(cpu, version)
	lacks := func(what, todo string) { h.NoSNP = append(h.NoSNP, hint.Add(errors.New(what), todo)) }
	if h.CPUType == "" {
		lacks("the CPU ("+h.CPU+") has no SEV-SNP", "use a computer with AMD EPYC 7003 (Milan) or later, and no virtual machine")
	}
	if on := strings.TrimSpace(read("sys/module/kvm_amd/parameters/sev_snp")); on == "" {
		lacks("the module kvm_amd is not loaded, or has no parameter sev_snp", "use Linux 6.11 or later, with CONFIG_KVM_AMD_SEV")
	} else if on != "Y" && on != "1" {
		lacks("the parameter sev_snp of kvm_amd is off", "turn on SEV-SNP and the IOMMU in the computer's firmware, and load kvm_amd with sev_snp=1; dmesg says why it is off")
	}
	if err := device(root, "/dev/sev", "turn on SEV-SNP in the computer's firmware, and load the module ccp"); err != nil {
		h.NoSNP = append(h.NoSNP, err)
	}
	if h.NoQEMU == nil && slices.Compare(version, qemuSNP) < 0 {
		lacks("QEMU "+h.Version+" has no SEV-SNP", "install QEMU 9.1 or later")
	}
	return h
}

// findQEMU returns the major and minor version.
func (h *Host) findQEMU(ctx context.Context, lookPath func(string) (string, error), name string) []int {
	const install = "install QEMU 6.2 or later (on Debian and Ubuntu, the package qemu-system-x86)"
	var err error
	if h.QEMU, err = lookPath(name); err != nil {
		h.NoQEMU = hint.Add(fmt.Errorf("%s is not installed", name), install)
		return nil
	}
	out, err := exec.CommandContext(ctx, h.QEMU, "--version").Output() //nolint:gosec // the administrator's own binary
	match := versionForm.FindStringSubmatch(string(out))
	if err != nil || match == nil {
		h.NoQEMU = hint.Add(fmt.Errorf("%s --version: %w", h.QEMU, cmp.Or(err, errors.New("it prints no version"))), install)
		return nil
	}
	h.Version = match[1]
	version := []int{number(match[2]), number(match[3])}
	if slices.Compare(version, qemuMin) < 0 {
		h.NoQEMU = hint.Add(fmt.Errorf("QEMU %s is too old", h.Version), install)
	}
	return version
}

// device checks that this user may read and write a device. create says how to get a missing one.
func device(root, name, create string) error {
	return deviceError(name, access(filepath.Join(root, name)), create)
}

func deviceError(name string, err error, create string) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return hint.Add(fmt.Errorf("%s does not exist", name), create)
	case errors.Is(err, syscall.EPERM): // a control group refuses it; the file's mode would give EACCES
		return hint.Add(fmt.Errorf("%s: %w", name, err), "add DeviceAllow="+name+" rw to the systemd unit, or give the container the device")
	case err != nil:
		return hint.Add(fmt.Errorf("%s: %w", name, err), "let this user read and write it: give it a group and the mode 0660 by a udev rule, add the user to that group, and start again")
	}
	return nil
}

// cpuType returns QEMU's name for a CPU with SEV-SNP, or "".
func cpuType(cpuinfo string, qemu []int) string {
	family, model := number(field(cpuinfo, "cpu family")), number(field(cpuinfo, "model"))
	switch {
	case field(cpuinfo, "vendor_id") != "AuthenticAMD" || family < 0x19 || !strings.Contains(field(cpuinfo, "model name"), "EPYC"):
		return ""
	case family == 0x19 && model < 0x10:
		return "EPYC-Milan"
	case family == 0x19 || slices.Compare(qemu, qemuTurin) < 0:
		return "EPYC-Genoa"
	}
	return "EPYC-Turin"
}

// field returns the first value of a key in a file of /proc.
func field(text, key string) string {
	for line := range strings.Lines(text) {
		if name, value, _ := strings.Cut(line, ":"); strings.TrimSpace(name) == key {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// number returns 0 for what is no number.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}
