//go:build e2e

// Package portal runs a consortium's work against the real server in the
// distribution's Chromium.
package portal

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/e2e/harness"
)

// scripts runs the scripts of this directory. Its limit suffices for one that keeps pictures on a busy machine.
var scripts = harness.Runner{Timeout: 20 * time.Minute}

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
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "portal.mjs", server.Portal, which)
}

// TestConsortium has a founder invite organisations, who join, vote, deploy, audit, and recover the
// service from the loss of its majority. With -v it prints the steps of each job. make portal-story
// adds a restore in place.
func TestConsortium(t *testing.T) {
	in, config := newInbox(t), filepath.Join(t.TempDir(), "config.json")
	if err := os.WriteFile(config, []byte(`{"notifications":{"allow":["`+in.mail+`","`+in.webhook+`"]}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	server := harness.StartTempServer(t, harness.Bin("synod"), "--config", config)
	scripts.Browse(t, "consortium.mjs", server.Portal, t.TempDir(), in.mail, "http://"+in.webhook)
}

// TestSignInWorksWithOIDC signs in at an OpenID Connect issuer.
func TestSignInWorksWithOIDC(t *testing.T) {
	binary := harness.Bin("synod")
	scripts.Browse(t, "signin.mjs", binary, t.TempDir())
}

// TestBrowserVerifiesEvidence verifies evidence in the browser: of a running node, and recorded.
func TestBrowserVerifiesEvidence(t *testing.T) {
	server := harness.StartTempServer(t, harness.Bin("synod"))
	binary := harness.Bin("synod")
	dir := t.TempDir()
	harness.In(".").Run(t, binary, "member", "keygen", "--name", "alice", "--dir", dir)
	harness.In(".").Run(t, binary, "network", "create", "bank", "--node-count", "1", "--app-type", "sample", "--data", server.Data,
		"--members", "{certificate:"+filepath.Join(dir, "alice_cert.pem")+",identifier:alice}")
	scripts.Browse(t, "evidence.mjs", server.Portal, binary, dir)
}
