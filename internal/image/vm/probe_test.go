//go:build linux

package vm

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"synod/internal/base/hint"
	"synod/internal/lab/testkit"
)

const (
	qemuPath  = "usr/bin/qemu-system-x86_64"
	cpuPath   = "proc/cpuinfo"
	snpSwitch = "sys/module/kvm_amd/parameters/sev_snp"
)

func qemuOf(version string) string { return "#!/bin/sh\necho QEMU emulator version " + version + "\n" }

func epyc(family, model int) string {
	return fmt.Sprintf("vendor_id\t: AuthenticAMD\ncpu family\t: %d\nmodel\t\t: %d\nmodel name\t: AMD EPYC\n", family, model)
}

// probe examines a host with SEV-SNP, after changes to its files. "" removes a file.
func probe(t *testing.T, changes map[string]string) Host {
	t.Helper()
	files := map[string]string{
		qemuPath: qemuOf("10.1.2"), "usr/sbin/mke2fs": "-", "sbin/e2fsck": "-", "usr/bin/debugfs": "-", "dev/kvm": "-", "dev/sev": "-",
		cpuPath: epyc(25, 1), "proc/meminfo": "MemTotal: 9 kB\nMemAvailable:    4 kB\n", snpSwitch: "Y\n",
	}
	maps.Copy(files, changes)
	root := t.TempDir()
	for name, content := range files {
		if name = filepath.Join(root, name); content != "" {
			testkit.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
			testkit.NoError(t, os.WriteFile(name, []byte(content), 0o700)) //nolint:gosec // some are programs
		}
	}
	return Probe(t.Context(), root, "")
}

func TestProbeNamesWhatAHostLacks(t *testing.T) {
	if h := probe(t, nil); !h.Confidential() || h.NoE2fsprogs != nil || h.Version != "10.1.2" || h.MemoryBytes != 4096 {
		t.Errorf("a host with everything: got %+v", h)
	}
	for _, tc := range []struct{ file, content, want string }{
		{qemuPath, "", "qemu-system-x86_64 is not installed"},
		{qemuPath, "#!/bin/sh\n", "prints no version"},
		{qemuPath, qemuOf("6.1.0"), "too old"},
		{qemuPath, qemuOf("9.0.4"), "QEMU 9.0.4 has no SEV-SNP"},
		{"sbin/e2fsck", "", "e2fsck is not installed"},
		{"dev/kvm", "", "/dev/kvm does not exist"},
		{"dev/sev", "", "/dev/sev does not exist"},
		{snpSwitch, "", "not loaded"},
		{snpSwitch, "N\n", "is off"},
		{cpuPath, epyc(23, 49), "(AMD EPYC) has no SEV-SNP"},
		{cpuPath, strings.Replace(epyc(25, 33), "EPYC", "Ryzen", 1), "(AMD Ryzen) has no SEV-SNP"},
	} {
		h := probe(t, map[string]string{tc.file: tc.content})
		lacks := slices.DeleteFunc(append(h.NoSNP, h.NoQEMU, h.NoKVM, h.NoE2fsprogs), func(err error) bool { return err == nil })
		if len(lacks) != 1 || !strings.Contains(lacks[0].Error(), tc.want) || hint.Of(lacks[0]) == "" {
			t.Errorf("got %v, want only %q, with a hint", errors.Join(lacks...), tc.want)
		}
		if h.Confidential() && h.NoE2fsprogs == nil {
			t.Errorf("%s: the host counts as confidential", tc.want)
		}
	}
}

func TestProbeChoosesACPUTypeThatQEMUHas(t *testing.T) {
	for _, tc := range []struct {
		family, model int
		qemu, want    string
	}{{25, 1, "9.1", "EPYC-Milan"}, {25, 17, "9.1", "EPYC-Genoa"}, {26, 2, "10.0.3", "EPYC-Genoa"}, {26, 2, "10.1.0", "EPYC-Turin"}} {
		if h := probe(t, map[string]string{cpuPath: epyc(tc.family, tc.model), qemuPath: qemuOf(tc.qemu)}); h.CPUType != tc.want {
			t.Errorf("%+v: got %s", tc, h.CPUType)
		}
	}
}

func TestHintTellsAUnitsPolicyFromAFilesMode(t *testing.T) {
	for refusal, want := range map[error]string{syscall.EPERM: "DeviceAllow=/dev/sev rw", syscall.EACCES: "udev rule"} {
		got := hint.Of(deviceError("/dev/sev", refusal, ""))
		if !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", refusal, got, want)
		}
	}
}
