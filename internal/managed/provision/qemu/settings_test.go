package qemu

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/sha256hex"
	"synod/internal/image/launch"
	"synod/internal/image/pack"
	"synod/internal/image/pack/packtest"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/process"
	"synod/internal/managed/provision/release"
)

var (
	snpHost   = vm.Host{CPUType: "EPYC-Milan"}
	kvmHost   = vm.Host{NoSNP: []error{errors.New("no /dev/sev")}}
	plainHost = vm.Host{NoSNP: kvmHost.NoSNP, NoKVM: errors.New("no /dev/kvm")}
	demand    = process.Options{Attestation: json.RawMessage(`{}`)}
)

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func choose(t *testing.T, c Config, h vm.Host, o process.Options) Settings {
	t.Helper()
	s, err := Choose(c, h, o)
	testkit.NoError(t, err)
	return s
}

func TestMachinesAreConfidentialWhereTheHostCan(t *testing.T) {
	for _, tc := range []struct {
		config       Config
		host         vm.Host
		accelerator  string
		confidential bool
	}{
		{Config{}, snpHost, vm.KVM, true},
		{Config{Accelerator: vm.TCG}, snpHost, vm.TCG, false},
		{Config{}, kvmHost, vm.KVM, false},
		{Config{}, plainHost, vm.TCG, false},
	} {
		s := choose(t, tc.config, tc.host, process.Options{})
		if s.Accelerator != tc.accelerator || s.Template.Confidential != tc.confidential ||
			strings.Contains(s.Template.Document, `"require_hardware": true`) != tc.confidential ||
			strings.Contains(s.Template.Document, `"15000ms"`) != (tc.accelerator == vm.TCG) {
			t.Errorf("%+v: got %+v", tc, s)
		}
	}
}

func TestChooseDoesNotFallBack(t *testing.T) {
	for want, tc := range map[string]struct {
		config  Config
		host    vm.Host
		options process.Options
	}{
		"demands SEV-SNP, but: no /dev/sev":  {Config{}, kvmHost, demand},
		"the machines are emulated":          {Config{Accelerator: vm.TCG}, snpHost, demand},
		"is kvm, but: no /dev/kvm":           {Config{Accelerator: vm.KVM}, plainHost, process.Options{}},
		"diskBytes is 16":                    {Config{DiskBytes: 16}, snpHost, demand},
		`unknown CPU type "host"`:            {Config{CPUType: "host"}, snpHost, process.Options{}},
		"snp_endorsements_file names a path": {Config{}, snpHost, process.Options{Attestation: json.RawMessage(`{"snp_endorsements_file":"vcek.pem"}`)}},
		"nodes.memoryBytes is 1073741824":    {Config{}, kvmHost, process.Options{Limits: process.Limits{MemoryBytes: 1 << 30}}},
		`minimumTCB is "db18000000000004"`:   {Config{MinimumTCB: "db18000000000004"}, snpHost, demand},
		"require_hardware must be true":      {Config{}, snpHost, process.Options{Attestation: json.RawMessage(`{"require_hardware":false}`)}},
	} {
		_, err := Choose(tc.config, tc.host, tc.options)
		wantError(t, err, want)
	}
}

func TestDocumentHasTimeServersOnlyIfTheyAreConfigured(t *testing.T) {
	without := choose(t, Config{}, snpHost, demand).Template.Document
	with := choose(t, Config{Time: &launch.Time{Servers: []string{"time.example.com"}}}, snpHost, demand).Template.Document
	if strings.Contains(without, `"time"`) || !strings.Contains(with, "time.example.com") {
		t.Errorf("got %s and %s", without, with)
	}
	_, err := Choose(Config{Time: &launch.Time{}}, snpHost, demand)
	wantError(t, err, "time: servers has 0 entries")
}

// standInImage returns an image that no machine can boot, and a store for its releases.
func standInImage(t *testing.T) (*pack.Image, *release.Store) {
	t.Helper()
	parts := t.TempDir()
	testkit.NoError(t, packtest.Write(parts))
	image, err := pack.Build(pack.Options{Parts: parts, Node: filepath.Join(parts, "synod-node"), Out: t.TempDir(), OwnParts: true})
	testkit.NoError(t, err)
	store, err := release.Open(t.TempDir())
	testkit.NoError(t, err)
	return image, store
}

func TestReleaseKeepsWhatMembersHaveAllowed(t *testing.T) {
	image, store := standInImage(t)
	add := func(s Settings, name string) release.Release {
		r, err := s.Template.AddRelease(store, name, "1.0.0", image.Dir, "")
		testkit.NoError(t, err)
		return r
	}
	machine := func(s Settings, r release.Release) (vm.Machine, error) {
		m, _, err := (&launcher{settings: s}).machine(process.Launch{Spec: driver.NodeSpec{Release: r}})
		return m, err
	}
	two, four := choose(t, Config{}, snpHost, demand), choose(t, Config{CPUs: 4}, snpHost, process.Options{LogLevel: "debug"})
	virtual := choose(t, Config{}, kvmHost, process.Options{})
	old, other, plain := add(two, "old"), add(four, ""), add(virtual, "")
	if old.Code()[release.SNPMeasurement][0] == other.Code()[release.SNPMeasurement][0] || plain.Code()[release.VirtualHostData][0] != image.NodeSHA256 {
		t.Errorf("got %v for two CPUs, %v for four, and %v without SEV-SNP", old.Code(), other.Code(), plain.Code())
	}

	m, err := machine(four, old)
	testkit.NoError(t, err)
	if want := sha256hex.Sum([]byte(two.Template.Document)); m.CPUs != 2 || hex.EncodeToString(m.SNP.HostData[:]) != want || old.Code()[release.SNPHostData][0] != want {
		t.Errorf("after a change of settings: got %+v and %+v, want 2 CPUs and the host data %s", m, m.SNP, want)
	}
	_, err = four.Template.AddRelease(store, "old", "", image.Dir, "")
	wantError(t, err, "already belongs to")
	_, err = machine(virtual, old)
	wantError(t, err, "runs on SEV-SNP only")
	_, err = machine(two, plain)
	wantError(t, err, "demands SEV-SNP")
	_, err = machine(two, release.Release{Name: "binary"})
	wantError(t, err, "is a binary")
}

func TestLedgersRunTheirOwnImage(t *testing.T) {
	image, store := standInImage(t)
	s := choose(t, Config{}, snpHost, demand)
	_, err := s.Template.AddRelease(store, "both", "", image.Dir, image.Dir)
	testkit.NoError(t, err)
	r, _ := release.Find(store, "both", "ledger")
	_, _, err = (&launcher{settings: s}).machine(process.Launch{Spec: driver.NodeSpec{Release: r}})
	testkit.NoError(t, err)
	if filepath.Base(filepath.Dir(r.Path)) != release.LedgerDir || len(r.Code()[release.SNPMeasurement]) != 1 {
		t.Errorf("got %+v, want the ledger's files and a measurement", r)
	}
	_, err = s.Template.AddRelease(store, "both", "", image.Dir, "")
	wantError(t, err, "already belongs to")
}
