package tee_test

import (
	"bytes"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

func simulateTDX(version int) *fakesnp.TDX {
	return testkit.Must(fakesnp.NewTDX(root(), simulated.TD{MRTD: [48]byte{1}, ConfigID: [48]byte{2}, Version: version}))
}

func simulateAzure() *fakesnp.Azure {
	chip := testkit.Must(root().NewChip(simulated.Model{}))
	return testkit.Must(fakesnp.NewAzure(root(), chip, simulated.Guest{Measurement: [48]byte{1}}, simulated.Boot{PCR11: [32]byte{3}, Document: [32]byte{2}}))
}

func TestEachPlatformMakesEvidenceAndHasNoSealingKey(t *testing.T) {
	for _, x := range []struct {
		format attest.Format
		vm     interface {
			Machine() tee.Machine
			Configure(*config.Attestation)
			Measurement() []byte
		}
	}{{attest.FormatTDX, simulateTDX(4)}, {attest.FormatTDX, simulateTDX(5)}, {attest.FormatAzureCVMv2, simulateAzure()}} {
		cfg, m := &config.Attestation{RequireHardware: true}, x.vm.Machine()
		x.vm.Configure(cfg)
		g, key := find(t, m, cfg), attest.ReportData{9}
		q := testkit.Must(g.Attest(t.Context(), key))
		proof, err := g.Check(q, key)
		if err != nil || q.Format != x.format || g.Platform() != x.format.Platform() || !bytes.Equal(proof.Measurement, x.vm.Measurement()) || proof.HostData != [32]byte{2} {
			t.Errorf("%s: got %s, %+v, %v, want the machine's measurement and host data", x.format, q.Format, proof, err)
		}
		v := attest.Verifier{SNP: snp.Verifier{Roots: root()}, Nonce: [32]byte{8}}
		if _, err := v.Verify(testkit.Must(g.AttestFresh(t.Context(), key, v.Nonce)), key); err != nil {
			t.Errorf("%s, with a nonce: %v", x.format, err)
		}
		if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrReportData) {
			t.Errorf("%s, without the nonce: %v", x.format, err)
		}
		for _, tcb := range []string{"", "db18000000000004"} {
			if _, err := attest.SealOn(m.OpenDevice, g, tcb); !errors.Is(err, attest.ErrNoSealingKey) {
				t.Errorf("%s, sealing for TCB %q: %v", x.format, tcb, err)
			}
		}
		if _, err := g.SealingKey(); !errors.Is(err, attest.ErrNoSealingKey) {
			t.Errorf("%s, the driver's sealing key: %v", x.format, err)
		}
		m.Protect = func() error { return fs.ErrPermission }
		if g, err := m.Find(cfg, slog.New(slog.DiscardHandler)); g != nil || !errors.Is(err, fs.ErrPermission) {
			t.Errorf("%s, in a process that cannot be protected: %v", x.format, err)
		}
	}
}

func TestLogWarnsOfTDXWithNeitherConfigIDNorRTMR3(t *testing.T) {
	for td, want := range map[simulated.TD]int{{}: 1, {ConfigID: [48]byte{1}}: 0, {RTMR: [4][48]byte{3: {1}}}: 0} {
		vm, cfg := testkit.Must(fakesnp.NewTDX(root(), td)), &config.Attestation{EndorsementsCache: t.TempDir()}
		vm.Configure(cfg)
		var log bytes.Buffer
		g := testkit.Must(vm.Machine().Find(cfg, slog.New(slog.NewTextHandler(&log, nil))))
		testkit.Must(g.Check(testkit.Must(g.Attest(t.Context(), attest.ReportData{})), attest.ReportData{}))
		if got := strings.Count(log.String(), `level=WARN msg="the host data is zero`); got != want {
			t.Errorf("MRCONFIGID %.1x, RTMR3 %.1x: got %d warnings, want %d", td.ConfigID, td.RTMR[3], got, want)
		}
	}
}

func TestOnlyTheImageUsesATPM(t *testing.T) {
	with := func(device *simulated.TPM, err error) tee.Machine {
		m := simulateAzure().Machine()
		m.TPM = func() (io.ReadWriteCloser, error) { return device, err }
		return m
	}
	trustedLaunch := testkit.Must(simulateAzure().Chip.HCLReport(simulated.Guest{}, &simulateAzure().Key.PublicKey))
	trustedLaunch[32+snp.ReportSize+8] = 3
	hidden, beside := simulateTDX(4).Machine(), simulateTDX(4).Machine()
	hidden.TSM, hidden.TPM, beside.TPM = tree{mkdir: fs.ErrPermission}, simulateAzure().Machine().TPM, simulateAzure().Machine().TPM
	for name, x := range map[string]struct {
		machine        tee.Machine
		image, require bool
		override       string
		want           attest.Platform
		err            string
	}{
		"Azure":                           {machine: simulateAzure().Machine(), image: true, want: attest.PlatformAzureCVM},
		"Azure, outside the image":        {machine: simulateAzure().Machine()},
		"the same, hardware required":     {machine: simulateAzure().Machine(), require: true, err: "produces no hardware evidence"},
		"no TPM":                          {machine: with(nil, fs.ErrNotExist), image: true},
		"a plain TPM":                     {machine: with(&simulated.TPM{}, nil), image: true},
		"plain, hardware required":        {machine: with(&simulated.TPM{}, nil), image: true, require: true, err: "the report of an Azure confidential virtual machine: not found"},
		"Azure without a TEE":             {machine: with(&simulated.TPM{Report: trustedLaunch}, nil), image: true},
		"root's TPM":                      {machine: with(nil, fs.ErrPermission), image: true, err: "cannot use the TPM: permission denied"},
		"root's TPM, outside it":          {machine: with(nil, fs.ErrPermission)},
		"TDX with the host's TPM":         {machine: beside, image: true, want: attest.PlatformTDX},
		"TDX, virtual is chosen":          {machine: beside, override: "Virtual"},
		"TDX, SEV-SNP is chosen":          {machine: beside, override: "SNP", err: "this machine's platform is TDX"},
		"TDX out of reach":                {machine: hidden, err: "this machine has Intel TDX, but this process cannot use"},
		"out of reach, virtual is chosen": {machine: hidden, override: "Virtual"},
		"TDX out of reach in the image":   {machine: hidden, image: true, err: "this machine has Intel TDX, but this process cannot use"},
	} {
		cfg := &config.Attestation{RequireHardware: x.require}
		if x.image {
			cfg.LaunchDocumentSHA256 = strings.Repeat("0", 64)
		}
		x.machine.LookupEnv = func(string) (string, bool) { return x.override, x.override != "" }
		g, err := x.machine.Find(cfg, slog.New(slog.DiscardHandler))
		var got attest.Platform
		if g != nil {
			got = g.Platform()
		}
		if got != x.want || (err == nil) != (x.err == "") || err != nil && !strings.Contains(err.Error(), x.err) {
			t.Errorf("%s: got %q, %v, want %q, %s", name, got, err, x.want, x.err)
		}
	}
}

func TestNodeOnAzureNoticesAnUnboundDocument(t *testing.T) {
	vm, cfg := simulateAzure(), &config.Attestation{}
	vm.Configure(cfg)
	vm.Boot.Document[0]++
	g := find(t, vm.Machine(), cfg)
	if _, err := g.Check(testkit.Must(g.Attest(t.Context(), attest.ReportData{})), attest.ReportData{}); !errors.Is(err, azurecvm.ErrDocument) {
		t.Errorf("got %v, want ErrDocument", err)
	}
}

// pccs is the server of a simulated machine, which records requests and can fail.
type pccs struct {
	*fakesnp.TDX
	failures int // of the next requests
	visited  []string
}

func (p *pccs) RoundTrip(r *http.Request) (*http.Response, error) {
	p.visited = append(p.visited, r.URL.String())
	if p.failures > 0 {
		p.failures--
		return nil, errors.New("no route to host")
	}
	if r.URL.Host == "lists.invalid" {
		list := pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: testkit.Must(p.CPU.Collateral(p.Collateral)).RootCRL})
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(list))}, nil
	}
	return p.TDX.RoundTrip(r)
}

func (p *pccs) start(t *testing.T, cfg *config.Attestation) *tee.Guest {
	m := p.Machine()
	m.Web = p
	return find(t, m, cfg)
}

// evaluation returns the number of the collateral in new evidence.
func evaluation(t *testing.T, g *tee.Guest) (uint32, error) {
	q, err := g.Attest(t.Context(), attest.ReportData{})
	if err != nil {
		return 0, err
	}
	return testkit.Must(g.Check(q, attest.ReportData{})).TDX.Evaluation, nil
}

func TestCollateralRequestsMatchIntelsAPI(t *testing.T) {
	p, cfg := &pccs{TDX: simulateTDX(4)}, &config.Attestation{}
	cfg.TDXCollateralServers = []config.CollateralServer{
		{URL: "down.invalid"}, {URL: "pccs.invalid:8081", RootCRLURL: "https://lists.invalid/root.der", Update: config.CollateralEarly},
	}
	testkit.Must(evaluation(t, p.start(t, cfg)))
	want := []string{
		"https://down.invalid:443/tdx/certification/v4/tcb?fmspc=00806f050000",
		"https://pccs.invalid:8081/tdx/certification/v4/tcb?fmspc=00806f050000&update=early",
		"https://pccs.invalid:8081/tdx/certification/v4/qe/identity?update=early",
		"https://pccs.invalid:8081/sgx/certification/v4/pckcrl?ca=platform&encoding=der",
		"https://lists.invalid/root.der",
	}
	if !slices.Equal(p.visited, want) {
		t.Errorf("requests:\n%s", strings.Join(p.visited, "\n"))
	}
}

func TestCollateralIsRenewedAndOutlastsTheServer(t *testing.T) {
	p, cfg := &pccs{TDX: simulateTDX(4)}, &config.Attestation{}
	p.Configure(cfg)
	cfg.TDXCollateralServers[0].RetriesMax = 2
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		time.Sleep(25 * 365 * day) // to a time at which the certificates are valid
		g := p.start(t, cfg)
		step := func(what string, after time.Duration, want uint32, requests int, wantErr string) {
			t.Helper()
			time.Sleep(after)
			p.visited = nil
			got, err := evaluation(t, g)
			if got != want || len(p.visited) != requests || (err == nil) != (wantErr == "") || err != nil && !strings.Contains(err.Error(), wantErr) {
				t.Errorf("%s: got number %d after %d requests, %v, want %d after %d, %s", what, got, len(p.visited), err, want, requests, wantErr)
			}
		}
		p.failures = 2
		step("the start", 0, 18, 6, "")
		p.Collateral.Evaluation = 19
		step("the same day", time.Hour, 18, 0, "")
		step("the next day", day, 19, 4, "")
		p.Collateral.Evaluation = 17
		step("a server with older collateral", day, 19, 4, "")
		p.failures = 1000
		step("no server", day, 19, 1, "")
		step("a minute later", time.Minute, 19, 0, "")
		g = p.start(t, cfg)
		step("a restart", 0, 19, 1, "")
		step("after the collateral's end", 30*day, 0, 3, "no source has Intel's collateral")
		p.failures, p.Collateral.Evaluation = 0, 19
		step("the server is back", 0, 19, 4, "")
		p.Collateral = simulated.Collateral{Evaluation: 20, Status: "OutOfDate"}
		step("firmware that is out of date now", day, 20, 4, "")
		p.Collateral = simulated.Collateral{Evaluation: 19}
		step("a server that hides the update", day, 20, 4, "")
		p.Collateral = simulated.Collateral{Evaluation: 21, Status: "Revoked"}
		step("firmware that is revoked now", day, 0, 4, "TCB status Revoked")
		p.failures = 1000
		g = p.start(t, cfg)
		step("a restart without the server", 0, 0, 3, "no source has Intel's collateral")
	})
}

func TestEarlyCollateralWarnsAndStaysOutOfEvidence(t *testing.T) {
	for status, want := range map[string]tdx.Rating{
		"UpToDate": {Evaluation: 20}, "OutOfDate": {Evaluation: 20, TCBDate: simulated.TCBDate}, "Revoked": {Rejected: true},
	} {
		p, cfg := &pccs{TDX: simulateTDX(4)}, &config.Attestation{}
		p.Configure(cfg)
		p.Early = &simulated.Collateral{Evaluation: 20, Status: status}
		g := p.start(t, cfg)
		got := g.Outlook(t.Context())
		if *got.Present != (tdx.Rating{Evaluation: 18}) || *got.Early != want {
			t.Errorf("%s: got %+v and %+v, want evaluation 18 and %+v", status, got.Present, got.Early, want)
		}
		if len(got.Warnings(nil, time.Now().AddDate(0, 0, 21))) != len(got.Warnings(nil, time.Now()))+1 {
			t.Errorf("%s: collateral that expires on %s is not announced", status, got.Expires)
		}
		p.failures = 1000
		got = g.Outlook(t.Context())
		if *got.Present != (tdx.Rating{Evaluation: 18}) || got.Early == nil || *got.Early != want {
			t.Errorf("%s, without the server: got %+v and %+v, want the last ratings", status, got.Present, got.Early)
		}
	}
}

func TestWarningOutlastsAServerThatForgetsTheUpdate(t *testing.T) {
	p, cfg := &pccs{TDX: simulateTDX(4)}, &config.Attestation{}
	p.Configure(cfg)
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		time.Sleep(25 * 365 * day) // to a time at which the certificates are valid
		g := p.start(t, cfg)
		step := func(what string, early *simulated.Collateral, want int) {
			t.Helper()
			p.Early = early
			got := g.Outlook(t.Context()).Warnings(nil, time.Now())
			if len(got) != want {
				t.Errorf("%s: got %q, want %d warnings", what, got, want)
			}
		}
		update := &simulated.Collateral{Evaluation: 20, Status: "OutOfDate"}
		step("the update is announced", update, 1)
		step("a cache with only the standard collateral", nil, 1)
		step("the host is updated", &simulated.Collateral{Evaluation: 20}, 0)
		step("the next update", update, 1)
		time.Sleep(31 * day)
		p.failures = 1000
		step("no collateral at all, and the last one has expired", nil, 2)
	})
}

func TestCollateralComesFromAFile(t *testing.T) {
	p := &pccs{TDX: simulateTDX(4)}
	cfg := &config.Attestation{TDXCollateralFile: filepath.Join(t.TempDir(), "collateral")}
	write := func(says simulated.Collateral) {
		text := append([]byte("\ufeff"), base64Of(string(testkit.Must(simulateTDX(4).CPU.Collateral(says)).Encode()))...)
		if err := os.WriteFile(cfg.TDXCollateralFile, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(simulated.Collateral{Issued: time.Now().AddDate(0, 0, -31)})
	if _, err := evaluation(t, p.start(t, cfg)); !errors.Is(err, tdx.ErrExpired) || !strings.Contains(err.Error(), cfg.TDXCollateralFile) {
		t.Errorf("an old file: %v", err)
	}
	p.Configure(cfg)
	write(simulated.Collateral{Evaluation: 21})
	if got, err := evaluation(t, p.start(t, cfg)); got != 21 || err != nil || len(p.visited) > 0 {
		t.Errorf("a current file: got %d, %v after the requests %v, want 21 after none", got, err, p.visited)
	}
}

func TestInvalidQuoteNeedsNoServer(t *testing.T) {
	p, cfg := &pccs{TDX: simulateTDX(4)}, &config.Attestation{}
	p.Configure(cfg)
	p.TD.Debug = true
	if _, err := evaluation(t, p.start(t, cfg)); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "allow debugging") || len(p.visited) > 0 {
		t.Errorf("got %v after the requests %v, want a refusal after none", err, p.visited)
	}
}
