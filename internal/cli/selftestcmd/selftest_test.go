package selftestcmd

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/base/sha256hex"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/image/pack/packtest"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// runOn takes all steps with nodes in this process. boot returns the machine of each. It returns the test's directory.
func runOn(t *testing.T, s *selftest, boot func(*config.Attestation) tee.Machine) string {
	t.Helper()
	dir := t.TempDir()
	m := &local{attestation: object{}, start: func(dir string, written launcher.Config) (*launcher.Node, error) {
		t.Chdir(dir)
		if err := written.Write(dir); err != nil {
			return nil, err
		}
		cfg, err := config.Load(launcher.ConfigFile, 0)
		if err != nil {
			return nil, err
		}
		n, err := node.Start(node.Options{Machine: boot(&cfg.Attestation), Config: cfg, Logger: slog.New(slog.DiscardHandler), Version: "test"})
		if err != nil {
			return nil, err
		}
		return launcher.Go(dir, "", n.Run), nil
	}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s.report = newReport("test")
	s.run(ctx, m, filepath.Join(dir, "node"))
	s.conclude()
	return dir
}

func TestSimulatedSNP(t *testing.T) {
	tier.Check(t)
	root := testkit.Must(simulated.NewRoot())
	const policy = "package policy\n"
	id := [64]byte([]byte(strings.Repeat("this chip's ID. ", 4)))
	guest := func(id [64]byte) *fakesnp.Guest {
		chip := testkit.Must(root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: id}))
		return testkit.Must(fakesnp.New(root, chip, simulated.Guest{Measurement: [48]byte{0xaa}}, policy, t.TempDir()))
	}
	first, other := guest(id), guest([64]byte{2})
	measurement, hostData := hex.EncodeToString(first.Image.Measurement[:]), sha256hex.Sum([]byte(policy))
	for name, c := range map[string]struct {
		test   selftest
		second *fakesnp.Guest // runs the resume
		want   string
	}{
		"as computed":         {selftest{roots: root, compare: given(measurement, hostData)}, first, "passed on SNP\n"},
		"with evidence":       {selftest{roots: root, compare: given("", hostData), withEvidence: true}, first, "passed on SNP, without these steps: measurement\n"},
		"another measurement": {selftest{roots: root, compare: given("ab"+measurement[2:], hostData)}, first, "failed: measurement: expected ab00"},
		"an unknown root":     {selftest{compare: given(measurement, hostData)}, first, "failed: chain: "},
		"another sealing key": {selftest{roots: root, compare: given(measurement, hostData)}, other, "failed: sealed resume: "},
	} {
		t.Run(name, func(t *testing.T) {
			s, next := &c.test, first
			dir := runOn(t, s, func(*config.Attestation) tee.Machine {
				m := next.Machine()
				next = c.second
				return m
			})
			if !strings.HasPrefix(s.Verdict+"\n", c.want) || s.Passed != strings.HasPrefix(c.want, "passed") || (s.Evidence != nil) != s.withEvidence {
				t.Errorf("got %d bytes of evidence and\n%swant %s", len(s.Evidence), s.text(), c.want)
			}
			s.Evidence = nil
			all := s.text() + string(testkit.Must(json.Marshal(s.report)))
			for _, secret := range append(keysIn(t, dir), "PRIVATE", hex.EncodeToString(id[:8]), base64.StdEncoding.EncodeToString(id[:9])) {
				if strings.Contains(all, secret) {
					t.Errorf("the report has %s:\n%s", secret, all)
				}
			}
		})
	}
}

func TestSimulatedPlatformsWithoutSealing(t *testing.T) {
	tier.Check(t)
	root := testkit.Must(simulated.NewRoot())
	register := func(first string, size int) string { return first + strings.Repeat("00", size-1) }
	image := &measured{document: []byte("{}"), values: &pack.Values{
		RTMR1: register("01", 48), RTMR2: register("02", 48), PCR4: register("04", 32), PCR9: register("09", 32), PCR11: register("0b", 32),
	}}
	digest := measure.HostData(image.document)
	td := func(change func(*simulated.TD)) platform {
		guest := simulated.TD{RTMR: [4][48]byte{{7}, {1}, {2}, measure.RTMR3(image.document)}, Version: 5}
		change(&guest)
		return testkit.Must(fakesnp.NewTDX(root, guest))
	}
	azure := func(pcr4 byte) platform {
		chip := testkit.Must(root.NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, ID: [64]byte{1}}))
		return testkit.Must(fakesnp.NewAzure(root, chip, simulated.Guest{}, simulated.Boot{PCR4: [32]byte{pcr4}, PCR9: [32]byte{9}, PCR11: [32]byte{11}, Document: digest}))
	}
	const without = ", without these steps: firmware, seal, sealed resume"
	for _, c := range []struct {
		on   platform
		want string
	}{
		{td(func(*simulated.TD) {}), "passed on TDX" + without},
		{td(func(g *simulated.TD) { g.RTMR[3] = [48]byte{}; copy(g.ConfigID[:], digest[:]) }), "passed on TDX" + without},
		{td(func(g *simulated.TD) { g.RTMR[3] = [48]byte{} }), "failed: RTMR3: "},
		{azure(4), "passed on AzureCVM" + without},
		{azure(5), "failed: PCR 4: expected 0400"},
	} {
		s := &selftest{roots: root, compare: image.compare}
		runOn(t, s, func(cfg *config.Attestation) tee.Machine {
			c.on.Configure(cfg)
			return c.on.Machine()
		})
		if !strings.HasPrefix(s.Verdict, c.want) || !strings.Contains(s.text(), "has no sealing key") || s.Evidence != nil || s.Passed && s.Warning != "" {
			t.Errorf("got\n%swant %s", s.text(), c.want)
		}
	}
}

// Google's boot disk has another partition table than the image's own, and so another RTMR1.
func TestImageIsKnownOnBothBootDisks(t *testing.T) {
	image := standInImage(t)
	v := image.values
	for rtmr1, want := range map[string]bool{v.RTMR1: true, v.RTMR1Google: true, v.RTMR2: false} {
		td := &attest.TDX{}
		for i, value := range []string{rtmr1, v.RTMR2, v.RTMR3} {
			td.RTMR[i+1] = [48]byte(testkit.Must(hex.DecodeString(value)))
		}
		r := &report{Platform: attest.PlatformTDX, Warning: "zero host data"}
		image.compare(r, &attest.Claims{Platform: attest.PlatformTDX, TDX: td})
		if r.conclude(); r.Passed != want || (r.Warning == "") != want {
			t.Errorf("got\n%swant passed=%t", r.text(), want)
		}
	}
}

func TestImageIsKnownOnSNPByItsCPUs(t *testing.T) {
	image := standInImage(t)
	sum := testkit.Must(measure.SNP(image.File(pack.FirmwareFile), image.File(pack.KernelFile), image.File(pack.InitrdFile), image.CommandLine, "EPYC-Genoa", 2))
	for cpuType, want := range map[string]string{
		"EPYC-Genoa": "passed on SNP", "EPYC-Milan": "failed: measurement: expected", "host": "failed: measurement: unknown CPU", "": "failed: measurement: it depends",
	} {
		r := &report{Platform: attest.PlatformSNP}
		image.cpuType, image.cpus = cpuType, 2
		image.compare(r, &attest.Claims{Platform: attest.PlatformSNP, Measurement: sum[:], HostData: measure.HostData(image.document)})
		if r.conclude(); !strings.HasPrefix(r.Verdict, want) {
			t.Errorf("%q: got %s, want %s", cpuType, r.Verdict, want)
		}
	}
}

func standInImage(t *testing.T) *measured {
	t.Helper()
	parts := t.TempDir()
	if err := packtest.Write(parts); err != nil {
		t.Fatal(err)
	}
	image := testkit.Must(pack.Build(pack.Options{Parts: parts, Node: filepath.Join(parts, "synod-node"), Out: t.TempDir(), OwnParts: true}))
	return testkit.Must(loadImage(&options{image: image.Dir}))
}

type platform interface {
	Machine() tee.Machine
	Configure(*config.Attestation)
}

// keysIn returns the long lines of the private keys below a directory.
func keysIn(t *testing.T, dir string) (lines []string) {
	t.Helper()
	files := os.DirFS(dir)
	for _, name := range testkit.Must(fs.Glob(files, "*/*_privk.pem")) {
		for line := range strings.FieldsSeq(string(testkit.Must(fs.ReadFile(files, name)))) {
			if len(line) == 64 {
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		t.Fatal("got no private key, want the member's")
	}
	return lines
}

func TestErrorsLoseTheChipsID(t *testing.T) {
	r := &report{}
	r.note(stepStart, "", "failed", "GET https://example.com/vcek/v1/Turin/59790fb1c39f35c1?blSPL=1: 429", "chip "+strings.Repeat("5d", 64))
	r.conclude()
	if text := r.text(); strings.Contains(text, "59790f") || strings.Contains(text, "5d5d") || !strings.Contains(text, "429") {
		t.Errorf("got %s, want the error without the IDs", text)
	}
}
