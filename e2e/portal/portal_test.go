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
	"synod/internal/lab/testkit/tier"
)

// scripts runs the scripts of this directory. Its limit suffices for one that keeps pictures on a busy machine.
var scripts = harness.Runner{Timeout: 20 * time.Minute}

// withAxe is for the tests that see most screens.
var withAxe = harness.Runner{Timeout: scripts.Timeout, AlwaysAxe: true}

// TestPortal goes by keyboard through sign-in, the wizard, votes, receipts, a rollback, all pages, lies of the
// control plane, dropped files, a replaced node, backup and restore. SHOTS=DIR keeps screenshots.
func TestPortal(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	withAxe.Browse(t, "portal.mjs", server.Portal, t.TempDir())
}

// TestOperatorsAndReaders gives people roles and tokens, mails them votes, rotates a key, and has an operator recover the
// service from the loss of its majority.
func TestOperatorsAndReaders(t *testing.T) {
	tier.Search(t, "make long") // in CI, TestMembersLiveTheirStories invites, votes, recovers and restores
	t.Parallel()
	in, config := newInbox(t), filepath.Join(t.TempDir(), "config.json")
	if err := os.WriteFile(config, []byte(`{"notifications":{"allow":["`+in.mail+`","`+in.webhook+`"]}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	server := harness.StartTempServer(t, harness.Bin("synod"), "--config", config)
	scripts.Browse(t, "operators.mjs", server.Portal, in.mail, "http://"+in.webhook)
}

// TestSignInWorksWithOIDC signs in at an OpenID Connect issuer.
func TestSignInWorksWithOIDC(t *testing.T) {
	t.Parallel()
	binary := harness.Bin("synod")
	scripts.Browse(t, "signin.mjs", binary, t.TempDir())
}

// TestBrowserVerifiesEvidence verifies evidence in the browser: of a running node, and recorded.
func TestBrowserVerifiesEvidence(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	binary := harness.Bin("synod")
	dir := t.TempDir()
	harness.In(".").Run(t, binary, "member", "keygen", "--name", "alice", "--dir", dir)
	harness.In(".").Run(t, binary, "network", "create", "bank", "--node-count", "1", "--app-type", "sample", "--data", server.Data, "--allow-operator-share",
		"--members", "{certificate:"+filepath.Join(dir, "alice_cert.pem")+",identifier:alice}")
	scripts.Browse(t, "evidence.mjs", server.Portal, binary, dir)
}
