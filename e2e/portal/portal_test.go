//go:build e2e

// Package portal runs a consortium's work against the real server in the
// distribution's Chromium.
package portal

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// testTimeout bounds one test, also one that keeps pictures on a busy machine.
const testTimeout = 20 * time.Minute

// TestPortalSmoke is sign-in, the wizard with keys made in the browser, three
// activations, a vote and verified receipts, by keyboard.
func TestPortalSmoke(t *testing.T) { runScenario(t, "smoke") }

// TestPortal adds all pages in both themes and at 360 px, rollback, a replaced
// node, lies of the control plane, dropped files, backup and restore. It takes
// minutes: make portal-story. SHOTS=DIR keeps screenshots.
func TestPortal(t *testing.T) {
	if os.Getenv("PORTAL_WHOLE") == "" {
		t.Skip("make portal-story runs it")
	}
	runScenario(t, "whole")
}

func runScenario(t *testing.T, which string) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, _ := server(ctx, t)
	run(ctx, t, "node", "portal.mjs", address, which)
}

// TestConsortium has a founder invite organisations, who join, vote, deploy, audit, and recover the
// service from the loss of its majority. With -v it prints the steps of each job. make portal-story
// adds a restore in place.
func TestConsortium(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	in, config := newInbox(t), filepath.Join(t.TempDir(), "config.json")
	if err := os.WriteFile(config, []byte(`{"notifications":{"allow":["`+in.mail+`","`+in.webhook+`"]}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	address, _ := server(ctx, t, "--config", config)
	run(ctx, t, "node", "consortium.mjs", address, t.TempDir(), in.mail, "http://"+in.webhook)
}

// TestSignInWorksWithOIDC signs in at an OpenID Connect issuer.
func TestSignInWorksWithOIDC(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	binary, err := filepath.Abs(filepath.Join("..", "..", "bin", "synod"))
	if err != nil {
		t.Fatal(err)
	}
	run(ctx, t, "node", "signin.mjs", binary, t.TempDir())
}

// TestBrowserVerifiesEvidence verifies evidence in the browser: of a running node, and recorded.
func TestBrowserVerifiesEvidence(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, data := server(ctx, t)
	binary, err := filepath.Abs(filepath.Join("..", "..", "bin", "synod"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	run(ctx, t, binary, "member", "keygen", "--name", "alice", "--dir", dir)
	run(ctx, t, binary, "network", "create", "bank", "--node-count", "1", "--app-type", "sample", "--data", data,
		"--members", "{certificate:"+filepath.Join(dir, "alice_cert.pem")+",identifier:alice}")
	run(ctx, t, "node", "evidence.mjs", address, binary, dir)
}

func run(ctx context.Context, t *testing.T, binary string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
}

// server starts synod server with everything in a temporary directory, and
// returns the address that signs in, and that directory.
func server(ctx context.Context, t *testing.T, flags ...string) (portal, data string) {
	t.Helper()
	bin, err := filepath.Abs(filepath.Join("..", "..", "bin", "synod"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, bin, "server", "--temp", "--listen", "127.0.0.1:0", "-o", "json")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Dir = t.TempDir()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) } // ends its nodes
	cmd.WaitDelay = 20 * time.Second
	errs, err := os.Create(filepath.Join(t.TempDir(), "server.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer errs.Close()
	cmd.Stderr = errs
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make build first", err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT)
		_ = cmd.Wait()
		log, _ := os.ReadFile(errs.Name())
		if strings.Contains(string(log), "PRIVATE KEY") {
			t.Error("the server's log has a private key")
		}
		if t.Failed() {
			t.Logf("server: %s", log)
		}
	})
	var info struct{ Portal, Data string }
	if err := json.NewDecoder(bufio.NewReader(out)).Decode(&info); err != nil || info.Portal == "" {
		t.Fatalf("the server says no portal address: %v", err)
	}
	return info.Portal, info.Data
}
