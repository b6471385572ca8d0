package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
)

// TestCommandsShownInThePortalAreAccepted runs every command that a page of the portal shows,
// beside the files that the command names. The context has ended, so that each command stops before
// its first request: the test finds what the command line refuses, and asks no service.
func TestCommandsShownInThePortalAreAccepted(t *testing.T) {
	var lines []string
	text, err := os.ReadFile(filepath.Join("..", "..", "portal", "src", "testdata", "commands.json"))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &lines); err != nil {
		t.Fatal(err)
	}
	ledger, err := filepath.Abs(filepath.Join("..", "store", "check", "testdata", "ledger"))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	run := func(ctx context.Context, words ...string) (int, string) {
		var problem bytes.Buffer
		code := Run(ctx, command.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &problem, Getenv: func(string) string { return "" }}, words)
		return code, problem.String()
	}
	for _, line := range []string{"member keygen --name member0 --enc-key", "user keygen --name user0", "app init app"} {
		if code, problem := run(t.Context(), strings.Fields(line)...); code != command.ExitOK {
			t.Fatalf("%s: got exit code %d and %s, want 0", line, code, problem)
		}
	}
	certificate, err := os.ReadFile("member0_cert.pem")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"synod-server", "keeper"} {
		err = os.Mkdir(dir, 0o700)
		if err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range map[string]string{
		"synod-server/ca.pem": string(certificate), "synod-server/token": "token",
		"service_cert.pem": string(certificate), "previous_cert.pem": string(certificate), "ca.pem": string(certificate), "host_cert.pem": string(certificate),
		"proposal.json": `{"actions":[{"name":"trigger_snapshot"}]}`, "ballot.js": "export function vote() { return true }",
		"keys.json": `{"keys":[]}`, "bank.json": `{"location":"local","properties":{}}`, "receipt.json": "{}", "report.json": "{}", "policy.json": "{}",
		"trust.json": "{}", "keeper/keeper.json": "{}", "keeper.pem": string(certificate), "constitution.js": "export function resolve() {}",
		"key.pem": string(certificate), "alice_host_cert.pem": string(certificate), "seen.json": "{}",
	} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS("ledger", os.DirFS(ledger)); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	ran := 0
	for _, line := range lines {
		var words []string
		for i, part := range strings.Split(line, "'") { // every second part is quoted
			if i%2 == 1 {
				words = append(words, part)
			} else {
				words = append(words, strings.Fields(part)...)
			}
		}
		if words[0] != "synod" {
			continue // curl and openssl
		}
		ran++
		code, problem := run(ended, words[1:]...)
		if code == command.ExitUsage || strings.Contains(problem, "no such file") {
			t.Errorf("%s: got exit code %d and %s, want a valid command line", line, code, problem)
		}
	}
	if ran < 30 {
		t.Errorf("got %d commands in the list, want at least 30", ran)
	}
}
