package node_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/jwk"
	"synod/internal/node/logfmt"
)

// planted are secrets by name.
type planted map[string][]byte

// wantAbsent looks for the secrets in a text: as they are, in hexadecimal and in base64.
func (p planted) wantAbsent(t *testing.T, where string, text []byte) {
	t.Helper()
	lower := bytes.ToLower(text)
	for name, secret := range p {
		if len(secret) < 16 {
			t.Fatalf("the secret %q is too short to be found by it", name)
		}
		if at := bytes.Index(text, secret); at >= 0 {
			t.Errorf("%s has the %s, at byte %d", where, name, at)
		}
		if at := bytes.Index(lower, []byte(hex.EncodeToString(secret))); at >= 0 {
			t.Errorf("%s has the %s in hexadecimal, at byte %d", where, name, at)
		}
		for _, form := range base64Forms(secret) {
			if at := bytes.Index(text, []byte(form)); at >= 0 {
				t.Errorf("%s has the %s in base64, at byte %d", where, name, at)
			}
		}
	}
}

// base64Forms are the texts that every longer base64 with the secret contains: it can begin at
// each of the three bytes that four characters stand for.
func base64Forms(secret []byte) (forms []string) {
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for before := range 3 {
			text := encoding.EncodeToString(append(make([]byte, before), secret...))
			forms = append(forms, text[(before*8+5)/6:(before+len(secret))*8/6])
		}
	}
	return forms
}

func TestBase64FormsFindASecretAtAnyOffset(t *testing.T) {
	t.Parallel()
	p, secret := planted{}, []byte("sixteen or more bytes")
	for before := range 4 {
		text := base64.StdEncoding.EncodeToString([]byte(strings.Repeat("?", before) + string(secret) + "tail"))
		found := false
		for _, form := range base64Forms(secret) {
			found = found || strings.Contains(text, form)
		}
		if !found {
			t.Errorf("not found after %d bytes", before)
		}
	}
	p.wantAbsent(t, "nothing", nil)
}

// ask sends a request, and looks at the response if it is an error. Errors end up in other logs.
func (p planted) ask(s *service, method, path, body string, header ...string) {
	s.t.Helper()
	a := s.request(s.nodes[0], method, path, body, header...)
	if a.status < 400 {
		s.t.Errorf("%s %.40s: status %d, want an error", method, path, a.status)
	}
	p.wantAbsent(s.t.(*testing.T), fmt.Sprintf("the response to %s %.40s (%d)", method, path, a.status), []byte(a.body))
}

// TestPlantedSecretsAppearInNoLogResponseOrFile runs a service through its life, with faults, and looks for its secrets in
// everything that others can read: logs, errors, responses without authentication, and files.
func TestPlantedSecretsAppearInNoLogResponseOrFile(t *testing.T) {
	t.Parallel()
	const password = "correct-horse-battery-staple"
	token := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"ES256","kid":"none"}`)) + "." +
		base64.RawURLEncoding.EncodeToString([]byte(`{"iss":"https://issuer.example","exp":99999999999,"secret":"claim-of-a-token"}`)) + "." + strings.Repeat("c2ln", 22)
	p := planted{
		"private record": []byte("the patient has a rare disease"), "password": []byte(password),
		"token": []byte(token), "claim": []byte("claim-of-a-token"),
	}
	s := newService(t)
	s.app, s.level = logapp.New(), logfmt.LevelTrace
	s.launch(s.startCommand(), nil)
	s.open()
	for i, m := range append(s.members, s.user) {
		key, err := m.Key.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		p[fmt.Sprintf("key of participant %d", i)] = key
	}
	for i, text := range s.shares {
		key, err := jwk.ReadRSAPrivate(text)
		if err != nil {
			t.Fatal(err)
		}
		p[fmt.Sprintf("decryption key of member %d", i)] = key.D.Bytes()
	}
	keep := func(s *service, when string) {
		for name, secret := range s.Secrets() {
			p[name+" "+when] = secret
		}
		for i := range s.members {
			share, err := s.decryptedShare(i)
			if err != nil {
				t.Fatal(err)
			}
			p[fmt.Sprintf("share of member %d %s", i, when)] = share
		}
	}
	s.record(1, string(p["private record"]))
	keep(s, "at first")
	s.pass(client.Action{Name: "trigger_ledger_rekey"})
	s.record(2, string(p["private record"]))
	keep(s, "after the rekey")

	// Requests that fail, and have secrets in each of their parts. An error quotes the one value that
	// it is about, so no secret is in the place of an identifier.
	record, err := json.Marshal(object{"id": "no number", "msg": string(p["private record"])})
	if err != nil {
		t.Fatal(err)
	}
	p.ask(s, "POST", "/app/log/private", string(record), "content-type", "application/json")
	p.ask(s, "POST", "/app/log/private", string(p["private record"]), "content-type", "application/json")
	p.ask(s, "POST", "/app/log/private", string(record), "content-type", password)
	p.ask(s, "GET", "/app/log/private?id=none&password="+password, "")
	p.ask(s, "GET", "/app/none?password="+password, "")
	p.ask(s, "GET", "/node/state/none?password="+password, "")
	p.ask(s, "DELETE", "/node/state?password="+password, "")
	p.ask(s, "GET", "/gov/service/info?api-version=none&password="+password, "")
	for _, header := range []string{"Bearer " + token, "Bearer " + password, "Basic " + base64.StdEncoding.EncodeToString([]byte("alice:"+password)), password} {
		p.ask(s, "GET", "/gov/none", "", "authorization", header, "cookie", "session="+password)
		p.ask(s, "POST", "/gov/members/proposals:create?api-version=2024-07-01", password, "authorization", header, "content-type", "application/cose")
	}

	// A recovery, with a share of another member first.
	wrong := p["share of member 1 at first"]
	next := s.recover(false)
	next.governed()
	if _, err := next.member(0).SubmitShare(t.Context(), wrong); err == nil {
		t.Error("a share was accepted before the service waits for shares")
	} else {
		p.wantAbsent(t, "the response to a share", []byte(err.Error()))
	}
	next.reopen()
	next.record(3, string(p["private record"]))
	keep(next, "after the recovery")
	p.wantSilent(t, next)
	if err := next.stop(); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*service{s, next} {
		p.wantAbsent(t, "the log", []byte(s.nodes[0].said.String()))
		p.wantCleanFiles(t, s.dir)
	}
}

// wantSilent asks for everything under /node and /gov that anybody can read.
func (p planted) wantSilent(t *testing.T, s *service) {
	t.Helper()
	asked := 0
	for _, api := range []string{"/node", "/gov"} {
		var list struct {
			Paths map[string]map[string]json.RawMessage
		}
		a := s.request(s.nodes[0], "GET", api+"/api?api-version=2024-07-01", "")
		if err := json.Unmarshal([]byte(a.body), &list); err != nil {
			t.Fatalf("%s/api: %d %v", api, a.status, err)
		}
		for path, methods := range list.Paths {
			if _, ok := methods["get"]; !ok || strings.Contains(path, "{") {
				continue
			}
			a := s.request(s.nodes[0], "GET", api+strings.TrimPrefix(path, api)+"?api-version=2024-07-01", "")
			p.wantAbsent(t, "GET "+path, []byte(a.body))
			if a.status == 200 {
				asked++
			}
		}
	}
	if asked < 20 {
		t.Errorf("only %d addresses responded", asked)
	}
}

// wantCleanFiles looks at the ledger, the snapshots and all other files of a node. What tests
// themselves wrote has no secrets.
func (p planted) wantCleanFiles(t *testing.T, dir string) {
	t.Helper()
	found := map[string]int{}
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(name) //nolint:gosec // the test's own directory
		found[filepath.Base(filepath.Dir(name))]++
		p.wantAbsent(t, name, text)
		if block, _ := pem.Decode(text); block != nil && strings.Contains(block.Type, "PRIVATE") {
			t.Errorf("%s is a private key", name)
		}
		return err
	})
	if err != nil || found["ledger"] == 0 {
		t.Errorf("got %v, %v, want files of the ledger among them", maps.Clone(found), err)
	}
}
