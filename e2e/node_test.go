//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/launcher"
)

// sub returns an object inside cfg.
func sub(cfg map[string]any, path ...string) map[string]any {
	for _, p := range path {
		cfg = cfg[p].(map[string]any)
	}
	return cfg
}

// TestNodeSaysWhyItRefusesToStart gives a node what it must refuse: it says why on standard
// output, nothing on standard error, and exits with CCF's code.
func TestNodeSaysWhyItRefusesToStart(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(cfg map[string]any)
		put    string // a file to put in the directory first
		code   int
		says   string
	}{
		"unknown key": {
			change: func(cfg map[string]any) { sub(cfg, "network")["x"] = 1 },
			code:   105, says: "$.network.x is not a known key",
		},
		"two faults": {
			change: func(cfg map[string]any) { cfg["x"] = 1; cfg["tick_interval"] = "1.5ms" },
			code:   105, says: `$.tick_interval is "1.5ms"`,
		},
		"threshold": {
			change: func(cfg map[string]any) {
				sub(cfg, "command", "start")["service_configuration"] = map[string]any{"recovery_threshold": 2}
			},
			code: 105, says: "ecovery threshold (2)",
		},
		"pid file":     {put: "node.pid", code: 103, says: "PID file node.pid already exists. Exiting.\n"},
		"ledger there": {put: "ledger/ledger_1", code: 105, says: "On start, ledger directory should not exist or be empty"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := prepare(t, tc.change)
			if tc.put != "" {
				path := filepath.Join(dir, tc.put)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte("1"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			n := start(t, dir, "synod-node")
			if code := n.AwaitExit(t); code != tc.code {
				t.Errorf("exit code %d, want %d", code, tc.code)
			}
			if out := n.Stdout(t); !strings.Contains(out, tc.says) {
				t.Errorf("the log lacks %q:\n%s", tc.says, out)
			}
			if errs := n.Stderr(t); errs != "" {
				t.Errorf("standard error: %s", errs)
			}
		})
	}
}

// TestCheckFlagOnlyValidates validates and does nothing else.
func TestCheckFlagOnlyValidates(t *testing.T) {
	t.Parallel()
	dir := prepare(t, nil)
	in(dir).Run(t, harness.Bin("synod-node"), "--config", launcher.ConfigFile, "--check")
	if _, err := os.Stat(filepath.Join(dir, "node.pid")); err == nil {
		t.Error("--check wrote the PID file")
	}
}

// TestSignalsLeaveAVerifiableLedger ends nodes by signal: cleanly by TERM and HUP, and by KILL in such
// a way that what is on disk verifies.
func TestSignalsLeaveAVerifiableLedger(t *testing.T) {
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			n := start(t, prepare(t, nil), "synod-node")
			n.AwaitRoute(t, commitRoute)
			if err := n.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			code := n.AwaitExit(t)
			if signal != syscall.SIGKILL {
				if code != 0 {
					t.Errorf("exit code %d", code)
				}
				if want := map[syscall.Signal]string{syscall.SIGTERM: "Terminated: ", syscall.SIGHUP: "Hangup: "}[signal]; !strings.Contains(n.Stdout(t), want) {
					t.Errorf("the log lacks %q", want)
				}
			}
			if errs := n.Stderr(t); errs != "" {
				t.Errorf("standard error: %s", errs)
			}
			in(n.Dir).Run(t, harness.Bin("synod"), "ledger", "verify", "ledger", "--service-cert", "service_cert.pem")
			if says, ok := verify(t, "ledger", filepath.Join(n.Dir, "ledger"), "--uncommitted"); !ok {
				t.Errorf("got %+v, want a ledger that verifies", says)
			}
		})
	}
}
