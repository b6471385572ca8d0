package tdx_test

import (
	"bytes"
	"cmp"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/lab/testkit"
)

var (
	root = sync.OnceValue(func() *simulated.Root { return testkit.Must(simulated.NewRoot()) })
	cpu  = sync.OnceValue(func() *simulated.TDXCPU { return testkit.Must(root().NewTDXCPU()) })

	guest = simulated.TD{MRTD: [48]byte{1}, RTMR: [4][48]byte{{2}, {3}, {4}, {5}}, ConfigID: [48]byte{6}}
	key   = attest.ReportData{7}
)

func trusting() attest.Verifier { return attest.Verifier{SNP: snp.Verifier{Roots: root()}} }

// machine is a simulated one with what differs from a good one.
type machine struct {
	version       int
	extended      bool
	body, enclave map[int]byte
	says          simulated.Collateral
	from, to      string // in the collateral, before it is signed
	want          string
}

func (m machine) evidence() attest.Quote {
	td := guest
	td.Version, td.Extended = m.version, m.extended
	quote := testkit.Must(cpu().EditedQuote(td, [64]byte{7}, func(body, enclave []byte) {
		for at, b := range m.body {
			body[at] = b
		}
		for at, b := range m.enclave {
			enclave[at] = b
		}
	}))
	c := testkit.Must(cpu().EditedCollateral(m.says, func(text string) string { return strings.Replace(text, m.from, m.to, 1) }))
	return attest.Quote{Format: attest.FormatTDX, Evidence: quote, Endorsements: c.Encode()}
}

// machines have valid signatures. No recorded quote is of firmware that the recorded collateral has
// as up to date.
var machines = map[string]machine{
	"good":                     {},
	"version 5":                {version: 5},
	"newer firmware":           {body: map[int]byte{0: 9, 2: 9}, enclave: map[int]byte{258: 9}},
	"module of TDX 1.0":        {body: map[int]byte{1: 0}},
	"module with own levels":   {from: `[{"svn":5}`, to: `[{"svn":99}`},
	"old module of TDX 1.0":    {body: map[int]byte{0: 4, 1: 0}, want: "no matching TCB level found: the CPU's firmware"},
	"old module":               {body: map[int]byte{0: 5}, want: "the TDX module (TDX_01, version 5) has the TCB status OutOfDate"},
	"older module":             {body: map[int]byte{0: 4}, want: "no matching TCB level found: the TDX module"},
	"updated after the start":  {version: 5, body: map[int]byte{0: 5}, want: "the TDX module (TDX_01, version 5) has the TCB status OutOfDate"},
	"lowered after the start":  {version: 5, body: map[int]byte{584: 5}, want: "the TDX module (TDX_01, version 5) has the TCB status OutOfDate"},
	"unknown module":           {body: map[int]byte{1: 0x1a}, want: "does not list the TDX module TDX_1A"},
	"module of another maker":  {body: map[int]byte{64: 1}, want: "not Intel's production module"},
	"module under debug":       {body: map[int]byte{112: 1}, want: "not Intel's production module"},
	"other listed module":      {from: `"TDX_01","mrsigner":"0`, to: `"TDX_01","mrsigner":"1`, want: "not the one in Intel's collateral"},
	"old microcode":            {body: map[int]byte{2: 2}, want: "the CPU's firmware has the TCB status OutOfDate"},
	"old component":            {from: `{"svn":3}],"pcesvn"`, to: `{"svn":4}],"pcesvn"`, want: "the CPU's firmware has the TCB status OutOfDate"},
	"old PCE":                  {from: `"pcesvn":13`, to: `"pcesvn":14`, want: "the CPU's firmware has the TCB status OutOfDate"},
	"level without components": {from: `"tdxtcbcomponents"`, to: `"other"`, want: "the CPU's firmware has the TCB status OutOfDate"},
	"needs configuration":      {says: simulated.Collateral{Status: "ConfigurationNeeded"}, want: "TCB status ConfigurationNeeded"},
	"needs hardening":          {says: simulated.Collateral{Status: "SWHardeningNeeded"}, want: "TCB status SWHardeningNeeded"},
	"other family":             {from: simulated.Family, to: "50806f000000", want: "the collateral is for family 50806f000000"},
	"other PCE":                {from: `"pceId":"0000"`, to: `"pceId":"0001"`, want: "and PCE 0001"},
	"collateral of SGX":        {from: `"id":"TDX"`, to: `"id":"SGX"`, want: "tcbInfo is for SGX"},
	"identity of SGX":          {from: `"TD_QE"`, to: `"QE"`, want: "enclaveIdentity is for QE"},
	"old enclave":              {enclave: map[int]byte{258: 3}, want: "the quoting enclave (version 3) has the TCB status OutOfDate"},
	"foreign enclave":          {enclave: map[int]byte{128: 0}, want: "not Intel's production enclave"},
	"other product":            {enclave: map[int]byte{256: 1}, want: "not Intel's production enclave"},
	"enclave under debug":      {enclave: map[int]byte{48: 0x17}, want: "not Intel's production enclave"},
	"other features":           {enclave: map[int]byte{16: 1}, want: "not Intel's production enclave"},
	"unbound key":              {enclave: map[int]byte{320: 0, 321: 0, 322: 0, 323: 0}, want: "does not bind the attestation key"},
	"more than the key":        {enclave: map[int]byte{383: 1}, want: "does not bind the attestation key"},
	"CPU revoked":              {says: simulated.Collateral{Revoked: true}, want: "the certificate Intel SGX PCK Certificate (serial"},
	"issuer revoked":           {says: simulated.Collateral{IssuerRevoked: true}, want: "the certificate Intel SGX PCK Platform CA (serial"},
	"signer revoked":           {says: simulated.Collateral{SignerRevoked: true}, want: "the certificate Intel SGX TCB Signing (serial"},
	"expired":                  {says: simulated.Collateral{Issued: time.Now().AddDate(0, 0, -31)}, want: "the collateral has expired"},
	"without an end":           {from: `"nextUpdate"`, to: `"other"`, want: "the collateral has expired"},
	"debugging":                {body: map[int]byte{120: 1}, want: "allow debugging"},
	"profiling":                {body: map[int]byte{120: 1 << 5}, want: "allow debugging"},
	"migration":                {body: map[int]byte{123: 1 << 5}, want: "allow migration"},
	"unknown attribute":        {body: map[int]byte{124: 1}, want: "the unknown bits 0x100000000"},
	"harmless attributes":      {body: map[int]byte{123: 0xd8, 127: 0x80}},
	"service TD":               {version: 5, body: map[int]byte{647: 1}, want: "a service TD is bound"},

	"extended":               {version: 5, extended: true},
	"extended, with an ID":   {version: 5, extended: true, body: map[int]byte{649: 1, 680: 1}},
	"extended, lowered":      {version: 5, extended: true, body: map[int]byte{584: 5}, want: "the TDX module (TDX_01, version 5) has the TCB status OutOfDate"},
	"extended, service TD":   {version: 5, extended: true, body: map[int]byte{647: 1}, want: "a service TD is bound"},
	"extended, partitioned":  {version: 5, extended: true, body: map[int]byte{648: 1}, want: "nested in a partitioned TD"},
	"extended, with devices": {version: 5, extended: true, body: map[int]byte{681: 1}, want: "has devices or the history of a service TD"},
	"extended, with history": {version: 5, extended: true, body: map[int]byte{884: 1}, want: "has devices or the history of a service TD"},
}

func TestOnlyGoodMachinesAreUpToDate(t *testing.T) {
	want := &attest.TDX{MRTD: guest.MRTD, RTMR: guest.RTMR}
	for name, m := range machines {
		claims, err := trusting().Verify(m.evidence(), key)
		switch {
		case m.want != "":
			if !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), m.want) {
				t.Errorf("%s: %v, want %s", name, err, m.want)
			}
		case err != nil:
			t.Errorf("%s: %v", name, err)
		case !claims.TDX.UpToDate || claims.TDX.Evaluation != 18 || claims.TDX.Family != simulated.Family ||
			!bytes.Equal(claims.Measurement, want.Measurement()) || claims.HostData != [32]byte{6}:
			t.Errorf("%s: got %+v, want the guest's registers, up to date", name, claims.TDX)
		}
	}
	if _, err := attest.Verify(machine{}.evidence(), key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "Intel's root") {
		t.Errorf("without the simulated root: %v", err)
	}
}

// TestForeignEnclaveIsRefusedWithoutCollateral: a real CPU signs the report of any enclave.
func TestForeignEnclaveIsRefusedWithoutCollateral(t *testing.T) {
	for _, name := range []string{"foreign enclave", "other product", "enclave under debug"} {
		q := machines[name].evidence()
		q.Endorsements = nil
		if _, err := trusting().Verify(q, key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), machines[name].want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestHostCannotChooseThePartsOfCollateral(t *testing.T) {
	foreign := testkit.Must(testkit.Must(testkit.Must(simulated.NewRoot()).NewTDXCPU()).Collateral(simulated.Collateral{}))
	old := testkit.Must(cpu().Collateral(simulated.Collateral{Issued: time.Now().AddDate(0, 0, -40)}))
	_, issuers := cpu().IssuerChains()
	for name, tc := range map[string]struct {
		change func(*tdx.Collateral)
		want   string
	}{
		"no lists": {func(c *tdx.Collateral) { c.PCKCRL, c.RootCRL = nil, nil }, "with all five parts"},
		"foreign signer": {func(c *tdx.Collateral) {
			c.TCBInfo, c.QEIdentity, c.Signer = foreign.TCBInfo, foreign.QEIdentity, foreign.Signer
		}, `"Intel SGX TCB Signing" was not issued by`},
		"other signer":      {func(c *tdx.Collateral) { c.Signer = testkit.Must(firstCertificate(issuers)).Raw }, "may not sign collateral"},
		"foreign identity":  {func(c *tdx.Collateral) { c.QEIdentity = foreign.QEIdentity }, "enclaveIdentity was not signed by Intel"},
		"foreign list":      {func(c *tdx.Collateral) { c.PCKCRL = foreign.PCKCRL }, "Platform CA was not signed by it"},
		"foreign root list": {func(c *tdx.Collateral) { c.RootCRL = foreign.RootCRL }, "Root CA was not signed by it"},
		"old list":          {func(c *tdx.Collateral) { c.PCKCRL = old.PCKCRL }, "has expired"},
		"old root list":     {func(c *tdx.Collateral) { c.RootCRL = old.RootCRL }, "has expired"},
		"old identity":      {func(c *tdx.Collateral) { c.QEIdentity = old.QEIdentity }, "has expired"},
		"old tcbInfo":       {func(c *tdx.Collateral) { c.TCBInfo = old.TCBInfo }, "has expired"},
		"large":             {func(c *tdx.Collateral) { c.PCKCRL = make([]byte, tdx.CollateralMax) }, "more than 262144"},
	} {
		q := machine{}.evidence()
		c := testkit.Must(tdx.ParseCollateral(q.Endorsements))
		tc.change(c)
		q.Endorsements = c.Encode()
		for _, stored := range []bool{false, true} {
			v := trusting()
			v.Stored = stored
			if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s, stored %t: %v, want %s", name, stored, err, tc.want)
			}
		}
	}
}

// TestOldClockRevivesNoRevocationList: a node's clock is the host's, and only the two parts in
// JSON have an evaluation number.
func TestOldClockRevivesNoRevocationList(t *testing.T) {
	then := time.Now().AddDate(-1, 0, 0)
	old := testkit.Must(cpu().Collateral(simulated.Collateral{Issued: then}))
	for name, says := range map[string]simulated.Collateral{"CPU": {Revoked: true}, "issuer": {IssuerRevoked: true}} {
		q := machine{says: says}.evidence()
		c := testkit.Must(tdx.ParseCollateral(q.Endorsements))
		if says.Revoked {
			c.PCKCRL = old.PCKCRL
		} else {
			c.RootCRL = old.RootCRL
		}
		q.Endorsements = c.Encode()
		v := trusting()
		v.Now = at(then)
		if _, err := v.Verify(q, key); !errors.Is(err, tdx.ErrExpired) {
			t.Errorf("revoked %s: %v, want ErrExpired", name, err)
		}
	}
	v := trusting()
	v.Now = at(then)
	if _, err := v.Verify(machine{}.evidence(), key); err != nil {
		t.Errorf("all parts are newer than the clock: %v", err)
	}
}

func TestStoredEvidenceOutlivesItsCollateral(t *testing.T) {
	issued := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	q, v := machine{says: simulated.Collateral{Issued: issued}}.evidence(), trusting()
	if _, err := v.Verify(q, key); !errors.Is(err, tdx.ErrExpired) {
		t.Errorf("now: %v, want ErrExpired", err)
	}
	v.Stored = true
	if claims, err := v.Verify(q, key); err != nil || !claims.TDX.Expires.Equal(issued.AddDate(0, 0, 30)) {
		t.Errorf("stored: got %+v, %v, want an end after 30 days", claims.TDX, err)
	}
	v.Collateral = testkit.Must(cpu().Collateral(simulated.Collateral{Status: "OutOfDate"}))
	if _, err := v.Verify(q, key); !errors.Is(err, tdx.ErrRejected) {
		t.Errorf("with a user's newer collateral: %v, want ErrRejected", err)
	}
	v = trusting()
	v.Now = at(time.Date(2019, 1, 1, 0, 0, 0, 0, time.UTC))
	if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "is valid from 2020") {
		t.Errorf("before the certificates begin: %v", err)
	}
}

func TestPolicyJudgesCodeCollateralAndAttributes(t *testing.T) {
	good := testkit.Must(trusting().Verify(machine{}.evidence(), key))
	for name, tc := range map[string]struct {
		machine
		minimum uint32
		want    error
	}{
		"good":                {},
		"newer collateral":    {machine: machine{says: simulated.Collateral{Evaluation: 20}}, minimum: 19},
		"older collateral":    {minimum: 19, want: attest.ErrTCB},
		"one older part":      {machine: machine{from: `18,"miscselect"`, to: `17,"miscselect"`}, want: attest.ErrTCB},
		"other firmware":      {machine: machine{body: map[int]byte{183: 1}}, want: attest.ErrMeasurement},
		"other RTMR3":         {machine: machine{body: map[int]byte{519: 1}}, want: attest.ErrMeasurement},
		"other host data":     {machine: machine{body: map[int]byte{184: 1}}, want: attest.ErrHostData},
		"more than host data": {machine: machine{body: map[int]byte{231: 1}}, want: attest.ErrHostData},
		"exceptions":          {machine: machine{body: map[int]byte{123: 0}}, want: attest.ErrPlatformFlags},
		"another nonce":       {machine: machine{body: map[int]byte{583: 1}}, want: attest.ErrReportData},
	} {
		v := trusting()
		v.Policy = policyOf(good)
		v.Policy.TDX.MinimumEvaluation = cmp.Or(tc.minimum, 18)
		if _, err := v.Verify(tc.evidence(), key); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
	}
}

// FuzzSignedCollateral has any text under a valid signature, which FuzzCollateral never gets.
func FuzzSignedCollateral(f *testing.F) {
	f.Add(`"pcesvn":13`, `"pcesvn":14`)
	f.Add(`{"svn":0},`, ``)
	f.Fuzz(func(t *testing.T, from, to string) {
		if claims, err := trusting().Verify(machine{from: from, to: to}.evidence(), key); err == nil && !claims.TDX.UpToDate || err != nil && !errors.Is(err, attest.ErrInvalid) {
			t.Errorf("got %+v, %v, want a quote that is up to date, or ErrInvalid", claims.TDX, err)
		}
	})
}
