package server

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/qemu"
	"synod/internal/managed/provision/release"
	"synod/internal/store/wholefile"
)

func TestDataDirectoryKeepsItsDriver(t *testing.T) {
	const machines = `{"driver":"qemu","image":"image"}`
	for _, tc := range []struct{ has, nodes, want string }{
		{"", `{}`, ""},
		{"", machines, ""},
		{"processes", `{"driver":"process"}`, ""},
		{"machines", machines, ""},
		{"processes", machines, "are processes"},
		{"machines", `{}`, "are QEMU machines"},
		{"", `{"driver":"kvm"}`, "use process or qemu"},
		{"", `{"driver":"qemu"}`, "needs an image"},
		{"", `{"machine":{"cpus":2}}`, "need the driver qemu"},
	} {
		s := &Server{Options: Options{Data: t.TempDir()}}
		err := json.Unmarshal([]byte(tc.nodes), &s.Config.Nodes)
		if tc.has != "" {
			err = errors.Join(err, os.MkdirAll(s.path("releases/first"), 0o700))
		}
		if tc.has == "machines" {
			err = errors.Join(err, os.WriteFile(s.path(machinesFile), []byte("{}"), 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := s.checkDriver(); (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: got %v", tc, err)
		}
	}
}

func TestDoctorFailsWithoutSEVSNPUnlessVirtualMachinesAreChosen(t *testing.T) {
	host := vm.Host{MemoryBytes: 8 << 30, NoKVM: errors.New("no KVM"), NoSNP: []error{errors.New("no CPU"), errors.New("no module")}}
	s := &Server{Options: Options{Data: t.TempDir()}}
	want := func(want ...string) {
		t.Helper()
		var got []string
		for _, f := range s.checkMachines(host) {
			if f.Result != "ok" {
				got = append(got, f.Check+" "+f.Result)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	t.Setenv("CCF_PLATFORM_OVERRIDE", "")
	want("kvm warning", "sev-snp warning", "sev-snp warning", "evidence failed")
	for confidential, result := range map[bool]string{true: "evidence failed", false: "evidence warning"} { // at the last start
		testkit.NoError(t, wholefile.WriteJSON(s.path(machinesFile), qemu.Template{Machine: release.Machine{Confidential: confidential}}))
		want("kvm warning", "sev-snp warning", "sev-snp warning", result)
	}
	s.Data = t.TempDir()
	t.Setenv("CCF_PLATFORM_OVERRIDE", "Virtual")
	s.Config.Operator.HandOff = "digests"
	want("kvm warning", "sev-snp warning", "sev-snp warning", "operator warning", "evidence warning")
	s.Config.Nodes.Attestation = json.RawMessage("{}")
	want("kvm failed", "sev-snp failed", "sev-snp failed", "machines failed")

	host, s.Config.Operator.HandOff = vm.Host{MemoryBytes: 8 << 30, CPUType: "EPYC-Milan"}, ""
	want("evidence warning")
	s.Config.Nodes.Machine.MinimumTCB = "00a00f11 db18000000000004"
	want()
}
