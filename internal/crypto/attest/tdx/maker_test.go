package tdx

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// maker is what Intel is to real CPUs. It signs recorded quotes and collateral again, so
// that tests can change them.
type maker struct {
	t     *testing.T
	date  time.Time
	certs map[string]*x509.Certificate // by common name
	keys  map[string]*ecdsa.PrivateKey
}

const (
	rootName     = "Intel SGX Root CA"
	platformName = "Intel SGX PCK Platform CA"
	cpuName      = "Intel SGX PCK Certificate"
	signerName   = "Intel SGX TCB Signing"
)

func newMaker(t *testing.T) *maker {
	t.Helper()
	m := &maker{t: t, date: time.Date(2023, 7, 1, 0, 0, 0, 0, time.UTC), certs: map[string]*x509.Certificate{}, keys: map[string]*ecdsa.PrivateKey{}}
	m.issue(rootName, rootName, nil)
	m.issue(platformName, rootName, nil)
	m.issue(signerName, rootName, nil)
	// The CPU's certificate names its family and firmware in extensions.
	quote, err := parse(file(t, "google-tdx_prod_quote_SPR_E4.dat"))
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(quote.GetSignedData().GetCertificationData().GetQeReportCertificationData().GetPckCertificateChainData().GetPckCertChain())
	real, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	m.issue(cpuName, platformName, real.Extensions)
	return m
}

func (m *maker) issue(name, issuer string, extensions []pkix.Extension) {
	m.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		m.t.Fatal(err)
	}
	m.keys[name] = key
	c := &x509.Certificate{
		SerialNumber: big.NewInt(int64(len(m.keys))), Subject: pkix.Name{CommonName: name}, ExtraExtensions: extensions,
		NotBefore: m.date.AddDate(-1, 0, 0), NotAfter: m.date.AddDate(5, 0, 0),
	}
	if extensions == nil {
		c.BasicConstraintsValid, c.IsCA, c.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
		c.CRLDistributionPoints = []string{"https://certificates.trustedservices.intel.com/IntelSGXRootCA.der"} // served from Collateral
	}
	parent := m.certs[issuer]
	if parent == nil {
		parent = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), m.keys[issuer])
	if err != nil {
		m.t.Fatal(err)
	}
	if m.certs[name], err = x509.ParseCertificate(der); err != nil {
		m.t.Fatal(err)
	}
}

func (m *maker) pem(names ...string) []byte {
	var all []byte
	for _, name := range names {
		all = append(all, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.certs[name].Raw})...)
	}
	return all
}

// sign returns r and s, 32 bytes each.
func (m *maker) sign(key *ecdsa.PrivateKey, b []byte) []byte {
	m.t.Helper()
	sum := sha256.Sum256(b)
	r, s, err := ecdsa.Sign(rand.Reader, key, sum[:])
	if err != nil {
		m.t.Fatal(err)
	}
	return append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)
}

// quote signs header and body of the recorded quote, after change.
func (m *maker) quote(change func(signed []byte)) []byte {
	m.t.Helper()
	const signed, key, enclave = 632, 64, 384
	recorded := file(m.t, "google-tdx_prod_quote_SPR_E4.dat")
	b := bytes.Clone(recorded[:signed])
	change(b)
	attestation, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		m.t.Fatal(err)
	}
	public, err := attestation.PublicKey.Bytes()
	if err != nil {
		m.t.Fatal(err)
	}
	public = public[1:]
	// The quoting enclave's report binds the key; the CPU's key signs the report.
	report := bytes.Clone(recorded[signed+4+64+key+6:][:enclave])
	sum := sha256.Sum256(public)
	copy(report[enclave-64:], append(sum[:], make([]byte, 32)...))
	chain := m.pem(cpuName, platformName, rootName)
	le := binary.LittleEndian
	certification := append(bytes.Clone(report), m.sign(m.keys[cpuName], report)...)
	certification = le.AppendUint16(certification, 0) // no authentication data
	certification = le.AppendUint32(le.AppendUint16(certification, 5), uint32(len(chain)))
	certification = append(certification, chain...)
	rest := append(m.sign(attestation, b), public...)
	rest = le.AppendUint32(le.AppendUint16(rest, 6), uint32(len(certification)))
	rest = append(rest, certification...)
	return append(le.AppendUint32(b, uint32(len(rest))), rest...)
}

// response signs the member of a recorded response, after change.
func (m *maker) response(name, member string, change func(string) string) Response {
	m.t.Helper()
	var body map[string]json.RawMessage
	if err := json.Unmarshal(file(m.t, name), &body); err != nil {
		m.t.Fatal(err)
	}
	text := change(string(body[member]))
	signed := fmt.Sprintf(`{%q:%s,"signature":"%x"}`, member, text, m.sign(m.keys[signerName], []byte(text)))
	return Response{Body: []byte(signed), IssuerChain: url.QueryEscape(string(m.pem(signerName, rootName)))}
}

func (m *maker) list(issuer string, revoked ...string) []byte {
	m.t.Helper()
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: m.date.AddDate(0, 0, -1), NextUpdate: m.date.AddDate(0, 1, 0)}
	for _, name := range revoked {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: m.certs[name].SerialNumber, RevocationTime: m.date})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, m.certs[issuer], m.keys[issuer])
	if err != nil {
		m.t.Fatal(err)
	}
	return der
}

// TestUpToDate has quotes and collateral of a maker of our own. No recorded quote is of firmware
// that the recorded collateral has as up to date.
func TestUpToDate(t *testing.T) {
	m := newMaker(t)
	roots := x509.NewCertPool()
	roots.AddCert(m.certs[rootName])
	levels := regexp.MustCompile(`"(svn|pcesvn)":[0-9]+`)
	anyLevel := func(text string) string { return levels.ReplaceAllString(text, `"$1":0`) }
	same := func(text string) string { return text }
	unchanged := func([]byte) {}
	const body = 48
	for _, tc := range []struct {
		name    string
		quote   func([]byte)
		tcbInfo func(string) string
		revoked [2]string // by the root, by the platform's CA
		want    string
	}{
		{"good", unchanged, anyLevel, [2]string{}, ""},
		{"old firmware", unchanged, same, [2]string{}, "no matching TCB level found"},
		{"status", unchanged, func(s string) string { return strings.ReplaceAll(anyLevel(s), `"UpToDate"`, `"OutOfDate"`) }, [2]string{}, `TCB Status is not "UpToDate"`},
		{"CPU revoked", unchanged, anyLevel, [2]string{"", cpuName}, "PCK Leaf certificate in PCK certificate chain was revoked"},
		{"CA revoked", unchanged, anyLevel, [2]string{platformName, ""}, "intermediate certificate in PCK certificate chain was revoked"},
		{"debugging", func(b []byte) { b[body+120] = 1 }, anyLevel, [2]string{}, "the guest's attributes allow debugging"},
		{"migration", func(b []byte) { b[body+123] = 1 << 5 }, anyLevel, [2]string{}, "the guest's attributes allow migration"},
		{"module of another maker", func(b []byte) { b[body+64] = 1 }, anyLevel, [2]string{}, "the TDX module is not Intel's production module"},
	} {
		lists := [2][]string{}
		for i, name := range tc.revoked {
			if name != "" {
				lists[i] = []string{name}
			}
		}
		c := Collateral{
			TCBInfo:    m.response("google-sample_tcbInfo_response", "tcbInfo", tc.tcbInfo),
			QEIdentity: m.response("google-sample_qeIdentity_response", "enclaveIdentity", same),
			PCKCRL:     Response{m.list(platformName, lists[1]...), url.QueryEscape(string(m.pem(platformName, rootName)))},
			RootCRL:    Response{Body: m.list(rootName, lists[0]...)},
		}
		q := attest.Quote{Format: attest.FormatTDX, Evidence: m.quote(tc.quote)}
		data, nonce := reportData(q.Evidence)
		v := attest.Verifier{Now: func() time.Time { return m.date }, Nonce: nonce, Others: []attest.Other{Verifier{[]Collateral{c}, roots}}}
		claims, err := v.Verify(q, data)
		if tc.want != "" {
			if !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s: %v, want %s", tc.name, err, tc.want)
			}
			continue
		}
		if err != nil || !claims.TDX.UpToDate {
			t.Fatalf("%s: got %+v, %v, want a TCB that is up to date", tc.name, claims, err)
		}
		v.Policy = &attest.Policy{TDX: attest.CodePolicy{HostData: []string{strings.Repeat("0", 64)}, Measurements: []string{fmt.Sprintf("%x", claims.Measurement)}}}
		if _, err := v.Verify(q, data); err != nil {
			t.Errorf("by its own policy: %v", err)
		}
		v.Others = []attest.Other{Verifier{}}
		if steps := v.Explain(q, data); !errors.Is(steps[len(steps)-1].Err, attest.ErrInvalid) || steps[len(steps)-1].Check != snp.CheckSignature {
			t.Errorf("by Intel's root: %v", steps)
		}
	}
}
