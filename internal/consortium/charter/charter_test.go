package charter

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"synod/internal/consortium/genesis"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

// ledgerCharter returns the charter for a request in the spelling of Azure's clients, and its only member's certificate.
func ledgerCharter(t testing.TB) (file []byte, certificate string) {
	t.Helper()
	alice, err := identity.NewMember("alice", identity.Secp384r1, time.Now())
	testkit.NoError(t, err)
	c, err := FromRequest(fmt.Appendf(nil, `{"properties": {"kind": "ledger", "ledgerType": "PUBLIC",
	  "certBasedSecurityPrincipals": [{"cert": %q, "ledgerRoleName": "administrator"}]}}`, strings.ReplaceAll(alice.CertPEM, "\n", "")), Options{})
	testkit.NoError(t, err)
	file, err = c.Encode()
	testkit.NoError(t, err)
	return file, alice.CertPEM
}

func TestRequestHasTheDefaultsOfTheManagementAPI(t *testing.T) {
	file, certificate := ledgerCharter(t)
	c, err := Parse(file)
	testkit.NoError(t, err)
	if len(c.Members) != 1 || c.Members[0].Certificate != certificate || !c.Operator.Share || c.LedgerSetup[0].String() != `set_ledger_type {"type":"Public"}` {
		t.Errorf("got %s, want a public ledger whose administrator is the member, and whose operator has the share", file)
	}
}

func TestParseRefusesWhatItWouldNotCompare(t *testing.T) {
	file, _ := ledgerCharter(t)
	for _, c := range [][3]string{
		{Format, "synod charter 2", "use the release that wrote it"},
		{`"recovery_threshold"`, `"recovery_treshold"`, "recovery_treshold"},
		{`"after_reboot"`, `"recovery_threshold": 2, "after_reboot"`, "recovery_threshold"},
		{`"people"`, `"later"`, "after_reboot"},
		{`"constitution": "`, `"constitution": "00`, "SHA-256"},
		{`"certificate"`, `"encryption_key": "key", "certificate"`, "encryption_key"},
		{`"after_reboot"`, `"code": {"format": "synod attestation policy 1"}, "after_reboot"`, "lists no allowed code"},
	} {
		_, err := Parse([]byte(strings.Replace(string(file), c[0], c[1], 1)))
		if err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("with %s: got %v, want %q", c[1], err, c[2])
		}
	}
}

func TestWithheldResponseIsNotAnEmptyOne(t *testing.T) {
	file, certificate := ledgerCharter(t)
	in := Input{Charter: file, ServiceCertificate: certificate}
	paths := Check(in).Need
	if len(paths) == 0 {
		t.Fatal("the check needs no response")
	}
	for _, withheld := range paths {
		_, err := Run(in, func(path string) (evidence.Response, error) {
			if path == withheld {
				return evidence.Response{Status: 503}, nil
			}
			return evidence.Response{Status: 200, Body: json.RawMessage("{}")}, nil
		})
		if err == nil || !strings.Contains(err.Error(), withheld) {
			t.Errorf("without %s: got %v, want an error that names it", withheld, err)
		}
	}
}

func TestSetupIsReadAsJavaScriptReadsIt(t *testing.T) {
	setup, rest := cutSetup(`a = [{"name": "set_ledger_type", "args": {"type": "Public"}, "Args": {"type": "Private"}}];`)
	if len(setup) != 1 || !strings.Contains(setup[0].String(), "Public") || rest != "a = [];" {
		t.Errorf("got %v in %q, want a public ledger", setup, rest)
	}
}

func TestKeysAreSpelledAsANodeStoresThem(t *testing.T) {
	_, certificate := ledgerCharter(t)
	_, key, err := identity.NewEncryptionKey()
	testkit.NoError(t, err)
	for name, saved := range map[string]func(string) string{
		"no last line end": strings.TrimSpace,
		"CRLF":             strings.NewReplacer("\n", "\r\n").Replace,
		"indented":         strings.NewReplacer("\n", "\n  ").Replace,
		"with a comment":   func(text string) string { return "from alice\n" + text },
	} {
		founder := genesis.Member{Certificate: saved(certificate), EncryptionKey: saved(key)}
		c, err := FromNetwork(genesis.Network{Founders: []genesis.Member{founder}}, "", Options{})
		testkit.NoError(t, err)
		if c.Members[0].Certificate != certificate || c.Members[0].EncryptionKey != key {
			t.Errorf("%s: got %+v, want the clean certificate and key", name, c.Members[0])
		}
	}
}
