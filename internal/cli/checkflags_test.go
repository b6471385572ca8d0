package cli

import (
	"strings"
	"testing"

	"synod/internal/cli/command"
)

// parse reads the flags of a command line, and runs nothing.
func parse(t *testing.T, path string, flags ...string) error {
	t.Helper()
	c, _, err := Command().Find(strings.Fields(path))
	if err != nil {
		t.Fatal(err)
	}
	return c.ParseFlags(flags)
}

func TestEmptyOrContradictingValueNeverSkipsACheck(t *testing.T) {
	for path, flags := range map[string]string{
		"app rollback":        "to",
		"app verify":          "proposal challenge",
		"attest policy":       "app service-cert",
		"attest verify":       "policy nonce node-cert uvm time",
		"entry get":           "receipt",
		"entry verify":        "service-cert policy successions",
		"identity audit":      "fingerprint policy receipt service-cert",
		"identity get":        "fingerprint",
		"identity verify":     "policy service-cert",
		"ledger verify":       "service-cert contains checkpoint",
		"ledger export":       "policy successions",
		"member list":         "policy",
		"monitor":             "policy service-cert",
		"proposal vote":       "ballot",
		"proxy":               "policy service-cert",
		"receipt verify":      "claim claim-file claim-digest tx entry endorsements service-cert",
		"receipt verify-root": "service-cert",
		"recovery open":       "policy anchor previous-identity next-identity",
		"version":             "check-release key sums signature",
	} {
		for _, name := range strings.Fields(flags) {
			flag := "--" + name
			for want, values := range map[string][]string{"is empty": {flag, ""}, `already given as "a"`: {flag, "a", flag, "b"}} {
				var stdout, stderr strings.Builder
				env := command.Env{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}
				code := Run(t.Context(), env, append(strings.Fields(path), values...))
				if code != command.ExitUsage || !strings.Contains(stderr.String(), want) || !strings.Contains(stderr.String(), flag) {
					t.Errorf("synod %s %q: exit code %d, %s", path, values, code, &stderr)
				}
			}
			if err := parse(t, path, flag, "a", flag, "a"); err != nil {
				t.Errorf("synod %s refuses the same value twice: %v", path, err)
			}
		}
	}
	if parse(t, "ledger verify", "--governance", "--governance=false") == nil {
		t.Error("a later flag switches --governance off")
	}
}

func TestOtherFlagsMayBeEmptyOrOverridden(t *testing.T) {
	for path, flags := range map[string][]string{
		"monitor compare": {"--url", ""},
		"identity audit":  {"--record", "", "-o", "table", "-o", "json"},
		"member list":     {"--service-cert", "old.pem", "--service-cert", "new.pem"},
	} {
		if err := parse(t, path, flags...); err != nil {
			t.Errorf("synod %s %q: %v", path, flags, err)
		}
	}
}
