package serve

import (
	"strings"
	"testing"
)

func TestPublishedHostFlagOverridesTheVariable(t *testing.T) {
	for _, c := range []struct {
		variable string
		args     []string
		want     string
		fault    string
	}{
		{"", nil, "", ""},
		{"node-0", nil, "node-0", ""},
		{"node-0", []string{"--published-host", "10.0.0.1"}, "10.0.0.1", ""},
		{"node 0", []string{"--published-host=[fd00::1]"}, "fd00::1", ""},
		{"node-0:8080", nil, "", `SYNOD_PUBLISHED_HOST: "node-0:8080"`},
		{"node-0", []string{"--published-host", ""}, "", "--published-host: the host is empty"},
		{"node-0", []string{"--published-host", "0.0.0.0"}, "", `--published-host: "0.0.0.0"`},
	} {
		t.Setenv(hostVariable, c.variable)
		var out strings.Builder
		got, code, done := parseArgs(append([]string{"--config", "node.json"}, c.args...), &out)
		if c.fault != "" {
			if code != exitValidation || !done || !strings.Contains(out.String(), c.fault) {
				t.Errorf("%q %q: exit code %d and %q, want %d and %q", c.variable, c.args, code, out.String(), exitValidation, c.fault)
			}
		} else if got.host != c.want || done {
			t.Errorf("%q %q: got %q, want %q: %s", c.variable, c.args, got.host, c.want, out.String())
		}
	}
}
