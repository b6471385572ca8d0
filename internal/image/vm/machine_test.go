//go:build linux

package vm

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func oddMachine() Machine {
	return Machine{
		Name: "a,debug-threads=on", Kernel: "/a,b/vmlinuz", Initrd: "/a,b/initrd", CommandLine: "console=ttyS0,115200", Disk: `/a,"b"=c/disk`,
		Accelerator: TCG, CPUs: 2, MemoryBytes: 512 << 20, Forwards: []Forward{{Host: 4711, Guest: 8000}},
	}
}

// filterObject takes the frames that the user-mode network would receive.
const filterObject = "filter-redirector,id=filter,netdev=net,queue=rx,outdev=sent,indev=allowed"

// options returns the values of each of QEMU's options.
func options(t *testing.T, m Machine) map[string][]string {
	t.Helper()
	args, err := m.Args()
	testkit.NoError(t, err)
	all := map[string][]string{}
	for i, arg := range args[:len(args)-1] {
		all[arg] = append(all[arg], args[i+1])
	}
	return all
}

func wantOptions(t *testing.T, got, want map[string][]string) {
	t.Helper()
	for name, values := range want {
		if !slices.Equal(got[name], values) {
			t.Errorf("%s: got %q, want %q", name, got[name], values)
		}
	}
}

// QEMU takes the values of -kernel, -initrd, -append and -bios as they are, and splits the others at commas.
func TestCommasStayText(t *testing.T) {
	m := oddMachine()
	got := options(t, m)
	wantOptions(t, got, map[string][]string{
		"-name": {"guest=a,,debug-threads=on"}, "-kernel": {m.Kernel}, "-initrd": {m.Initrd}, "-append": {m.CommandLine},
		"-netdev": {"user,id=net,ipv6=off,hostfwd=tcp:127.0.0.1:4711-:8000"}, "-accel": {TCG}, "-cpu": {"max,avx=off,avx2=off"}, "-bios": nil, "-object": {filterObject},
	})
	var disk struct{ Driver, Filename string }
	if testkit.NoError(t, json.Unmarshal([]byte(got["-blockdev"][0]), &disk)); disk.Driver != "file" || disk.Filename != m.Disk {
		t.Errorf("got the disk %+v, want the file %s", disk, m.Disk)
	}
}

func TestConfidentialMachineMeasuresItsKernelAndGetsTheHostData(t *testing.T) {
	m := oddMachine()
	m.Accelerator, m.CPUType, m.SNP = KVM, "EPYC-Milan", &SNP{Firmware: "/a,b/firmware.fd", HostData: [32]byte{0: 0xfb, 31: 1}}
	got := options(t, m)
	wantOptions(t, got, map[string][]string{
		"-bios": {m.SNP.Firmware}, "-accel": {KVM}, "-cpu": {"EPYC-Milan"}, "-smp": {"2"}, "-m": {"512M"},
		"-machine": {"q35,vmport=off,smm=off,sata=off,smbus=off,confidential-guest-support=snp,memory-backend=ram"},
		"-object": {
			"memory-backend-memfd,id=ram,share=on,size=512M",
			"sev-snp-guest,id=snp,policy=0x30000,cbitpos=51,reduced-phys-bits=1,kernel-hashes=on,host-data=+w" + strings.Repeat("A", 40) + "E=",
			filterObject,
		},
	})
	for _, device := range got["-device"] {
		if !strings.HasSuffix(device, ",iommu_platform=on") {
			t.Errorf("the device %s would use private pages", device)
		}
	}
}

func TestImpossibleMachinesAreRefused(t *testing.T) {
	for want, change := range map[string]func(*Machine){
		"use kvm or tcg":     func(m *Machine) { m.Accelerator = "tcg,thread=single" },
		"0 CPUs":             func(m *Machine) { m.CPUs = 0 },
		"256 CPUs":           func(m *Machine) { m.CPUs = 256 },
		"512 bytes":          func(m *Machine) { m.MemoryBytes = 512 },
		"use one name":       func(m *Machine) { m.CPUType = "max,-rdrand" },
		"cannot be emulated": func(m *Machine) { m.SNP, m.CPUType = &SNP{}, "EPYC-Milan" },
		"needs a CPU type":   func(m *Machine) { m.SNP, m.Accelerator = &SNP{}, KVM },
	} {
		m := oddMachine()
		change(&m)
		if _, err := m.Args(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestLongLinesOfAGuestArriveInPieces(t *testing.T) {
	var got []string
	readLines(strings.NewReader("one\r\n\n"+strings.Repeat("x", 20)+"\nlast"), 16, func(line []byte) { got = append(got, string(line)) })
	if want := []string{"one", strings.Repeat("x", 16), "xxxx", "last"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
