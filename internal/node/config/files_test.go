package config

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReadStartFiles(t *testing.T) {
	dir := t.TempDir()
	s := Start{
		ConstitutionFiles: []string{write(t, dir, "a.js", "a"), write(t, dir, "b.js", "b\n"), write(t, dir, "c.js", "c")},
		Members: []MemberFiles{
			{CertificateFile: write(t, dir, "m.pem", "cert"), EncryptionKeyFile: write(t, dir, "k.pem", "key"), RecoveryRole: RoleOwner},
			{CertificateFile: write(t, dir, "n.pem", "cert2"), DataFile: write(t, dir, "d.json", ` {"a":1}`), RecoveryRole: RoleOwner},
		},
	}
	text, err := s.ReadConstitution()
	if err != nil || text != "a\nb\n\nc" {
		t.Errorf("constitution %q, %v", text, err)
	}
	members, err := s.ReadMembers()
	if err != nil {
		t.Fatal(err)
	}
	if m := members[0]; string(m.Certificate) != "cert" || string(m.EncryptionKey) != "key" || m.Data != nil || m.RecoveryRole != RoleOwner {
		t.Errorf("got %+v, want a recovery owner with certificate and key, and no data", m)
	}
	if m := members[1]; m.EncryptionKey != nil || m.RecoveryRole != "" || string(m.Data) != ` {"a":1}` {
		t.Errorf("got %+v, want a member with data, and no key or recovery role", m)
	}
	s.Members[1].DataFile = write(t, dir, "bad.json", `{"a":1,"a":2}`)
	if _, err := s.ReadMembers(); err == nil || !strings.Contains(err.Error(), "data of member 1") {
		t.Errorf("bad member data: %v", err)
	}
	s.ConstitutionFiles = append(s.ConstitutionFiles, filepath.Join(dir, "none"))
	if _, err := s.ReadConstitution(); err == nil {
		t.Error("missing constitution file accepted")
	}
}

// What is read of members goes into the public ledger: no private key may be in it.
func TestPrivateKeysAreLeftOut(t *testing.T) {
	block := func(kind string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: make([]byte, 60)}))
	}
	dir, cert, key := t.TempDir(), block("CERTIFICATE"), block("EC PRIVATE KEY")
	both, alone := write(t, dir, "both.pem", cert+key), write(t, dir, "alone.pem", key)
	members, err := (&Start{Members: []MemberFiles{{CertificateFile: both, EncryptionKeyFile: both}}}).ReadMembers()
	if err != nil || string(members[0].Certificate) != cert || string(members[0].EncryptionKey) != cert {
		t.Errorf("got %s, %v, want %s as certificate and as key", members, err, cert)
	}
	previous, err := (&Recover{PreviousServiceIdentityFile: both}).ReadPreviousIdentity()
	if err != nil || string(previous) != cert {
		t.Errorf("got %s, %v, want %v", previous, err, cert)
	}
	if _, err := (&Start{Members: []MemberFiles{{CertificateFile: alone}}}).ReadMembers(); err == nil || !strings.Contains(err.Error(), "alone.pem holds only a private key") {
		t.Errorf("a private key alone: %v", err)
	}
}

func TestRecoveryThresholdFollowsTheMembersRoles(t *testing.T) {
	participant := MemberFiles{EncryptionKeyFile: "k"}
	owner := MemberFiles{EncryptionKeyFile: "k", RecoveryRole: RoleOwner}
	none := MemberFiles{EncryptionKeyFile: "k", RecoveryRole: RoleNonParticipant}
	keyless := MemberFiles{}
	for name, tc := range map[string]struct {
		members []MemberFiles
		written int64
		want    int // -1: error
	}{
		"none":             {nil, 0, 0},
		"all participants": {[]MemberFiles{participant, participant, keyless, none}, 0, 2},
		"written":          {[]MemberFiles{participant, participant}, 1, 1},
		"too many":         {[]MemberFiles{participant, owner}, 2, -1},
		"only owners":      {[]MemberFiles{owner, owner}, 0, 1},
		"owners, 1":        {[]MemberFiles{owner}, 1, 1},
		"owners, 2":        {[]MemberFiles{owner, owner}, 2, -1},
		"nobody":           {[]MemberFiles{keyless}, 1, -1},
	} {
		t.Run(name, func(t *testing.T) {
			s := Start{Members: tc.members, ServiceConfiguration: ServiceConfiguration{RecoveryThreshold: tc.written}}
			got, err := s.RecoveryThreshold()
			if err != nil {
				got = -1
			}
			if got != tc.want {
				t.Errorf("got %d (%v), want %d", got, err, tc.want)
			}
		})
	}
}

func TestSplitAddressAcceptsOnlyValidHostsAndPorts(t *testing.T) {
	for address, want := range map[string]string{
		"127.0.0.1:80":      "127.0.0.1 80",
		"host":              "host 0",
		"invalid:8000":      "invalid 8000",
		"[::1]:9":           "::1 9",
		"[::ffff:7f00:1]:0": "::ffff:7f00:1 0",
		"[::1]":             "::1 0",
		":80":               "",
		"host:x":            "",
		"host:-1":           "",
		"[::1:80":           "",
		"a b:1":             "",
	} {
		host, port, err := SplitAddress(address)
		got := host + " " + port
		if err != nil {
			got = ""
		}
		if got != want {
			t.Errorf("%s: got %q, want %q (%v)", address, got, want, err)
		}
	}
}
