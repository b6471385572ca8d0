package tee_test

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

var root = sync.OnceValue(func() *simulated.Root {
	r, err := simulated.NewRoot()
	if err != nil {
		panic(err)
	}
	return r
})

// simulate returns a guest, without the files of Azure's containers.
func simulate(t *testing.T) *fakesnp.Guest {
	t.Helper()
	chip, err := root().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 24, 219}, ID: [64]byte{7}})
	if err != nil {
		t.Fatal(err)
	}
	g, err := fakesnp.New(root(), chip, simulated.Guest{Measurement: [48]byte{1}}, "a policy", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// web responds to requests, and fails the test if one goes to an unexpected address.
type web struct {
	t        *testing.T
	hosts    []string
	response func(r *http.Request) (int, []byte, http.Header)
	mu       sync.Mutex
	visited  []string
}

func (w *web) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.visited = append(w.visited, r.URL.String())
	if !slices.Contains(w.hosts, r.URL.Host) {
		w.t.Errorf("a request to %s", r.URL)
		return nil, errors.New("refused")
	}
	status, body, header := w.response(r)
	if status == 0 {
		return nil, errors.New("no route to host")
	}
	return &http.Response{StatusCode: status, Status: fmt.Sprint(status), Header: header, Body: io.NopCloser(strings.NewReader(string(body))), Request: r}, nil
}

// tree is a TSM directory that responds with errors.
type tree struct {
	tee.TSM
	mkdir    error
	provider string
}

func (x tree) Mkdir(string) error          { return x.mkdir }
func (x tree) Remove(string) error         { return nil }
func (x tree) Read(string) ([]byte, error) { return []byte(x.provider + "\n"), nil }

func noDevice() (*snp.Device, error) {
	return nil, fmt.Errorf("%w: open /dev/sev-guest: %w", snp.ErrNoDevice, fs.ErrNotExist)
}

// TestUnusableTEEIsAnError: a TEE that a node cannot use is an error with its reason. Without a TEE, the node is
// virtual, unless somebody wants otherwise. No case contacts anybody.
func TestUnusableTEEIsAnError(t *testing.T) {
	g := simulate(t)
	device := func() (*snp.Device, error) { return snp.SimulateDevice(g), nil }
	closed := func() (*snp.Device, error) {
		return nil, fmt.Errorf("cannot use the SEV-SNP guest device: open /dev/sev-guest: %w", fs.ErrPermission)
	}
	none, loaded, forbidden := tree{mkdir: fs.ErrNotExist}, tree{mkdir: syscall.ENXIO}, tree{mkdir: fs.ErrPermission}
	servers := []config.EndorsementsServer{{Type: "AMD", URL: "endorsements.invalid"}}
	for name, x := range map[string]struct {
		tsm      tee.TSM
		device   func() (*snp.Device, error)
		override string
		require  bool
		key      string
		guest    bool
		found    bool
		err      string
	}{
		"a container without the device":       {tsm: none, device: noDevice, guest: true, err: "this machine has AMD SEV-SNP, but this process has neither /sys/kernel/config/tsm/report nor /dev/sev-guest: give the container the device"},
		"the same, with a tree of root's":      {tsm: forbidden, device: noDevice, guest: true, err: "To run without hardware evidence, set CCF_PLATFORM_OVERRIDE=Virtual"},
		"the same, but virtual is chosen":      {tsm: none, device: noDevice, guest: true, override: "Virtual"},
		"no hardware":                          {tsm: none, device: noDevice},
		"the module without hardware":          {tsm: loaded, device: noDevice},
		"a directory for root, no hardware":    {tsm: forbidden, device: noDevice},
		"no hardware, but it is required":      {tsm: none, device: noDevice, require: true, err: "this machine produces no hardware evidence, but attestation.require_hardware is true"},
		"no hardware, but it is set up":        {tsm: none, device: noDevice, key: "tdx_collateral_file", err: "but attestation.tdx_collateral_file is for hardware"},
		"set up, but virtual is chosen":        {tsm: none, device: noDevice, key: "tdx_collateral_file", override: "Virtual"},
		"no hardware, but it is chosen":        {tsm: none, device: noDevice, override: "SNP", err: "but CCF_PLATFORM_OVERRIDE is SNP"},
		"configfs-tsm":                         {tsm: g.Machine().TSM, device: noDevice, found: true, require: true},
		"the guest device":                     {tsm: none, device: device, found: true, override: "SNP"},
		"the guest device, the tree is root's": {tsm: forbidden, device: device, found: true},
		"hardware, but virtual is chosen":      {tsm: g.Machine().TSM, device: device, override: "Virtual"},
		"the same in lower case":               {tsm: g.Machine().TSM, device: device, override: "virtual"},
		"virtual is chosen and forbidden":      {tsm: g.Machine().TSM, device: device, override: "Virtual", require: true, err: "CCF_PLATFORM_OVERRIDE is Virtual, but attestation.require_hardware is true: remove one of them"},
		"a device of root's":                   {tsm: none, device: closed, err: "open /dev/sev-guest: permission denied. To run without hardware evidence, set CCF_PLATFORM_OVERRIDE=Virtual"},
		"a failing tree":                       {tsm: tree{mkdir: syscall.EIO}, device: noDevice, err: "cannot use the TEE at /sys/kernel/config/tsm/report: input/output error"},
		"another TEE":                          {tsm: tree{provider: "arm_cca_guest"}, device: noDevice, err: `its provider is "arm_cca_guest": nodes produce evidence of AMD SEV-SNP and Intel TDX only`},
		"SGX is chosen":                        {tsm: none, device: noDevice, override: "SGX", err: `CCF_PLATFORM_OVERRIDE is "SGX": it can select only SNP or Virtual`},
	} {
		t.Run(name, func(t *testing.T) {
			m := tee.Machine{TSM: x.tsm, Device: x.device, IsGuest: func() bool { return x.guest }, Web: &web{t: t}, LookupEnv: func(name string) (string, bool) {
				return x.override, name == "CCF_PLATFORM_OVERRIDE" && x.override != ""
			}}
			found, err := m.Find(&config.Attestation{RequireHardware: x.require, HardwareKey: x.key, EndorsementsServers: servers}, slog.New(slog.DiscardHandler))
			platform := attest.Platform("Unknown")
			if x.found {
				platform = attest.PlatformSNP
			} else if x.err == "" {
				platform = attest.PlatformVirtual
			}
			if got := m.Platform(); got != platform && !x.require && x.key == "" {
				t.Errorf("platform %s, want %s", got, platform)
			}
			if (found != nil) != x.found || (err == nil) != (x.err == "") || err != nil && !strings.Contains(err.Error(), x.err) {
				t.Errorf("found %t, %v\nwant %t, %s", found != nil, err, x.found, x.err)
			}
		})
	}
}

// TestMachineWithoutSNPContactsNoServer: on a machine without SEV-SNP, a node contacts nobody,
// whatever servers it has.
func TestMachineWithoutSNPContactsNoServer(t *testing.T) {
	if _, err := snp.OpenDevice(); !errors.Is(err, snp.ErrNoDevice) {
		t.Skip("this machine has SEV-SNP")
	}
	servers := []config.EndorsementsServer{{Type: "Azure", URL: "a.invalid"}, {Type: "AMD", URL: "b.invalid"}, {Type: "THIM", URL: "c.invalid"}}
	m := tee.Machine{Web: &web{t: t}, LookupEnv: func(string) (string, bool) { return "", false }}
	if found, err := m.Find(&config.Attestation{EndorsementsServers: servers}, slog.New(slog.DiscardHandler)); found != nil || err != nil {
		t.Errorf("got %v, %v, want nil", found, err)
	}
}

// find returns the TEE of a simulated machine.
func find(t *testing.T, m tee.Machine, cfg *config.Attestation) *tee.Guest {
	t.Helper()
	if cfg.EndorsementsCache == "" {
		cfg.EndorsementsCache = filepath.Join(t.TempDir(), "cache")
	}
	found, err := m.Find(cfg, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil || found == nil {
		t.Fatalf("got %v, %v, want a driver", found, err)
	}
	return found
}

// bare is a machine without files and without an environment.
func bare(g *fakesnp.Guest, w http.RoundTripper) tee.Machine {
	m := g.Machine()
	m.LookupEnv, m.Web = func(string) (string, bool) { return "", false }, w
	return m
}

// TestEndorsementRequestsMatchCCFs: servers are asked as CCF asks them (CCF:
// src/pal/test/snp_attestation_validation.cpp, "Quote endorsements url generation").
func TestEndorsementRequestsMatchCCFs(t *testing.T) {
	const genoa = "b1e24a27bbc3a4d58090d8b89851dce3b8031544be249b9ac17132bb222b027622347ee4d0fe4f689efdfc47a68cefc686cbb448d01436506ee1e28010cab7c0"
	read := func(name string) []byte {
		b, err := os.ReadFile("../../crypto/attest/snp/testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	chain := read("genoa.pem")
	vcek, rest := pem.Decode(chain)
	for _, x := range []struct {
		kind, url string
		want      []string
		responses [][]byte
	}{
		{"Azure", "azure.invalid:12345", []string{"https://azure.invalid:12345/SevSnpVM/certificates/" + genoa + "/541700000000000a?api-version=2020-10-15-preview"}, [][]byte{chain}},
		{"AMD", "amd.invalid", []string{
			"https://amd.invalid:443/vcek/v1/Genoa/" + genoa + "?blSPL=10&snpSPL=23&teeSPL=0&ucodeSPL=84", "https://amd.invalid:443/vcek/v1/Genoa/cert_chain",
		}, [][]byte{vcek.Bytes, rest}},
		{"THIM", "$HOST:2377", []string{"http://node.invalid:2377/metadata/THIM/amd/certification?platformId=" + genoa + "&tcbVersion=541700000000000a"}, [][]byte{
			fmt.Appendf(nil, `{"vcekCert":%q,"certificateChain":%q,"tcbm":"541700000000000A","cacheControl":"86400"}`, pem.EncodeToMemory(vcek), rest),
		}},
	} {
		t.Run(x.kind, func(t *testing.T) {
			responses := x.responses
			w := &web{t: t, hosts: []string{"azure.invalid:12345", "amd.invalid:443", "node.invalid:2377"}}
			w.response = func(r *http.Request) (int, []byte, http.Header) {
				if (r.Header.Get("metadata") == "true") != (x.kind == "THIM") {
					t.Errorf("header: %v", r.Header)
				}
				body := responses[0]
				responses = responses[1:]
				return 200, body, nil
			}
			m := bare(&fakesnp.Guest{Replay: read("genoa.report")}, w)
			m.Roots = nil // AMD's own are enough
			m.LookupEnv = func(name string) (string, bool) {
				return map[string]string{"HOST": "node.invalid"}[name], name == "HOST"
			}
			g := find(t, m, &config.Attestation{EndorsementsServers: []config.EndorsementsServer{{Type: x.kind, URL: x.url}}})
			q, err := g.Attest(t.Context(), attest.ReportData{})
			if err != nil || string(q.Endorsements) != string(chain) && x.kind != "AMD" && x.kind != "THIM" {
				t.Errorf("got %v and these endorsements, want the chip's chain:\n%s", err, q.Endorsements)
			}
			if !slices.Equal(w.visited, x.want) {
				t.Errorf("asked %q\nwant  %q", w.visited, x.want)
			}
		})
	}
}

// TestTHIMIsTheLastResort has the order and the retries of the measured image. Outside Azure,
// another service can have THIM's address.
func TestTHIMIsTheLastResort(t *testing.T) {
	guest := simulate(t)
	vcek, chain := pem.Decode(guest.Chip.Endorsements())
	for name, x := range map[string]struct {
		status int
		body   []byte
		works  bool
		takes  time.Duration // after the other servers
	}{
		"Azure":           {200, fmt.Appendf(nil, `{"vcekCert":%q,"certificateChain":%q}`, pem.EncodeToMemory(vcek), chain), true, 0},
		"unknown path":    {404, nil, false, 9 * time.Second},
		"another service": {200, []byte(`{"name": "other"}`), false, 0},
	} {
		cfg := &config.Attestation{EndorsementsCache: t.TempDir()}
		for _, kind := range []string{"AMD", "Azure", "THIM"} {
			server := config.EndorsementsServer{Type: kind, URL: strings.ToLower(kind) + ".invalid", RetriesMax: config.DefaultEndorsementsRetries}
			cfg.EndorsementsServers = append(cfg.EndorsementsServers, server)
		}
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // certificates are valid by then
			var othersFailed time.Time
			w := &web{t: t, hosts: []string{"amd.invalid:443", "azure.invalid:443", "thim.invalid:80"}}
			w.response = func(r *http.Request) (int, []byte, http.Header) {
				if r.URL.Hostname() == "thim.invalid" {
					return x.status, x.body, nil
				}
				othersFailed = time.Now()
				return 404, nil, nil
			}
			_, err := find(t, bare(guest, w), cfg).Attest(t.Context(), attest.ReportData{})
			took := time.Since(othersFailed)
			if (err == nil) != x.works || took != x.takes {
				t.Errorf("%s: got %v after %v more, want success (%t) after %v", name, err, took, x.works, x.takes)
			}
		})
	}
}

// TestEachServerIsRetriedBeforeTheNext: each server is asked once and then as often as configured,
// with pauses; then the next one is.
func TestEachServerIsRetriedBeforeTheNext(t *testing.T) {
	guest := simulate(t)
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // certificates are valid by then
		start := time.Now()
		var log []string
		w := &web{t: t, hosts: []string{"slow.invalid:443", "busy.invalid:443", "good.invalid:443"}}
		w.response = func(r *http.Request) (int, []byte, http.Header) {
			log = append(log, fmt.Sprintf("%s %s", time.Since(start), r.URL.Hostname()))
			switch r.URL.Hostname() {
			case "slow.invalid":
				return 0, nil, nil
			case "busy.invalid":
				return 429, nil, http.Header{"Retry-After": {"7"}}
			default:
				return 200, guest.Chip.Endorsements(), nil
			}
		}
		cfg := &config.Attestation{EndorsementsCache: dir, EndorsementsServers: []config.EndorsementsServer{
			{Type: "Azure", URL: "slow.invalid", RetriesMax: 2}, {Type: "Azure", URL: "busy.invalid", RetriesMax: 1}, {Type: "Azure", URL: "good.invalid"},
		}}
		g := find(t, bare(guest, w), cfg)
		for range 2 { // the second needs no server
			if _, err := g.Attest(t.Context(), attest.ReportData{}); err != nil {
				t.Fatal(err)
			}
		}
		want := []string{"0s slow.invalid", "3s slow.invalid", "6s slow.invalid", "6s busy.invalid", "13s busy.invalid", "13s good.invalid"}
		if !slices.Equal(log, want) {
			t.Errorf("asked %q\nwant  %q", log, want)
		}
	})
	t.Run("the cache serves the next start", func(t *testing.T) {
		g := find(t, bare(guest, &web{t: t}), &config.Attestation{EndorsementsCache: dir, EndorsementsServers: []config.EndorsementsServer{{Type: "AMD", URL: "x.invalid"}}})
		if _, err := g.Attest(t.Context(), attest.ReportData{}); err != nil {
			t.Error(err)
		}
	})
	t.Run("but not other firmware, nor if it was changed", func(t *testing.T) {
		updated := *guest
		var err error
		if updated.Chip, err = root().NewChip(simulated.Model{TCB: snp.TCB{4, 0, 0, 0, 0, 0, 25, 219}, ID: guest.Chip.ID}); err != nil {
			t.Fatal(err)
		}
		files, err := filepath.Glob(dir + "/*.pem")
		if err != nil || len(files) != 1 {
			t.Fatalf("got %v, %v, want length 1", files, err)
		}
		for _, x := range []*fakesnp.Guest{&updated, guest} {
			w := &web{t: t, hosts: []string{"good.invalid:443"}, response: func(*http.Request) (int, []byte, http.Header) { return 200, x.Chip.Endorsements(), nil }}
			g := find(t, bare(x, w), &config.Attestation{EndorsementsCache: dir, EndorsementsServers: []config.EndorsementsServer{{Type: "Azure", URL: "good.invalid"}}})
			if _, err := g.Attest(t.Context(), attest.ReportData{}); err != nil || len(w.visited) != 1 {
				t.Errorf("got %v, %v, want no error and one request", err, w.visited)
			}
			if err := os.WriteFile(files[0], []byte("torn"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestCurrentEndorsementsFileGoesBeforeServers: a file goes before all servers, if it is of the
// present firmware.
func TestCurrentEndorsementsFileGoesBeforeServers(t *testing.T) {
	guest := simulate(t)
	for name, x := range map[string]struct {
		text  string
		asked int
		err   string
	}{
		"as it is":            {"", 0, ""},
		"of earlier firmware": {`{"vcekCert":"x","certificateChain":"","tcbm":"DA18000000000004"}`, 1, ""},
		"of another CPU":      {fmt.Sprintf(`{"vcekCert":%q,"certificateChain":"","tcbm":"DB18000000000004"}`, simulateOther(t)), 1, ""},
		"not JSON":            {"x", 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := guest.Machine()
			w := &web{t: t, hosts: []string{"good.invalid:443"}, response: func(*http.Request) (int, []byte, http.Header) { return 200, guest.Chip.Endorsements(), nil }}
			m.Web = w
			cfg := &config.Attestation{EndorsementsServers: []config.EndorsementsServer{{Type: "Azure", URL: "good.invalid"}}}
			if x.text != "" {
				cfg.EndorsementsFile = filepath.Join(t.TempDir(), "collateral")
				if err := os.WriteFile(cfg.EndorsementsFile, base64Of(x.text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := find(t, m, cfg).Attest(t.Context(), attest.ReportData{}); err != nil || len(w.visited) != x.asked {
				t.Errorf("%v, asked %v", err, w.visited)
			}
		})
	}
	t.Run("nothing has them", func(t *testing.T) {
		_, err := find(t, bare(guest, &web{t: t}), &config.Attestation{}).Attest(t.Context(), attest.ReportData{})
		if err == nil || !strings.Contains(err.Error(), "add a server to attestation.snp_endorsements_servers") {
			t.Errorf("got %v, want an error with %q", err, "add a server to attestation.snp_endorsements_servers")
		}
	})
}

// TestFilesOfAnotherGuestEndTheStart: a security policy or endorsements of a utility VM that do not
// belong to the guest end the start.
func TestFilesOfAnotherGuestEndTheStart(t *testing.T) {
	guest := simulate(t)
	uvm, err := os.ReadFile("../../crypto/attest/snp/testdata/milan_uvm.cose")
	if err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		policy string
		uvm    []byte
		err    string
	}{
		"both fit":       {"a policy", nil, ""},
		"another policy": {"another", nil, "the host data in the evidence is"},
		"another image":  {"a policy", uvm, "endorsements of the utility VM (attestation.snp_uvm_endorsements_file): Launch measurement"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, cfg := t.TempDir(), &config.Attestation{}
			cfg.SecurityPolicyFile = filepath.Join(dir, "policy")
			err := os.WriteFile(cfg.SecurityPolicyFile, base64Of(x.policy), 0o600)
			if x.uvm != nil {
				cfg.UVMEndorsementsFile = filepath.Join(dir, "uvm")
				err = errors.Join(err, os.WriteFile(cfg.UVMEndorsementsFile, base64Of(string(x.uvm)), 0o600))
			}
			if err != nil {
				t.Fatal(err)
			}
			g := find(t, guest.Machine(), cfg)
			q, err := g.Attest(t.Context(), attest.ReportData{})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := g.Check(q, attest.ReportData{}); (err == nil) != (x.err == "") || err != nil && !strings.Contains(err.Error(), x.err) {
				t.Errorf("%v, want %s", err, x.err)
			}
		})
	}
}

// TestDefaultTransportFollowsNoRedirect: the default transport reaches a server whose certificate
// nobody signed, and follows it nowhere.
func TestDefaultTransportFollowsNoRedirect(t *testing.T) {
	guest := simulate(t)
	elsewhere := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("redirected to %s", r.URL) }))
	defer elsewhere.Close()
	good := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(guest.Chip.Endorsements()) }))
	defer good.Close()
	away := httptest.NewTLSServer(http.RedirectHandler(elsewhere.URL, http.StatusFound))
	defer away.Close()
	var servers []config.EndorsementsServer
	for _, s := range []*httptest.Server{away, good} {
		servers = append(servers, config.EndorsementsServer{Type: "Azure", URL: s.Listener.Addr().String()})
	}
	if _, err := find(t, bare(guest, nil), &config.Attestation{EndorsementsServers: servers}).Attest(t.Context(), attest.ReportData{}); err != nil {
		t.Error(err)
	}
}

// TestProviderKeyIsRefusedBeforeAnyRequest: a node says at once why no service would accept its
// reports, and asks no server.
func TestProviderKeyIsRefusedBeforeAnyRequest(t *testing.T) {
	guest := simulate(t)
	chip, err := root().NewChip(simulated.Model{Provider: "cloud.example"})
	if err != nil {
		t.Fatal(err)
	}
	guest.Chip = chip
	servers := []config.EndorsementsServer{{Type: "AMD", URL: "a.invalid"}}
	if _, err := find(t, bare(guest, &web{t: t}), &config.Attestation{EndorsementsServers: servers}).Attest(t.Context(), attest.ReportData{}); err == nil || !strings.Contains(err.Error(), "on Amazon EC2 a Dedicated Host") {
		t.Errorf("got %v, want an error with %q", err, "on Amazon EC2 a Dedicated Host")
	}
}

// TestInvalidServerAddressesAreRefused: only addresses that the operator wrote are contacted.
func TestInvalidServerAddressesAreRefused(t *testing.T) {
	guest := simulate(t)
	for _, url := range []string{"https://a.invalid", "a.invalid/x", "$UNSET:443", "a.invalid:$UNSET", "a.invalid:0", "a.invalid:99999", ":443", "x@a.invalid"} {
		_, err := find(t, bare(guest, &web{t: t}), &config.Attestation{EndorsementsServers: []config.EndorsementsServer{{Type: "Azure", URL: url}}}).Attest(t.Context(), attest.ReportData{})
		if err == nil || !strings.Contains(err.Error(), "is not HOST or HOST:PORT") {
			t.Errorf("%s: got %v, want an error with %q", url, err, "is not HOST or HOST:PORT")
		}
	}
}

// TestBothKernelInterfacesReportTheNodesData: both interfaces of Linux return reports over the
// node's data. A guest below other software asks at its own level.
func TestBothKernelInterfacesReportTheNodesData(t *testing.T) {
	for name, change := range map[string]func(g *fakesnp.Guest, m *tee.Machine){
		"configfs-tsm":          func(_ *fakesnp.Guest, m *tee.Machine) { m.Device = noDevice },
		"configfs-tsm at VMPL2": func(g *fakesnp.Guest, _ *tee.Machine) { g.Image.VMPL = 2 },
		"the guest device":      func(_ *fakesnp.Guest, m *tee.Machine) { m.TSM = tree{mkdir: fs.ErrNotExist} },
		"the guest device at VMPL2": func(g *fakesnp.Guest, m *tee.Machine) {
			m.TSM, g.Image.VMPL = tree{mkdir: fs.ErrNotExist}, 2
		},
	} {
		t.Run(name, func(t *testing.T) {
			guest := simulate(t)
			m := guest.Machine()
			change(guest, &m)
			g := find(t, m, &config.Attestation{})
			data, nonce := attest.ReportData{1, 2, 3}, attest.BindNonce([]byte("a nonce of a caller"))
			q, err := g.AttestFresh(t.Context(), data, nonce)
			if err != nil {
				t.Fatal(err)
			}
			claims, err := attest.Verifier{Nonce: nonce, SNP: snp.Verifier{Roots: root()}}.Verify(q, data)
			if err != nil || claims.SNP.VMPL != guest.Image.VMPL {
				t.Errorf("got %+v, %v, want SNP.VMPL %v", claims, err, guest.Image.VMPL)
			}
			if _, err := attest.SealOn(guest.Machine().OpenDevice, g, claims.SNP.LowestTCB().String()); err != nil {
				t.Errorf("sealing key: %v", err)
			}
		})
	}
}
