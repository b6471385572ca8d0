//go:build e2e

package examples

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func notes(t *testing.T) string { return testkit.Repo("e2e", "examples", "testdata", "notes") }

func TestKitWorksInABrowser(t *testing.T) {
	tier.Search(t, "make long") // CI has TestKitRefusesReplays
	t.Parallel()
	checkSources(t, notes(t))
	s := start(t, notes(t))
	s.propose(t, "set_greeting", map[string]string{"text": "Hello"})
	var page struct{ URL string }
	harness.In(".").WithEnv(s.env()).StartSynod(t, &page, "app", "page", notes(t), "--listen", "127.0.0.1:0")
	s.runScript(t, "kit.mjs", page.URL)
}

// A signed request is valid only for its endpoint and service, for a short time, and once.
func TestKitRefusesReplays(t *testing.T) {
	s := start(t, notes(t))
	read := func(file string) []byte {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	idOf := func(file string) string {
		block, _ := pem.Decode(read(file))
		sum := sha256.Sum256(block.Bytes)
		return hex.EncodeToString(sum[:])
	}
	key, err := identity.ParseKeyPEM(read(s.Users[0] + "_privk.pem"))
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	sign := func(changes map[string]any) []byte {
		count++
		intent := map[string]any{"method": "POST", "path": "/app/notes", "service": idOf(s.ServiceCert), "at": time.Now().UnixMilli(), "nonce": fmt.Sprint(count)}
		maps.Copy(intent, changes)
		line, err := json.Marshal(intent)
		if err != nil {
			t.Fatal(err)
		}
		message, err := cose.SignUser(key, idOf(s.Users[0]+"_cert.pem"), cose.UserHeader{}, append(line, "\nnote"...))
		if err != nil {
			t.Fatal(err)
		}
		return message
	}
	expect := func(path string, message []byte, status int, text string) {
		t.Helper()
		got := s.call(t, "", http.MethodPost, path, message, "content-type", "application/cose")
		if got.Status != status || !strings.Contains(string(got.Body), text) {
			t.Errorf("%s: %d %s, want %d with %q", path, got.Status, got.Body, status, text)
		}
	}
	first := sign(nil)
	expect("/app/mine", first, 401, "signed for POST /app/notes")
	expect("/app/notes?prefix=x", first, 401, "signed for POST /app/notes")
	escaped := sign(map[string]any{"path": "/app/notes?prefix=é%26x"})
	expect("/app/notes?prefix=%C3%A9&x", escaped, 401, "signed for POST /app/notes")
	expect("/app/notes?prefix=%C3%A9%26x", escaped, 204, "")
	expect("/app/notes", first, 204, "")
	expect("/app/notes", first, 409, "already carried out")
	expect("/app/notes", sign(map[string]any{"method": "PUT"}), 401, "signed for PUT")
	expect("/app/notes", sign(map[string]any{"service": "00"}), 401, "another service")
	expect("/app/notes", sign(map[string]any{"at": time.Now().Add(-time.Hour).UnixMilli()}), 401, "Check your clock")
	expect("/app/notes", sign(map[string]any{"at": time.Now().Add(time.Hour).UnixMilli()}), 401, "Check your clock")
	expect("/app/notes", sign(map[string]any{"at": "now"}), 401, "one line of JSON")
	const kept = 32 // nonces of a user
	for range kept {
		expect("/app/notes", sign(nil), 204, "")
	}
	expect("/app/notes", first, 409, "older than your recent ones")
}
