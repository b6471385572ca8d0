//go:build linux

package local

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/base/oldest"
	"synod/internal/base/sha256hex"
	"synod/internal/lab/testkit"
	"synod/internal/node/config"
	"synod/internal/seat"
)

func newMachine(t *testing.T, virtual bool) *Machine {
	t.Helper()
	dir := t.TempDir()
	addresses := testkit.Must(NewAddresses("node.example:8000", "", ""))
	return &Machine{Dir: dir, Binary: filepath.Join(dir, "installed"), Virtual: virtual, Addresses: addresses, LogLevel: "info", Output: io.Discard}
}

// install replaces the installed binary by a script that writes its name, and returns its SHA-256.
func install(t *testing.T, m *Machine, name string) string {
	t.Helper()
	return installRelease(t, m, name, "synod-"+oldest.Release)
}

func installRelease(t *testing.T, m *Machine, name, version string) string {
	t.Helper()
	script := []byte("#!/bin/sh\n[ $1 != --version ] || exec echo CCF host: " + version + "\necho " + name + " > ran\n")
	testkit.NoError(t, os.WriteFile(m.Binary+".new", script, 0o700)) //nolint:gosec // a program
	testkit.NoError(t, os.Rename(m.Binary+".new", m.Binary))
	return sha256hex.Sum(script)
}

// ran starts a node as a host would, and returns the name of the script that has run.
func ran(t *testing.T, m *Machine, allowed ...string) string {
	t.Helper()
	dir := t.TempDir()
	p, err := m.Start(seat.Launch{Dir: dir, Command: object{}, Code: testkit.Must(m.Code(allowed))})
	if err != nil {
		return err.Error()
	}
	<-p.Done()
	return strings.TrimSpace(string(testkit.Must(os.ReadFile(filepath.Join(dir, "ran")))))
}

func want(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAVirtualNodeRunsOnlyTheCodeThatMembersAllow(t *testing.T) {
	m := newMachine(t, true)
	old := install(t, m, "old")
	want(t, ran(t, m, old), "old")
	for _, name := range []string{"a", "b", "c", "d"} {
		install(t, m, name)
		want(t, ran(t, m, old), "old")
	}
	next := install(t, m, "next")
	want(t, ran(t, m, old, next), "next")
	want(t, ran(t, m, old), "old")

	testkit.NoError(t, os.WriteFile(filepath.Join(m.Dir, codeDir, old), []byte("#!/bin/sh\necho changed > ran\n"), 0o700)) //nolint:gosec // a program
	want(t, ran(t, m, old), "any more")
	want(t, ran(t, m, old), "next")
}

// In a TEE, the host writes the seat's directory, and can also claim that anything is allowed.
func TestANodeInATEERunsNothingFromTheSeatsDirectory(t *testing.T) {
	m := newMachine(t, true)
	planted := install(t, m, "planted")
	want(t, ran(t, m, planted), "planted")
	m.Virtual = false
	install(t, m, "measured")
	sealScript(t, m)
	install(t, m, "overwritten")
	want(t, ran(t, m, planted), "measured")
	text := testkit.Must(m.config(seat.Launch{CertificateDays: 1, Command: object{"type": "Join", "join": object{"target_rpc_address": "a:1"}}}))
	if !testkit.Must(config.Parse(text)).Attestation.RequireHardware {
		t.Error("the node would start without a TEE")
	}
}

func TestSettingsCannotUndoTheSeats(t *testing.T) {
	for text, wanted := range map[string]string{
		"\ufeff{\"ledger\": {\"chunk_size\": \"1MB\"}}\r\n":                  "",
		`{"node_certificate": {"subject_alt_names": ["dNSName:b.example"]}}`: "",
		`{"ledger": {"directory": "/elsewhere"}}`:                            "the seat sets ledger.directory itself",
		`{"attestation": {"require_hardware": false}}`:                       "the seat sets attestation.require_hardware itself",
		`{"command": {"start": {}}}`:                                         "the seat sets command itself",
		`{"network": null}`:                                                  "the seat sets network itself",
		`{"ledger": {"chunk_sise": "1MB"}}`:                                  "chunk_sise",
		`{"ledger": {}, "ledger": {}}`:                                       "ledger",
		`[]`:                                                                 "want a JSON object",
	} {
		m := newMachine(t, false)
		var err error
		m.Settings, err = ParseSettings([]byte(text))
		if err == nil {
			err = m.Check()
		}
		if (err == nil) != (wanted == "") || (err != nil && !strings.Contains(err.Error(), wanted)) {
			t.Errorf("%s: got %v, want %q", text, err, wanted)
		}
	}
}

func TestAddresses(t *testing.T) {
	for clients, wanted := range map[string]string{
		"node.example:8000":  "node.example:8001 0.0.0.0 https://127.0.0.1:8000",
		"127.0.0.2:443":      "127.0.0.2:444 127.0.0.2 https://127.0.0.2:443",
		"[2001:db8::1]:8000": "[2001:db8::1]:8001 :: https://[::1]:8000",
		"node.example":       "want HOST:PORT", "0.0.0.0:8000": "want HOST:PORT", ":8000": "want HOST:PORT", "a:0": "want HOST:PORT",
		"a:65535": "want HOST:PORT", "a/b:80": "want HOST:PORT", "https://a:80": "want HOST:PORT",
	} {
		a, err := NewAddresses(clients, "", "")
		if err != nil {
			want(t, err.Error(), wanted)
			continue
		}
		want(t, a.Nodes+" "+a.Bind.String()+" "+a.OwnURL(), wanted)
	}
}
