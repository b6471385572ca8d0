package fakesnp

import (
	"bytes"
	"encoding/hex"
	"io"
	"io/fs"
	"net/http"
	"net/url"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/node/config"
	"synod/internal/node/tee"
)

// TDX is a guest of a simulated CPU with Intel TDX. Change it before a node uses it.
type TDX struct {
	Root *simulated.Root
	CPU  *simulated.TDXCPU
	TD   simulated.TD
	// Collateral is what the simulated server says.
	Collateral simulated.Collateral
	// Early, if set, is what it says with update=early.
	Early *simulated.Collateral
	// Replay, if set, is returned in place of each new quote.
	Replay []byte
}

// NewTDX returns a guest on a new CPU.
func NewTDX(root *simulated.Root, td simulated.TD) (*TDX, error) {
	cpu, err := root.NewTDXCPU()
	return &TDX{Root: root, CPU: cpu, TD: td}, err
}

// Measurement returns the measurement in the guest's evidence.
func (g *TDX) Measurement() []byte {
	return (&attest.TDX{MRTD: g.TD.MRTD, RTMR: g.TD.RTMR}).Measurement()
}

// HostData returns the host data in the guest's evidence.
func (g *TDX) HostData() [32]byte { return [32]byte(g.TD.ConfigID[:]) }

// bareMachine has no TEE, no TPM and no environment.
func bareMachine(root *simulated.Root, web http.RoundTripper) tee.Machine {
	no := func() bool { return false }
	return tee.Machine{
		TSM: &tsm{}, IsGuest: no, IsTDXGuest: no, Web: web, Roots: root,
		Device:    func() (*snp.Device, error) { return nil, snp.ErrNoDevice },
		TPM:       func() (io.ReadWriteCloser, error) { return nil, fs.ErrNotExist },
		LookupEnv: func(string) (string, bool) { return "", false },
	}
}

// Machine is the guest as a node sees it. Its network has only the server that Configure adds.
func (g *TDX) Machine() tee.Machine {
	m := bareMachine(g.Root, g)
	m.TSM, m.IsTDXGuest = &tsm{provider: "tdx_guest", report: g.quote}, func() bool { return true }
	return m
}

const collateralHost = "pccs.invalid"

// Configure adds the simulated server of collateral to a node's configuration.
func (g *TDX) Configure(cfg *config.Attestation) {
	cfg.TDXCollateralServers = []config.CollateralServer{{URL: collateralHost, Update: config.CollateralStandard}}
}

func (g *TDX) quote(data [64]byte) ([]byte, error) {
	if g.Replay != nil {
		return g.Replay, nil
	}
	return g.CPU.Quote(g.TD, data)
}

// Evidence returns evidence as a node makes it, but also if it is invalid.
func (g *TDX) Evidence(data [64]byte) (attest.Quote, error) {
	quote, err := g.quote(data)
	if err != nil {
		return attest.Quote{}, err
	}
	c, err := g.CPU.Collateral(g.Collateral)
	if err != nil {
		return attest.Quote{}, err
	}
	return attest.Quote{Format: attest.FormatTDX, Evidence: quote, Endorsements: c.Encode()}, nil
}

// RoundTrip responds as a PCCS does.
func (g *TDX) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Hostname() != collateralHost {
		return Offline{}.RoundTrip(r)
	}
	says := g.Collateral
	if g.Early != nil && r.URL.Query().Get("update") == config.CollateralEarly {
		says = *g.Early
	}
	c, err := g.CPU.Collateral(says)
	if err != nil {
		return nil, err
	}
	signers, issuers := g.CPU.IssuerChains()
	chain := func(name string, pem []byte) http.Header { return http.Header{name: {url.PathEscape(string(pem))}} }
	switch path, query := r.URL.Path, r.URL.Query(); {
	case path == "/tdx/certification/v4/tcb" && query.Get("fmspc") == simulated.Family:
		return respond(http.StatusOK, chain("Tcb-Info-Issuer-Chain", signers), c.TCBInfo), nil
	case path == "/tdx/certification/v4/qe/identity":
		return respond(http.StatusOK, chain("Sgx-Enclave-Identity-Issuer-Chain", signers), c.QEIdentity), nil
	case path == "/sgx/certification/v4/pckcrl" && query.Get("ca") == "platform" && query.Get("encoding") == "der":
		return respond(http.StatusOK, chain("Sgx-Pck-Crl-Issuer-Chain", issuers), c.PCKCRL), nil
	case path == "/sgx/certification/v4/rootcacrl":
		return respond(http.StatusOK, nil, hex.AppendEncode(nil, c.RootCRL)), nil
	}
	return respond(http.StatusNotFound, nil, nil), nil
}

func respond(status int, header http.Header, body []byte) *http.Response {
	return &http.Response{StatusCode: status, Status: http.StatusText(status), Header: header, Body: io.NopCloser(bytes.NewReader(body))}
}
